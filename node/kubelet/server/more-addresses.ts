// Lets a server take connections at further addresses. The tunnel's addresses may not exist yet when the kubelet
// starts, so each is tried until it can be bound.
import { createServer, type Server } from 'node:net'
import { BackOff } from '../../base/back-off.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { callerSilentMs } from '../limits.ts'

const retryLimits = { firstMs: 200, maxMs: 5_000 }

/** Passes the connections at `address` to `server`. Returns a function that stops listening. */
export function alsoListen(
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  server: Server,
  address: { readonly host: string; readonly port: number },
): () => void {
  const backOff = new BackOff(clock, retryLimits)
  let retry: Timer | undefined
  const listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: callerSilentMs })
  listener.on('connection', (socket) => server.emit('connection', socket))
  listener.on('error', (error) => {
    if (retry === undefined) logger.warn('the kubelet cannot accept connections at an address', { ...address, error })
    if (!listener.listening) retry = clock.after(backOff.nextMs(), () => listener.listen(address))
  })
  listener.listen(address)
  return () => {
    retry?.cancel()
    listener.close()
  }
}
