// The names, and the addresses in the range of Services, that are fixed as in Kubernetes: programs and certificates
// count on them. Pure.
import { required } from '../../../protocol/base/assert.ts'
import { addressRange, addressText } from '../address-ranges.ts'

function addressAt(services: string, offset: bigint): string {
  const { first } = required(addressRange(services), 'the range of Services')
  return addressText(first + offset)
}

/** The address of the API's own Service, `default/kubernetes`: 10.96.0.1 in `10.96.0.0/16`. */
export const apiAddressOf = (services: string): string => addressAt(services, 1n)

/** Every full peer has this name in its certificate, and no other member. */
export const apiServerName = 'kubernetes'

/** The domain of the names of Services and Pods. */
export const clusterDomain = 'cluster.local'

/** The address of the cluster's name server: 10.96.0.10 in `10.96.0.0/16`. */
export const dnsAddressOf = (services: string): string => addressAt(services, 10n)

/** The proxy leads port 53 of that address here. A socket at 53 would keep other name servers from binding 0.0.0.0. */
export const dnsServerPort = 7453
