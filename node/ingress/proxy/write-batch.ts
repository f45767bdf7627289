// Sends the small writes of one turn of the event loop together, at its end. Each write wakes another process, which
// evicts the proxy from the CPU's caches, so requests are cheaper if no write comes between them.
import type { Socket } from 'node:net'
import { atEndOfTurn } from '../../platform/turn.ts'

const corked: Socket[] = []

function flush(): void {
  for (const socket of corked.splice(0)) socket.uncork()
}

/** Like `socket.write`, with a character for each byte. Later writes to the socket stay in order. */
export function writeInBatch(socket: Socket, text: string, written?: () => void): void {
  if (corked.push(socket) === 1) atEndOfTurn(flush)
  socket.cork()
  socket.write(text, 'latin1', written)
}
