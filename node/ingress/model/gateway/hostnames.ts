// Which hosts a route answers at a listener: those that both name. A wildcard of Gateway API stands for one label or
// more, unlike that of an Ingress. Pure. Source: Gateway API reference, HTTPRouteSpec, `hostnames`.

const isWild = (host: string): boolean => host.startsWith('*.')

/** Whether every host of `inner` is one of `outer`; an empty text is every host. */
export function covers(outer: string, inner: string): boolean {
  if (outer === '' || outer === inner) return true
  return isWild(outer) && inner !== '' && inner.endsWith(outer.slice(1))
}

/** What a listener and a route have in common; empty if nothing. `''` stands for every host. */
export function commonHosts(listener: string | undefined, route: readonly string[] | undefined): readonly string[] {
  const own = (listener ?? '').toLowerCase()
  if (route === undefined || route.length === 0) return [own]
  const common = route
    .map((host) => host.toLowerCase())
    .flatMap((host) => (covers(own, host) ? [host] : covers(host, own) ? [own] : []))
  return [...new Set(common)]
}

/** Whether some host is one of both. */
export const overlap = (a: string, b: string): boolean => covers(a, b) || covers(b, a)
