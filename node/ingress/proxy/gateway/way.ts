// What becomes of a request that a rule of a Gateway has: it is refused, sent elsewhere, or passed to a backend with
// the rule's changes. Pure: the chance that picks a backend is passed in. Source: Gateway API reference, Listener
// (`hostname`), HTTPRouteRule, GRPCRouteRule.
import { encodeRawBytes } from '../../model/ingress/paths.ts'
import { crossOriginEdits, crossOriginHeaders, isPreflight } from '../cross-origin.ts'
import { edited } from '../forwarding.ts'
import { type Candidate, editedTarget, isMisdirected, locationOf, type RuleIndex, shareOf } from '../gateway-rules.ts'
import type { Question, Target, Way } from '../types.ts'

const answer = (status: number, why: string, headers: readonly string[] = []): Way => ({
  kind: 'answer',
  status,
  why,
  headers,
})

/** Clients ask again on a new connection. */
const misdirected = answer(421, 'This connection was made for another host.')

/** Clients of gRPC must be told UNAVAILABLE, which is what 503 becomes for them. */
const failed = ({ match }: Candidate, status: number, why: string): Way =>
  answer(match.call === undefined ? status : 503, why)

/** Why the listener of a rule does not take the request, if it does not. */
function refusalAt(found: Candidate, asked: Question): Way | undefined {
  const { fault, clientAuthorities } = found.listener
  if (fault !== undefined) return failed(found, 503, fault)
  if (isMisdirected(found.siblings, asked.serverName, asked.host)) return misdirected
  // Gateways share their ports, so the handshake may have been another one's.
  const isUnchecked = clientAuthorities !== undefined && asked.clientAuthorities !== clientAuthorities
  return isUnchecked
    ? answer(421, 'This connection was made without the client certificate that this host needs.')
    : undefined
}

/** The way of a request by its rule. `chance` gives a number from 0 up to 1. */
export function wayOfRule(found: Candidate, asked: Question, chance: () => number): Way {
  const refusal = refusalAt(found, asked)
  if (refusal !== undefined) return refusal
  if (found.fault !== undefined) return failed(found, 500, found.fault)
  const {
    redirect,
    answerEdits = [],
    crossOrigin,
    fault,
    path,
    target,
    mirrors = [],
  } = shareOf(found.rule, chance()) ?? {}
  const allowed = crossOrigin === undefined ? [] : crossOriginHeaders(crossOrigin, asked.method, asked.headers).flat()
  if (crossOrigin !== undefined && isPreflight(asked.method, asked.headers))
    return answer(204, '', edited(allowed, target?.answerEdits ?? answerEdits))
  if (redirect !== undefined) {
    const location = locationOf(redirect, asked, found.match)
    const why = `It is at ${encodeRawBytes(location)}`
    return answer(redirect.status, why, edited(['Location', location, ...allowed], answerEdits))
  }
  if (target === undefined) return failed(found, 500, fault ?? 'No backend of the rule has a weight.')
  const rewritten = path === undefined ? {} : { target: editedTarget(asked.target, path, found.match) }
  const copies = mirrors
    .filter(({ part }) => chance() < part)
    .map((mirror): Target => ({ ...mirror.target, ...rewritten }))
  const crossOriginChanges = crossOrigin && {
    answerEdits: [crossOriginEdits(crossOrigin, asked.method, asked.headers), ...(target.answerEdits ?? [])],
  }
  return {
    kind: 'target',
    target: { ...target, ...rewritten, ...(copies.length === 0 ? {} : { copies }), ...crossOriginChanges },
  }
}

/** The way of a request that nothing is for. */
export function wayWithoutRule(index: RuleIndex, { port, serverName, host }: Question): Way {
  const isElsewhere = index.get(port)?.some((siblings) => isMisdirected(siblings, serverName, host)) === true
  return isElsewhere ? misdirected : answer(404, 'No rule of an Ingress or HTTPRoute is for this host and path.')
}
