// Lets a server take connections at further addresses. Those of the tunnel and of the Pods' bridge may not exist yet
// when the kubelet starts, so each is tried until it can be bound.
import { createServer, type Server } from 'node:net'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { callerSilentMs } from '../limits.ts'

const retryMs = 200
/** A Node that is created again can get another Pod range. */
const recheckMs = 10_000

/** Passes the connections at an address, once it is known, to `server`. Returns a function that stops listening. */
export function alsoListen(
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  server: Server,
  { host, port }: { readonly host: () => string | undefined; readonly port: number },
): () => void {
  let timer: Timer | undefined
  let current: string | undefined
  const quietCodes = new Set<string | undefined>(['EADDRNOTAVAIL'])
  const listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: callerSilentMs })
  listener.on('connection', (socket) => server.emit('connection', socket))
  listener.on('error', (error: NodeJS.ErrnoException) => {
    if (!quietCodes.has(error.code)) logger.warn('the kubelet cannot accept connections at an address', { error })
    quietCodes.add(error.code)
  })
  const reconcile = (): void => {
    const previous = current
    current = host()
    if (listener.listening && current !== previous) listener.close()
    if (!listener.listening && current !== undefined) listener.listen({ host: current, port })
    timer = clock.after(listener.listening ? recheckMs : retryMs, reconcile)
  }
  reconcile()
  return () => {
    timer?.cancel()
    listener.close()
  }
}
