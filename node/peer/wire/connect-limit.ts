// Gives a dial less time to reach a machine than its handshake has. libp2p has one time for both. Nobody may be at an
// address, so the first must be short. But a machine that has taken the connection is there, and at worst short of
// processor time. To give up on it throws away what both sides have computed, and the next attempt makes all others
// later still.
import type { DialTransportOptions, Transport } from '@libp2p/interface'
import { atEndOfTurn } from '../../platform/turn.ts'
import { mappingUpgrader } from './mapping-upgrader.ts'

/** The same transport, whose dials end if no machine has taken the connection after `timeoutMs`. */
export function connectLimit(transport: Transport, timeoutMs: number): Transport {
  const dial = transport.dial.bind(transport)
  transport.dial = async (address, options: DialTransportOptions) => {
    const unreached = new AbortController()
    let isReached = false
    // If this thread was late itself, the answer may be there, and is read in the rest of this turn.
    const timer = setTimeout(() => atEndOfTurn(() => isReached || unreached.abort()), timeoutMs)
    const upgrader = mappingUpgrader(options.upgrader, (connection) => {
      isReached = true
      return connection
    })
    try {
      return await dial(address, { ...options, upgrader, signal: AbortSignal.any([options.signal, unreached.signal]) })
    } finally {
      clearTimeout(timer)
    }
  }
  return transport
}
