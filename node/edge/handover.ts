// Passes listening sockets from an edge process to its successor. Node passes sockets only between a parent and its
// child, so the old process starts the new one. The child sends a socket's name, and the parent answers with the same
// name and the socket, if it has it. Different versions speak this.
import { type ChildProcess, spawn } from 'node:child_process'
import type { Program } from '../platform/detached/program.ts'
import type { Inherit, Listener, Listeners } from '../network/listeners.ts'
import { inheritMostMs } from './limits.ts'

/**
 * Node does not set close-on-exec for the connections that it has moved to worker threads. If the successor inherited
 * them, their clients would never see them close. Descriptor 3 is the channel to the parent.
 */
const closingDescriptors = `
for file in /proc/self/fd/*; do
  descriptor=\${file##*/}
  ((descriptor <= 3)) || exec {descriptor}>&-
done
exec "$0" "$@"`

/** Starts the successor, and gives it the sockets that it asks for. This process goes on accepting at them too. */
export function startSuccessor({ executable, args, environment }: Program, listeners: Listeners): ChildProcess {
  const words = ['-c', closingDescriptors, executable, ...args]
  const child = spawn('bash', words, { env: environment, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  child.on('message', (name: string) => void child.send(name, listeners.get(name)))
  return child
}

/** How a successor asks for sockets. Once its parent has let go, it gets none. */
export function inheritFromParent(): Inherit {
  const waiting = new Map<string, (listener: Listener | undefined) => void>()
  process.on('message', (name: string, listener: Listener | undefined) => waiting.get(name)?.(listener))
  process.once('disconnect', () => {
    for (const resolve of waiting.values()) resolve(undefined)
    waiting.clear()
  })
  return (name) =>
    new Promise((resolve) => {
      if (!process.connected) return resolve(undefined)
      // The daemon watches only the successor now, and would not notice that the parent hangs.
      const timer = setTimeout(() => process.exit(1), inheritMostMs)
      waiting.set(name, (listener) => {
        clearTimeout(timer)
        resolve(listener)
      })
      process.send?.(name)
    })
}
