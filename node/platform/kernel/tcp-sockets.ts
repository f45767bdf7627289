// Whether clients wait for a server that has not looked at them yet, by the kernel's tables of TCP sockets.
// Source: kernel documentation, "The proc/net/tcp and proc/net/tcp6 variables".
import { readFile } from 'node:fs/promises'
import { expecting } from '../failures.ts'

/** The kernel's numbers of states. */
const states = { established: '01', synReceived: '03', listening: '0A' } as const

/**
 * Whether these tables have a connection to a listening port that is not accepted yet, or whose bytes nobody has read.
 */
export function hasUnreadIn(tables: string): boolean {
  const sockets = [...tables.matchAll(/^ *\d+: \w+:(?<port>\w+) \S+ (?<state>\w+) \w+:(?<unread>\w+)/gm)].map(
    ({ groups = {} }) => groups,
  )
  const served = new Set(sockets.filter(({ state }) => state === states.listening).map(({ port }) => port))
  // What a listening socket has not read are the connections that wait to be accepted.
  const waits = (state = '', unread = ''): boolean =>
    state === states.synReceived ||
    ((state === states.listening || state === states.established) && Number.parseInt(unread, 16) > 0)
  return sockets.some(({ port, state, unread }) => served.has(port) && waits(state, unread))
}

/** The same of the network that a process is in; false if the process has ended or is not ours to look at. */
export async function hasUnreadConnections(pid: number): Promise<boolean> {
  // Without IPv6 there is no second table.
  const read = (table: string): Promise<string> =>
    readFile(`/proc/${pid}/net/${table}`, 'latin1').catch(expecting(['ENOENT', 'ESRCH', 'EINVAL', 'EACCES'], ''))
  return hasUnreadIn((await Promise.all(['tcp', 'tcp6'].map(read))).join(''))
}
