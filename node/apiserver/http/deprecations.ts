// Tells clients of a kind that Kubernetes has deprecated so, with every answer: lists, watches and refusals too.
import { resourceByName } from '../../resources/registry.ts'
import { type Exchange, type Headers, withHeaders } from '../exchange.ts'
import { warningHeaders } from './warnings.ts'
import type { RequestInfo } from '../request-info.ts'

/** The exchange, whose answer begins its warnings with that of the kind that is asked for. */
export function withDeprecation(exchange: Exchange, info: RequestInfo): Exchange {
  const text =
    info.kind === 'resource' ? resourceByName(info.group, info.version, info.resource)?.deprecation : undefined
  if (text === undefined) return exchange
  const warned = (headers: Headers): Headers => ({
    ...headers,
    warning: [warningHeaders([text]), headers['warning'] ?? []].flat(),
  })
  return withHeaders(exchange, warned)
}
