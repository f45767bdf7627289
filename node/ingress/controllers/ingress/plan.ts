// What an Ingress should say of itself: the addresses at which it is reached, and what in it leads nowhere. Pure.
import type { Node } from '../../../objects/generated/core-v1.ts'
import type { Ingress, IngressClass, IngressLoadBalancerIngress } from '../../../objects/generated/networking-v1.ts'
import type { HostClaims } from '../../model/hosts/claims.ts'
import { claimsOfIngress, sharedHostsAnnotation } from '../../model/hosts/ingress-claims.ts'
import { takenText } from '../../model/hosts/route-claims.ts'
import type { IngressFault } from '../../model/ingress/faults.ts'
import { readyAddresses } from '../../../objects/node-address.ts'

export { backendsOf, classFaults, type IngressFault, ingressFaults } from '../../model/ingress/faults.ts'

/** Every Ready peer answers, each at its own address. */
export const ingressAddresses = (nodes: readonly Node[]): readonly IngressLoadBalancerIngress[] => readyAddresses(nodes).map((ip) => ({ ip }))

/** The hosts of which another namespace serves what the Ingress wants, each once. */
export function takenHosts(ingress: Ingress, claims: HostClaims, classes: readonly IngressClass[] = []): readonly IngressFault[] {
  const faults = new Map<string, IngressFault>()
  for (const claim of claimsOfIngress(ingress, classes)) {
    const keeper = faults.has(claim.host) ? undefined : claims.keeperOf(claim)
    if (keeper === undefined) continue
    const message = `${takenText(claim, keeper)} This Ingress gets no requests for ${claim.path} of it. Choose another host, or have ${keeper.namespace} share it by the annotation ${sharedHostsAnnotation}: ${claim.namespace}.`
    faults.set(claim.host, { reason: 'HostTaken', message })
  }
  return [...faults.values()]
}
