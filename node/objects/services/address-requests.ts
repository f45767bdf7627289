// Which load balancer addresses a Service asks for: by `spec.loadBalancerIP`, or by the annotations of MetalLB and
// kube-vip. DNS records and port forwards lead to these, so it gets them or none. Pure.
import { plainAddress } from '../address-ranges.ts'
import type { Service } from '../generated/core-v1.ts'
import { familiesOf, familyOf } from './ip-families.ts'

/** Also lets Services share an address: kube-vip asks for no further consent. */
export const kubeVipAnnotation = 'kube-vip.io/loadbalancerIPs'

/** Each has one address for each family, with commas between them. */
export const addressAnnotations: readonly string[] = [
  'metallb.io/loadBalancerIPs',
  'metallb.universe.tf/loadBalancerIPs',
  kubeVipAnnotation,
]

/** Each names the pool of a Service that asks for no address. */
export const poolAnnotations: readonly string[] = ['metallb.io/address-pool', 'metallb.universe.tf/address-pool']

/** The pool that the Service asks for. Another one may be on a network that should not reach it. */
export const requestedPool = ({ metadata }: Service): string | undefined =>
  poolAnnotations.map((key) => metadata.annotations?.[key]).find((name) => name !== undefined && name !== '')

/** An address that is asked for. */
export interface AddressRequest {
  /** In its plain form; text that is no address stays as it is. */
  readonly address: string
  /** The field or annotation that names it. */
  readonly source: string
}

/** Why a Service gets no address for now. */
export interface AddressWait {
  readonly kind: 'waiting'
  readonly reason: string
  readonly message: string
}

/** `reason` and `message` are those of the event. */
export const waitFor = (reason: string, message: string): AddressWait => ({ kind: 'waiting', reason, message })

/** The addresses in a list with commas. */
export const addressesIn = (text: string): readonly string[] =>
  text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => plainAddress(part) ?? part)

/** All that the Service asks for. An address may be named in several places. */
export function requestsOf({ metadata, spec }: Service): readonly AddressRequest[] {
  const from = (source: string, text = ''): readonly AddressRequest[] =>
    addressesIn(text).map((address) => ({ address, source }))
  return [
    ...from('spec.loadBalancerIP', spec?.loadBalancerIP),
    ...addressAnnotations.flatMap((key) => from(`the annotation ${key}`, metadata.annotations?.[key])),
  ]
}

/** Why no pool could give the Service what it asks for. */
export function requestFault(service: Service): AddressWait | undefined {
  const requests = requestsOf(service)
  for (const { address, source } of requests) {
    // kube-vip asks a DHCP server if the address is all zeros.
    if (plainAddress(address) === undefined || address === '0.0.0.0' || address === '::')
      return waitFor('AddressInvalid', `"${address}" in ${source} is no usable address. Name one of an address pool.`)
    const family = familyOf(address)
    if (!familiesOf(service).includes(family)) {
      const what = `The address ${address} is of ${family}, which spec.ipFamilies does not have.`
      return waitFor('AddressNotInFamily', `${what} Add it there, or remove the address from ${source}.`)
    }
    const other = requests.find((one) => familyOf(one.address) === family && one.address !== address)
    if (other !== undefined) {
      const what = `It asks for ${address} in ${source}, and for ${other.address} in ${other.source}.`
      return waitFor('AddressAmbiguous', `${what} Keep one address of each family.`)
    }
  }
  return undefined
}
