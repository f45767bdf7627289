// Docker's `dns`, `host-gateway`, `ipv4_address` and `sysctls`, as a Pod with Docker's defaults asks for them. Pure.
import { plainAddress } from '../address-ranges.ts'
import type { Pod } from '../generated/core-v1.ts'
import { dnsLabel, dnsSubdomain } from '../names.ts'
import { familyOf } from '../services/ip-families.ts'
import { hasDockerDefaults } from './annotations.ts'

/** The DNS servers for names outside the cluster, separated by commas. They are asked from the Pod's network. */
export const dnsServersAnnotation = 'shoal.dev/dns-servers'
/** The names that lead to the Pod's node, separated by commas. */
export const hostGatewayAnnotation = 'shoal.dev/host-gateway'
/** Addresses that lead to Services of the namespace, as `ADDRESS=SERVICE,...`. Without a Service: to the Pod. */
export const fixedAddressesAnnotation = 'shoal.dev/fixed-addresses'

/** In a Node's `declaredFeatures`: its kubelet honours these settings. */
export const networkSettingsFeature = 'DockerNetworkSettings'

/** The title of the process that asks a Pod's DNS servers, and the abstract socket that shows that it answers. */
export const resolverName = 'shoal-resolver'

/** What that process is started with. */
export interface ResolverSettings {
  readonly sandboxPid: number
  readonly podAddress: string
  readonly clusterDns: string
  /** For names outside the cluster, in the order in which they are asked. */
  readonly servers: readonly string[]
}

const listOf = (pod: Pod, annotation: string): readonly string[] =>
  hasDockerDefaults(pod) ? (pod.metadata.annotations?.[annotation]?.split(',') ?? []) : []

/** The valid addresses in {@link dnsServersAnnotation}. A Pod in the host's network has `dnsConfig` instead. */
export const dnsServersOf = (pod: Pod): readonly string[] =>
  pod.spec?.hostNetwork === true ? [] : listOf(pod, dnsServersAnnotation).flatMap((text) => plainAddress(text) ?? [])

/** The valid names in {@link hostGatewayAnnotation}. */
export const hostGatewayNamesOf = (pod: Pod): readonly string[] =>
  listOf(pod, hostGatewayAnnotation).filter((name) => dnsSubdomain(name).length === 0)

/** The valid entries of {@link fixedAddressesAnnotation}: the name of the Service by each address. */
export function fixedAddressesOf(pod: Pod): ReadonlyMap<string, string> {
  const entries = (pod.spec?.hostNetwork === true ? [] : listOf(pod, fixedAddressesAnnotation)).flatMap((entry) => {
    const [text = '', service = ''] = entry.split('=')
    const address = plainAddress(text)
    if (address === undefined || familyOf(address) !== 'IPv4') return []
    return service === '' || dnsLabel(service).length === 0 ? [[address, service] as const] : []
  })
  return new Map(entries)
}

/** Whether the kernel has this sysctl once for each network namespace or IPC namespace. Docker sets only those. */
export const isNamespacedSysctl = (name: string): boolean =>
  /^(net\..+|fs\.mqueue\..+|kernel\.(sem|msg(max|mnb|mni)|shm(all|max|mni|_rmid_forced)))$/.test(name)

/** Whether the Pod's sysctls take the IPv6 address from its interface. */
export function disablesIpv6({ spec }: Pod): boolean {
  const sysctls = spec?.securityContext?.sysctls ?? []
  return sysctls.some(({ name, value }) => /^net\.ipv6\.conf\.(all|eth0)\.disable_ipv6$/.test(name) && value !== '0')
}
