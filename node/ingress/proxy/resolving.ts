// Finds the addresses of hosts outside the cluster with the node's resolver, and remembers them for a short time.
import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'
import { ingressRemembered, ingressResolvedMs } from '../../network/limits.ts'
import { isForNodeAlone } from '../model/ingress/destinations.ts'
import { Recent } from './annotated/recent.ts'

type Addresses = Promise<readonly LookupAddress[]>

const resolved = new Recent<{ readonly untilMs: number; readonly addresses: Addresses }>(ingressRemembered)

/** A name that cannot be resolved has none, and the client is told that no server answers. */
export function addressesOf(host: string): Addresses {
  const known = resolved.get(host)
  if (known !== undefined && known.untilMs >= performance.now()) return known.addresses
  const addresses = lookup(host, { all: true }).catch(() => [])
  resolved.set(host, { untilMs: performance.now() + ingressResolvedMs, addresses })
  return addresses
}

/** For connections to a backend by name. It judges the very addresses that are dialled, since DNS may change. */
export const lookupBackend: LookupFunction = (host, options, found) => {
  void addressesOf(host).then((all) => {
    const allowed = all.filter(({ address }) => !isForNodeAlone(address))
    const [first] = allowed
    if (first === undefined) found(new Error(`${host} has no address that may be published`), [])
    else found(null, options.all === true ? allowed : first.address, first.family)
  })
}
