// What the cluster has published in DNS, and what is in the way. The controller keeps it in one ConfigMap, so that
// another peer can take over at any point. Commands, certificates and `why` read it. Pure.
import type { Severity } from '../../base/findings/finding.ts'
import type { ConfigMap, Node } from '../../objects/generated/core-v1.ts'

/** The Secret with the settings and the ConfigMap with the status are here, out of the reach of tenants. */
export const dnsNamespace = 'kube-system'
/** The name of both. */
export const dnsName = 'shoal-dns'
/** The key of both in an informer's cache. */
export const dnsKey = `${dnsNamespace}/${dnsName}`
/** The label of the ConfigMap. */
export const dnsLabel = 'shoal.dev/dns-status'

/** On an Ingress or a route: `private` publishes LAN addresses for its hosts, and `false` publishes none. */
export const scopeAnnotation = 'shoal.dev/dns'
/** On a Node: what to publish for it. IP addresses, a DNS name, a URL that returns the address, or `none`. */
export const publicAddressAnnotation = 'shoal.dev/public-address'
/** On a Node that is in DNS and that another can replace there: the TTL in seconds. Its shutdown waits for both. */
export const publishedAnnotation = 'shoal.dev/dns-ttl'

/** That TTL for the Node with this name; 0 if it has none. */
export function publishedTtlMs(nodes: readonly Node[], name: string): number {
  const node = nodes.find(({ metadata }) => metadata.name === name)
  return Number(node?.metadata.annotations?.[publishedAnnotation]) * 1_000 || 0
}

/** Which addresses a host gets. */
export type Scope = 'public' | 'private'

/** Something that people should know or fix. */
export interface DnsProblem {
  readonly level: Severity
  /** One word, as in events. */
  readonly reason: string
  readonly what: string
  readonly remedy: string
  /** The provider's own words, without credentials. Notifications leave them out. */
  readonly detail?: string | undefined
}

/** A host within the configured domains. */
export interface HostEntry {
  readonly host: string
  readonly namespace: string
  readonly scope: Scope | 'none'
  readonly state: 'pending' | 'managed' | 'unmanaged'
  /** The records that this cluster has created or is about to create. It deletes no others. */
  readonly addresses: readonly string[]
  readonly problem?: DnsProblem | undefined
  /** Since when nothing serves the host. */
  readonly unusedSinceMs?: number | undefined
  /** Set by `shoal dns adopt`, and cleared once the existing records are taken over. */
  readonly adopt?: true | undefined
}

/** A node that visitors can reach. */
export interface NodeEntry {
  readonly name: string
  readonly public: readonly string[]
  readonly private: readonly string[]
  /** `returning`: it is Ready again, but not yet for long enough. */
  readonly state: 'serving' | 'down' | 'returning'
  readonly sinceMs: number
  /** How often it went down recently. */
  readonly outages: number
  readonly problem?: DnsProblem | undefined
}

/** The TXT record of a DNS-01 challenge. */
export interface Challenge {
  readonly name: string
  readonly value: string
}

/** A challenge that is in the zone, or about to be. */
export interface ChallengeEntry extends Challenge {
  readonly isPublished: boolean
}

/** The stored status. */
export interface DnsStatus {
  readonly version: 1
  readonly cluster: string
  /** The revision of the settings that were last tried. */
  readonly revision: string
  /** The last revision with which test records could be written. */
  readonly verifiedRevision?: string | undefined
  readonly domains: readonly string[]
  /** Raised before each write to the provider: that takes a quorum. */
  readonly writes: number
  /** What keeps a whole zone from being updated. */
  readonly problem?: DnsProblem | undefined
  /** Other records changed during a write. Nothing is written until `shoal dns resume` clears this. */
  readonly alarm?: DnsProblem | undefined
  /** What failed in the tests of the verified revision. */
  readonly warnings?: readonly DnsProblem[] | undefined
  /** The provider has asked for no requests before this time. */
  readonly pausedUntilMs?: number | undefined
  readonly nodes: readonly NodeEntry[]
  readonly hosts: readonly HostEntry[]
  readonly challenges: readonly ChallengeEntry[]
}

/** The status in a ConfigMap; undefined if there is none or it is damaged. */
export function readDnsStatus(configMap: ConfigMap | undefined): DnsStatus | undefined {
  try {
    const status: DnsStatus | null = JSON.parse(configMap?.data?.['status'] ?? 'null')
    if (status?.version !== 1) return undefined
    return [status.domains, status.nodes, status.hosts, status.challenges].every(Array.isArray) ? status : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** The `data` of the ConfigMap. */
export const statusData = (status: DnsStatus): ConfigMap['data'] => ({ status: JSON.stringify(status) })

/** The most specific of the domains that contains the name. */
export function domainOf(name: string, domains: readonly string[]): string | undefined {
  const containing = domains.filter((domain) => name === domain || name.endsWith(`.${domain}`))
  return containing.toSorted((a, b) => b.length - a.length)[0]
}

/** The addresses of the nodes that serve a scope. */
export function servingAddresses(nodes: readonly NodeEntry[], scope: Scope): readonly string[] {
  return [...new Set(nodes.filter(({ state }) => state === 'serving').flatMap((node) => node[scope]))]
}

/** A problem as one paragraph. */
export const dnsProblemText = ({ what, detail, remedy }: DnsProblem): string =>
  `${what}${detail === undefined ? '' : ` (${detail})`}. ${remedy}`
