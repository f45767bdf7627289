// What a dial that failed says about the peer. Pure.
import type { ConnectionLoss } from '../../../protocol/membership/types.ts'

/** Every address that was tried answered that nobody listens there. */
const isRefused = (error: unknown): boolean =>
  error instanceof AggregateError ? error.errors.length > 0 && error.errors.every(isRefused) : error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED'

/** The loss behind the error of a dial; with several addresses libp2p gives all errors in one. */
export const lossOf = (error: unknown): ConnectionLoss => (isRefused(error) ? 'refused' : 'lost')

/**
 * Whether a machine took the connection at some address and ended it before the handshake was done, as a peer does that has too many under
 * way. Of an error in the midst of a handshake libp2p keeps only the message.
 */
export function isBrokenOff(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isBrokenOff)
  return error instanceof Error && (error.name === 'UnexpectedEOFError' || /\b(ECONNRESET|EPIPE)\b/.test(error.message))
}
