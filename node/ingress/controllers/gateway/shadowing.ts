// Finds the routes that lose requests to another Gateway at the nodes' shared addresses. It only reports what the
// proxy's precedence decides (proxy/gateway-rules.ts, proxy/gateway/port-model.ts). Pure.
import { covers } from '../../model/gateway/hostnames.ts'
import { isServed, type ListenerView } from '../../model/gateway/listeners.ts'
import { fullName } from '../../model/gateway/names.ts'
import { kindOf, matchesOf, type ParentView, type RouteView } from '../../model/gateway/routes.ts'
import type { Fault, HttpMatch } from '../../model/gateway/types.ts'
import { normalPath } from '../../model/ingress/paths.ts'

/** Equal for matches that select the same requests. */
function matchKey({ path = {}, method, headers = [], queryParams = [], call }: HttpMatch): string {
  const ofHeaders = headers.map(({ name, type, value }) => `${name.toLowerCase()} ${type} ${value}`).toSorted()
  const ofQuery = queryParams.map(({ name, type, value }) => `${name} ${type} ${value}`).toSorted()
  return JSON.stringify([path.type ?? 'PathPrefix', normalPath(path.value ?? '/'), method, ofHeaders, ofQuery, call])
}

/** Whether a more specific listener of the same Gateway gets the host's requests. */
function isIsolated(at: ListenerView, host: string, listeners: readonly ListenerView[]): boolean {
  const siblings = listeners.filter(
    (one) => one !== at && one.gateway === at.gateway && one.listener.port === at.listener.port,
  )
  return siblings.some(
    ({ listener: { hostname = '' } }) => covers(at.listener.hostname ?? '', hostname) && covers(hostname, host),
  )
}

/** What routes lose, at each parent that loses anything. Both lists have the oldest first. */
export function shadowedParents(
  routes: readonly RouteView[],
  listeners: readonly ListenerView[],
): ReadonlyMap<ParentView, Fault> {
  const parents = routes.flatMap((view) => view.parents.map((parent) => ({ view, parent })))
  const places = parents
    .flatMap((one) => one.parent.attachments.flatMap(({ at, hosts }) => hosts.map((host) => ({ ...one, at, host }))))
    .filter(
      ({ at, host }) =>
        at.isDedicated !== true && isServed(at) && at.listener.protocol !== 'UDP' && !isIsolated(at, host, listeners),
    )
  // TLSRoutes take whole hosts during the handshake, in the order of their listeners.
  const rank = (at: ListenerView): number => (at.listener.protocol === 'TLS' ? listeners.indexOf(at) : listeners.length)
  const winners = new Map<string, (typeof places)[number]>()
  const faults = new Map<ParentView, Fault>()
  for (const place of places.toSorted((a, b) => rank(a.at) - rank(b.at))) {
    const { view, parent, at, host } = place
    const site = `${host || '*'}:${at.listener.port}`
    for (const match of view.rules.flatMap(({ rule }) => matchesOf(rule))) {
      const key = at.listener.protocol === 'TLS' ? site : `${site} ${matchKey(match)}`
      const winner = winners.get(site) ?? winners.get(key) ?? place
      winners.set(key, winner)
      if (winner.view === view || winner.at.gateway === at.gateway) continue
      const rival = `${kindOf(winner.view.route)} ${fullName(winner.view.route)} of the Gateway ${fullName(winner.at.gateway)}`
      const message = `The ${rival} gets the traffic for ${site}${match.path?.value ?? ''}, because both Gateways use the nodes' addresses. Choose another host or port, or give one Gateway its own address.`
      faults.set(parent, { reason: 'RouteConflict', message })
    }
  }
  return faults
}
