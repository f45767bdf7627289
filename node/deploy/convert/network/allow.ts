// `x-shoal.allow` as source ranges and annotations, and the ports for which it cannot be enforced.
import { allowlistAnnotation, allowSiteAnnotation, noClients } from '../../../objects/services/allowed-clients.ts'
import { scopeAnnotation } from '../../../public-dns/model/status.ts'
import type { Allowed, Port, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'

type Annotations = Readonly<Record<string, string>>

/** The source ranges of a Service or an Ingress. */
export const sourceRanges = ({ ranges }: Allowed): readonly string[] => (ranges.length > 0 ? ranges : [noClients])

/** The annotation that admits the site, if that is allowed. */
export const siteAnnotations = (allow: Allowed | undefined): Annotations =>
  allow?.site === true ? { [allowSiteAnnotation]: 'true' } : {}

/** The annotations that limit an Ingress. A host for the site alone must resolve to addresses in the LAN. */
export function ingressAnnotations(allow: Allowed | undefined): Annotations {
  if (allow === undefined) return {}
  const dns: Annotations = allow.ranges.length === 0 ? { [scopeAnnotation]: 'private' } : {}
  return { [allowlistAnnotation]: sourceRanges(allow).join(), ...siteAnnotations(allow), ...dns }
}

/** Refuses a limit that would not hold. `unlimitable`: the service's node ports and host ports. */
export function checkAllow(service: Service, unlimitable: readonly Port[], { findings }: Converting): void {
  if (service.networkMode === 'host' && [service, ...service.ports].some(({ allow }) => allow !== undefined)) {
    const remedy = "remove it and publish ports, or use the node's firewall"
    findings.refuse(service.at('network_mode'), `x-shoal.allow cannot limit a service in the host's network; ${remedy}`)
  }
  for (const port of unlimitable.filter(({ allow }) => allow !== undefined)) {
    const plain = `${port.published ?? port.target}:${port.target}`
    findings.refuse(port.at(), `x-shoal.allow needs a port with a number and no address or mode; write ${plain}`)
  }
}
