// What can go wrong with the state and the log, and what the reader can do about it. Damage is an error of its own and not
// an empty file: whoever opens decides to drop what is damaged and to fetch it from the other peers.
import { defineError } from '../base/errors.ts'

/** A read or watch wants a revision that history no longer (or, after a snapshot, never) had here. */
export const expired = defineError<{ readonly revision: number; readonly oldest: number }>({
  code: 'SHOAL_STORE_EXPIRED',
  message: (d) => `revision ${d.revision} is no longer in history, which begins at ${d.oldest}`,
  remedy: 'List again and watch from the revision of the list.',
})

/** A watch's queue overflowed, or the state was replaced under it. */
export const behind = defineError<{ readonly prefix: string }>({
  code: 'SHOAL_STORE_BEHIND',
  message: (d) => `the watch on ${d.prefix} fell behind and lost changes`,
  remedy: 'List again and watch from the revision of the list.',
})

/** The state did not come as far as was waited for. */
export const waitedTooLong = defineError<{ readonly wanted: number; readonly reached: number; readonly timeoutMs: number }>({
  code: 'SHOAL_STORE_TIMEOUT',
  message: (d) => `this node's state reached only ${d.reached} of ${d.wanted} within ${d.timeoutMs} ms`,
  remedy: 'This node is behind the cluster. Try again, or use another node.',
})

/** The store or the watch was closed while somebody waited for it. */
export const storeClosed = defineError<{ readonly what: string }>({
  code: 'SHOAL_STORE_CLOSED',
  message: (d) => `the ${d.what} is closed`,
  remedy: 'The daemon is stopping. Use another node.',
})

/** The state's files are unreadable or do not add up. */
export const stateDamaged = defineError<{ readonly directory: string; readonly found: string }>({
  code: 'SHOAL_STATE_DAMAGED',
  message: (d) => `the state in ${d.directory} is damaged: ${d.found}`,
  remedy: 'Check the disk. The daemon fetches the state from the other nodes, and keeps the damaged files with the suffix `.damaged` until then.',
})

/** The disk under the state's files fails or is full; nothing says that what is on it is damaged. */
export const stateUnwritable = defineError<{ readonly directory: string; readonly found: string }>({
  code: 'SHOAL_STATE_UNWRITABLE',
  message: (d) => `the state in ${d.directory} cannot be read or written: ${d.found}`,
  remedy: 'Free disk space or repair the disk. The daemon retries automatically, and no data is lost.',
})

/** A state from another peer that cannot be taken. */
export const snapshotRefused = defineError<{ readonly found: string }>({
  code: 'SHOAL_SNAPSHOT_REFUSED',
  message: (d) => `a snapshot of the state was rejected: ${d.found}`,
  remedy: 'No action is needed. The daemon fetches it from another node.',
})

/** Two daemons on one data directory would spoil it: its control socket tells, and below it the lock on the state. */
export const directoryInUse = defineError<{ readonly directory: string }>({
  code: 'SHOAL_DATA_DIRECTORY_IN_USE',
  message: ({ directory }) => `another daemon is using the data directory ${directory}`,
  remedy: 'Stop it first (`systemctl stop shoal`), or specify another folder with --data-dir.',
})

/** No space left for the log; nothing of the refused batch counts as written. */
export const diskFull = defineError<{ readonly directory: string }>({
  code: 'SHOAL_DISK_FULL',
  message: (d) => `no space is left for the log in ${d.directory}`,
  remedy: 'Free space on that disk. The node then accepts writes again.',
})

/** Room for a full disk could not be set aside. */
export const reserveNotMade = defineError<{ readonly file: string; readonly found: string }>({
  code: 'SHOAL_RESERVE_NOT_MADE',
  message: (d) => `could not reserve disk space in ${d.file}: ${d.found === '' ? 'the space was not allocated' : d.found}`,
  remedy: 'Free space on that disk, and check that `fallocate` (util-linux) is installed. The daemon retries automatically.',
})

/** A write or sync of the log failed. Fatal: what a later sync says of the same pages cannot be believed. */
export const logFailed = defineError<{ readonly directory: string; readonly found: string }>({
  code: 'SHOAL_LOG_FAILED',
  message: (d) => `the log in ${d.directory} cannot be written safely: ${d.found}`,
  remedy: 'Check the disk, then restart the daemon to reload the log.',
})
