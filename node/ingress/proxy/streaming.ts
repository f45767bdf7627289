// Joins a client's connection with one to a backend, for routes whose bytes are not read as HTTP: TLS passthrough, and
// TLS and TCP of Gateways. A backend that refuses is passed over for another.
import type { Socket } from 'node:net'
import type { Backend } from '../../network/proxy/model.ts'
import { dial, type Dialing, whenEstablished } from './dialing.ts'
import type { IngressTimes } from './times.ts'

/**
 * Passes bytes both ways. Each direction ends by itself; an error ends both. Without a backend the client's connection
 * is closed.
 */
export function joinToBackend(
  client: Socket,
  [backend, ...others]: readonly Backend[],
  dialing: Dialing,
  times: IngressTimes,
): void {
  if (backend === undefined || client.destroyed) return void client.destroy()
  const upstream = dial(backend, dialing, times)
  const leave = (): void => void (client.readableEnded ? upstream.destroySoon() : upstream.destroy())
  const next = (): void => joinToBackend(client.off('close', leave), others, dialing, times)
  for (const socket of [client, upstream]) socket.allowHalfOpen = true
  client.on('error', () => client.destroy()).once('close', leave)
  upstream.once('error', next)
  whenEstablished(upstream, () => {
    upstream.off('error', next).on('error', () => client.destroy())
    client.pipe(upstream).pipe(client)
  })
}
