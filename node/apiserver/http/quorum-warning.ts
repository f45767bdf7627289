// Tells clients of a peer without a quorum how old its answer is: kubectl by a warning, programs by a header.
import { noQuorumHeader } from '../../objects/no-quorum.ts'
import { shortDuration } from '../../objects/times.ts'
import { type Exchange, type Headers, withHeaders } from '../exchange.ts'
import type { Storage } from '../storage.ts'
import { warningHeaders } from './warnings.ts'

/** kubectl prints each text once, so the age should not change between the requests of one command. */
const ageStepMs = 10_000

function warningText(ageMs: number): string {
  const age = shortDuration(Math.ceil(ageMs / ageStepMs) * ageStepMs)
  return `no quorum: this answer is about ${age} old, and nothing can be changed through this node; see "shoal why"`
}

/** The exchange, whose answer has the warning if there is no quorum. Clients that are refused access learn nothing. */
export function withQuorumWarning(exchange: Exchange, storage: Pick<Storage, 'ageWithoutQuorumMs'>): Exchange {
  const ageMs = exchange.method === 'GET' ? storage.ageWithoutQuorumMs() : undefined
  if (ageMs === undefined) return exchange
  const warned = (headers: Headers, code: number): Headers => {
    if (code === 401 || code === 403) return headers
    const warning = [warningHeaders([warningText(ageMs)]), headers['warning'] ?? []].flat()
    return { ...headers, warning, [noQuorumHeader]: String(Math.round(ageMs)) }
  }
  return withHeaders(exchange, warned)
}
