// How an edge process finds out by itself that it must end: no daemon may be left that could tell it.
import { statSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { edgeHeader, statePath } from '../base/control.ts'
import { socketOf } from './files.ts'
import { probeTimeoutMs } from './limits.ts'
import type { EdgeSettings } from './messages.ts'

/** Whether the machine has left its cluster, or Shoal was uninstalled. Throws if the disk cannot tell. */
export function isDismissed({ directory, dataDirectory }: EdgeSettings): boolean {
  const needed = [socketOf(directory, process.pid), join(dataDirectory, 'cluster.json')]
  return needed.some((path) => statSync(path, { throwIfNoEntry: false }) === undefined)
}

/** Whether a daemon runs that serves Ingress and DNS itself, as after a rollback. It needs the ports. */
export function isOlderDaemonRunning({ dataDirectory }: EdgeSettings): Promise<boolean> {
  return new Promise((resolve) => {
    let answer = ''
    const socket = connect(join(dataDirectory, 'shoal.sock'))
    socket.setTimeout(probeTimeoutMs, () => socket.destroy())
    // Usually no daemon listens. Only a whole answer says that an older one does.
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk) => (answer += chunk.toString()))
    socket.once('close', () => resolve(answer.startsWith('HTTP/1.1 200') && lacksHeader(answer)))
    socket.write(`GET ${statePath} HTTP/1.0\r\n\r\n`)
  })
}

const lacksHeader = (answer: string): boolean => answer.includes('\r\n\r\n') && !answer.includes(`\r\n${edgeHeader}:`)
