// What a Pod's resolver is told, and the lines of its /etc/hosts (Kubernetes documentation, DNS for Services and Pods;
// Adding entries to Pod /etc/hosts). Pure.
import { dockerResolverAddress, hasDockerDefaults } from '../../objects/docker/annotations.ts'
import { dnsServersOf, hostGatewayNamesOf } from '../../objects/docker/network-settings.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { specOf } from '../view.ts'

export interface ResolverConfig {
  readonly servers: readonly string[]
  readonly searches: readonly string[]
  readonly options: readonly string[]
}

export interface DnsContext {
  readonly clusterDomain: string
  readonly clusterDns: readonly string[]
  /** The machine's resolver, as the Pod can use it. */
  readonly machine: ResolverConfig
}

/** Reads /etc/resolv.conf. */
export function parseResolverConfig(text: string): ResolverConfig {
  const servers: string[] = []
  let searches: readonly string[] = []
  let options: readonly string[] = []
  for (const line of text.split('\n')) {
    const [word, ...rest] = line.trim().split(/\s+/)
    if (word === 'nameserver' && rest[0] !== undefined) servers.push(rest[0])
    // The root alone stands for no domain; musl would ask for nothing but names that end with it.
    else if (word === 'search' || word === 'domain') searches = rest.filter((each) => each !== '.')
    else if (word === 'options') options = rest
  }
  return { servers, searches, options }
}

/** Without servers that are this machine to whoever asks: loopback addresses, and those that need the name of a network device. */
export const withoutLoopback = (config: ResolverConfig): ResolverConfig =>
  ({ ...config, servers: config.servers.filter((each) => !/^(127\.|0\.0\.0\.0$|::1?$|::ffff:127\.)|%/i.test(each)) })

const unique = (list: readonly string[]): readonly string[] => [...new Set(list)]

function byPolicy(pod: Pod, context: DnsContext): ResolverConfig {
  const spec = specOf(pod)
  const policy = spec.dnsPolicy ?? 'ClusterFirst'
  if (policy === 'None') return { servers: [], searches: [], options: [] }
  const cluster = policy === 'ClusterFirstWithHostNet' || (policy === 'ClusterFirst' && spec.hostNetwork !== true)
  if (!cluster) return context.machine
  const { namespace = 'default' } = pod.metadata
  const searches = [`${namespace}.svc.${context.clusterDomain}`, `svc.${context.clusterDomain}`, context.clusterDomain]
  // With Kubernetes' 5, a wildcard record in one of the machine's search domains answers for almost every name.
  const asMachine = context.machine.options.findLast((option) => /^ndots:[1-9]/.test(option)) ?? 'ndots:1'
  // Docker's `dns_search` takes the place of the machine's domains.
  const hasOwnDomains = hasDockerDefaults(pod) && (spec.dnsConfig?.searches ?? []).length > 0
  return {
    servers: dnsServersOf(pod).length > 0 ? [dockerResolverAddress] : context.clusterDns,
    searches: [...searches, ...(hasOwnDomains ? [] : context.machine.searches)],
    options: [hasDockerDefaults(pod) ? asMachine : 'ndots:5'],
  }
}

/** The Pod's /etc/resolv.conf by its policy and its own additions. */
export function resolverConfig(pod: Pod, context: DnsContext): ResolverConfig {
  const base = byPolicy(pod, context)
  const own = specOf(pod).dnsConfig
  if (own === undefined) return base
  const named = (option: string): string => option.split(':')[0] ?? option
  const searches = (own.searches ?? []).filter((domain) => domain !== '.' || !hasDockerDefaults(pod))
  const added = (own.options ?? []).map(({ name = '', value }) => (value === undefined ? name : `${name}:${value}`))
  return {
    servers: unique([...base.servers, ...(own.nameservers ?? [])]),
    searches: unique([...base.searches, ...searches]),
    options: [...base.options.filter((option) => !added.some((each) => named(each) === named(option))), ...added],
  }
}

function shortName(pod: Pod): string {
  const { hostnameOverride, hostname } = specOf(pod)
  return hostnameOverride ?? (hostname ?? pod.metadata.name ?? '').slice(0, 63).replace(/[-.]+$/, '')
}

/** The Pod's name in DNS; undefined for a Pod without a subdomain, which has none, and for one that goes by another name. */
function fullName(pod: Pod, clusterDomain: string): string | undefined {
  const { subdomain = '', hostnameOverride } = specOf(pod)
  return subdomain === '' || hostnameOverride !== undefined ? undefined : `${shortName(pod)}.${subdomain}.${pod.metadata.namespace}.svc.${clusterDomain}`
}

/**
 * The name that a Pod's containers see; empty in the host's network, where they see the machine's, which no Pod may set. The kernel
 * refuses more than 64 characters, which a full name may have.
 */
export function podHostname(pod: Pod, clusterDomain: string): string {
  const spec = specOf(pod)
  if (spec.hostNetwork === true) return ''
  return (spec.setHostnameAsFQDN === true ? fullName(pod, clusterDomain) : undefined) ?? shortName(pod)
}

/** A node has the first address of its Pods' range, which is a /24. */
const gatewayOf = (addresses: readonly string[]): string | undefined =>
  addresses.find((address) => address.includes('.'))?.replace(/\d+$/, '1')

/** `node`: the address at which the Pod reaches its node. */
const aliasLines = (pod: Pod, node: string | undefined): readonly string[] => {
  const hostnames = hostGatewayNamesOf(pod)
  const ofNode = node === undefined || hostnames.length === 0 ? [] : [{ ip: node, hostnames }]
  const aliases = [...(specOf(pod).hostAliases ?? []), ...ofNode]
  return aliases.length === 0 ? [] : ['', '# Entries added by HostAliases.', ...aliases.map((alias) => [alias.ip, ...(alias.hostnames ?? [])].join('\t'))]
}

/** The Pod's /etc/hosts. Programs tell by the first line whose file it is. */
export function hostsFile(pod: Pod, addresses: readonly string[], clusterDomain: string): string {
  const names = [fullName(pod, clusterDomain), shortName(pod)].filter((each) => each !== undefined)
  const lines = [
    '# Kubernetes-managed hosts file.',
    '127.0.0.1\tlocalhost',
    '::1\tlocalhost ip6-localhost ip6-loopback',
    'fe00::\tip6-localnet',
    'ff02::1\tip6-allnodes',
    'ff02::2\tip6-allrouters',
    ...addresses.map((address) => [address, ...names].join('\t')),
    ...aliasLines(pod, gatewayOf(addresses)),
  ]
  return `${lines.join('\n')}\n`
}

/** The /etc/hosts of a Pod in the host's network: the machine's own and what the Pod adds. */
export const hostNetworkHostsFile = (pod: Pod, machineFile: string): string =>
  [
    `# Kubernetes-managed hosts file (host network).\n${machineFile.trimEnd()}`,
    ...aliasLines(pod, '127.0.0.1'),
    '',
  ].join('\n')
