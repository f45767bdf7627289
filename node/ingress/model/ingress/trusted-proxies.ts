// Who stands before the peers and may say who the client is: set once for the cluster, by annotations of the
// IngressClass. Pure.
import type { AddressRange } from '../../../objects/address-ranges.ts'
import type { IngressClass } from '../../../objects/generated/networking-v1.ts'
import { ownIngressClass, ownIngressController } from '../../../objects/services/ingress-class.ts'
import { addresses, flag } from './values.ts'

/** The addresses and networks of load balancers and proxies whose word counts. */
export const trustedProxiesAnnotation = 'shoal.dev/trusted-proxies'
/** "true": they say it by the PROXY protocol, and not by headers. */
export const proxyProtocolAnnotation = 'shoal.dev/proxy-protocol'

/** Those who may speak for clients. */
export interface TrustedProxies {
  readonly ranges: readonly AddressRange[]
  /** Their connections begin with a header of the PROXY protocol. Otherwise they send X-Forwarded-For. */
  readonly useProxyProtocol: boolean
}

/** What is wrong with these annotations of a class, by key. */
export function proxyMistakes(
  className: string,
  stated: (key: string) => string | undefined,
): readonly (readonly [key: string, why: string])[] {
  if (className !== ownIngressClass) {
    const misplaced = [trustedProxiesAnnotation, proxyProtocolAnnotation].filter((key) => stated(key) !== undefined)
    return misplaced.map((key) => [
      key,
      `holds for the whole cluster, and belongs on the IngressClass ${ownIngressClass}`,
    ])
  }
  const trusted = stated(trustedProxiesAnnotation)
  const protocol = flag.read(stated(proxyProtocolAnnotation) ?? 'false')
  if (trusted !== undefined && addresses.read(trusted) === undefined)
    return [[trustedProxiesAnnotation, `must be ${addresses.expected}`]]
  if (protocol === undefined) return [[proxyProtocolAnnotation, `must be ${flag.expected}`]]
  return protocol && trusted === undefined
    ? [[proxyProtocolAnnotation, `needs ${trustedProxiesAnnotation}, which says who may use it`]]
    : []
}

/** The proxies that the cluster trusts; undefined if there are none. */
export function trustedProxies(classes: readonly IngressClass[]): TrustedProxies | undefined {
  const own = classes.find(
    ({ metadata, spec }) => metadata.name === ownIngressClass && spec?.controller === ownIngressController,
  )
  const { annotations = {} } = own?.metadata ?? {}
  const ranges = addresses.read(annotations[trustedProxiesAnnotation] ?? '')
  return ranges === undefined
    ? undefined
    : { ranges, useProxyProtocol: flag.read(annotations[proxyProtocolAnnotation] ?? '') === true }
}
