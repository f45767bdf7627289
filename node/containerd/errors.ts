// Errors in checking and repairing the files of Shoal's own containerd.
import { defineError } from '../base/errors.ts'

/** The exit status with which the repair tells its supervisor not to start containerd. EX_TEMPFAIL of sysexits.h. */
export const doNotStartStatus = 75

/** A bbolt file is not a valid database. */
export const databaseDamaged = defineError<{ readonly file: string; readonly reason: string }>({
  code: 'SHOAL_RUNTIME_DATABASE_DAMAGED',
  message: ({ file, reason }) => `containerd's database ${file} is damaged: ${reason}`,
  remedy: 'Run `systemctl restart shoal-containerd` or reboot the node. The database is then rebuilt.',
})

/** A step of the repair failed. containerd can start nevertheless. */
export const repairFailed = defineError<{ readonly step: string; readonly reason: string }>({
  code: 'SHOAL_RUNTIME_REPAIR_FAILED',
  message: ({ step, reason }) => `could not repair containerd's files: ${step}: ${reason}`,
  remedy: 'Check that the disk is writable and has free space, then reboot the node.',
})

/** Images could not be forced to disk. */
export const imageSyncFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_IMAGE_SYNC_FAILED',
  message: ({ reason }) => `could not sync containerd's folder: ${reason}`,
  remedy: 'Check that the disk has free space, and look for I/O errors with `dmesg`.',
})

/** With a new database containerd would delete all layers, and start a second copy of containers that still run. */
export const rebuildFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_RUNTIME_REBUILD_FAILED',
  message: ({ reason }) => `containerd is not started, because its damaged database could not be replaced: ${reason}`,
  remedy: 'Check that the disk is writable and has free space. The rebuild is retried automatically.',
  exitStatus: doNotStartStatus,
})
