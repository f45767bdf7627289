// What becomes of the annotations and labels that are meant for other proxies, other load balancers and k3s, on any
// object. Each is honoured or warned of, and one that protects and is not honoured closes what it protects. Those of
// proxies are told apart by the words in their names, so that a misspelt one and one of a newer release close it too.
// Pure. What an Ingress honours is read in node/ingress/model/ingress/annotations.ts.
// Sources: the references of ingress-nginx, the NGINX Ingress Controller (nginx.org), Traefik, both HAProxy
// controllers, MetalLB, kube-vip and k3s.
import type { Service } from '../generated/core-v1.ts'
import type { ObjectMeta } from '../generated/meta-v1.ts'
import { isOwnBalancer } from '../services/load-balancer.ts'
import { isOnPeers } from '../services/on-peers.ts'

/** The domains of annotations that are meant for an Ingress proxy, with all below them. */
const proxyDomains = [
  'ingress.kubernetes.io',
  'nginx.org',
  'nginx.com',
  'f5.com',
  'traefik.io',
  'haproxy.org',
  'haproxy.com',
  'haproxy-ingress.github.io',
  'haproxy.router.openshift.io',
  'konghq.com',
  'projectcontour.io',
  'apisix.apache.org',
]

/** The same for load balancers and k3s. */
const otherDomains = ['metallb.io', 'metallb.universe.tf', 'kube-vip.io', 'k3s.io', 'k3s.cattle.io']

/** The only labels that are settings. All others just name things. */
const labelDomains = ['svccontroller.k3s.cattle.io']

/** On a Service: whether Ingresses speak `http`, `https` or `h2c` to it. */
export const schemeAnnotation = 'traefik.ingress.kubernetes.io/service.serversscheme'

/** An annotation or label of which more is known than its domain. */
interface Known {
  readonly key: RegExp
  /** Without it, any value. */
  readonly value?: RegExp
  /** Without it, any kind. */
  readonly kind?: string
  /** Goes on from the key. Without it there is nothing to say: it is honoured, or it is no setting. */
  readonly why?: string
  /** It keeps a load balancer's address from some networks. */
  readonly limitsAddress?: true
}

const byRanges = 'Use spec.loadBalancerSourceRanges instead'

/** The first row that fits decides. */
const known: readonly Known[] = [
  // Their controllers' own records, which come with exported objects.
  { key: /^metallb\.[a-z.]+\/ip-allocated-from-pool$/ },
  { key: /^kube-vip\.io\/(vipHost|hwaddr|requestedIP|active-endpoint(-ipv6)?)$/ },
  { key: /^(k3s\.io|etcd\.k3s\.cattle\.io)\//, kind: 'Node' },
  { key: /^svccontroller\.k3s\.cattle\.io\/(svcname|svcnamespace|nodeselector)$/ },

  // Honoured, or what Shoal does anyway.
  { key: /^metallb\.(io|universe\.tf)\/(loadBalancerIPs|allow-shared-ip|address-pool)$/, kind: 'Service' },
  { key: /^kube-vip\.io\/loadbalancerIPs$/, kind: 'Service' },
  { key: /^traefik\..*\/service\.serversscheme$/, value: /^(http|h2c)$/, kind: 'Service' },
  { key: /^traefik\..*\/service\.passhostheader$/, value: /^true$/, kind: 'Service' },
  { key: /^traefik\..*\/service\.(nativelb|nodeportlb)$/, value: /^false$/, kind: 'Service' },

  // Different here.
  {
    key: /^traefik\..*\/service\.serversscheme$/,
    value: /^https$/,
    kind: 'Service',
    why: 'turns on TLS, but the certificate is verified only for an Ingress with the annotation proxy-ssl-verify',
  },
  {
    key: /^traefik\..*\/service\.serverstransport$/,
    why: "has no effect in Shoal. Use the Ingress's proxy-ssl annotations instead (docs/ingress.md#annotations)",
  },
  {
    key: /^traefik\..*\/service\.passhostheader$/,
    why: 'has no effect in Shoal. Set nginx.ingress.kubernetes.io/upstream-vhost on the Ingress instead',
  },
  {
    key: /^traefik\..*\/service\.sticky/,
    why: 'has no effect in Shoal. Set nginx.ingress.kubernetes.io/affinity=cookie on the Ingress instead',
  },
  {
    key: /^(lbpool\.svccontroller\.k3s\.cattle\.io\/|svccontroller\.k3s\.cattle\.io\/lbpool$)/,
    why: `selects the nodes that serve a load balancer, which Shoal does not support. ${byRanges}`,
    limitsAddress: true,
  },
  {
    key: /^svccontroller\.k3s\.cattle\.io\//,
    why: 'has no effect in Shoal, which has no ServiceLB. With shoal.dev/on-peers=true, all nodes serve a Service',
  },
  {
    key: /^kube-vip\.io\/service(Interface|VLAN)$/,
    value: /^(?!auto$)./,
    why: `selects the network that reaches a load balancer, which Shoal does not support. ${byRanges}`,
    limitsAddress: true,
  },
]

const addressLists = /(allow|white|deny|black|block)[-_]?list|source-?range|cidrs|acl$/

const protecting = [
  // Who may ask.
  /auth|jwt|oidc|ldap|satisfy/,
  addressLists,
  /client-(ca|crt)|tls\.options|ssl-passthrough/,
  // How much, and what.
  /rate-limit|limit-(req|rps|rpm|connections)/,
  /modsecurity|owasp|waf|app-protect/,
  // Whether the backend is the right one.
  /secure-(verify|backends)|server-(ca|ssl)|ssl-services/,
  // Configuration that may hold any of these.
  /snippet|middlewares|policies|plugins|^config-|^cr-/,
]

/** These have such words, and tune what another annotation turns on. */
const tuning = [
  /^auth-(cache|keepalive|signin|method|response|request|always|secret-type|tls-(?!secret))/,
  /^modsecurity-transaction/,
  /realm$/,
]

const switchedOff = /^(|false|off|none)$/i

/** The kinds, besides Ingress, whose routes a guard closes. */
const routedKinds = /^(Service|Gateway|ListenerSet|(HTTP|GRPC|TLS|TCP|UDP)Route)$/

/** The key without its domain, in lower case. */
export const nameOf = (key: string): string => key.slice(key.indexOf('/') + 1).toLowerCase()

function isOf(domains: readonly string[], key: string): boolean {
  const domain = key.slice(0, Math.max(0, key.indexOf('/')))
  return domains.some((one) => domain === one || domain.endsWith(`.${one}`))
}

/** Whether an annotation is meant for an Ingress proxy. */
export const isForProxies = (key: string): boolean => isOf(proxyDomains, key)

/** Whether an annotation of a proxy may limit who can reach something. */
export function mayProtect(key: string, value: string): boolean {
  const name = nameOf(key)
  const fits = (words: RegExp): boolean => words.test(name)
  return protecting.some(fits) && !tuning.some(fits) && !switchedOff.test(value)
}

/** An object of any kind. */
export interface Marked {
  readonly metadata: ObjectMeta
  /** Only that of a Service is read. */
  readonly spec?: Pick<NonNullable<Service['spec']>, 'type' | 'loadBalancerClass'> | undefined
}

/** An annotation or label that does not do here what it does elsewhere. */
export interface Unhonoured {
  readonly key: string
  /** Sentences on what it is and what follows. */
  readonly text: string
  /** The cluster's proxy refuses the routes that lead to the object or through it. */
  readonly closesRoutes: boolean
  /** No client reaches the Service at the addresses of its load balancer. */
  readonly closesAddress: boolean
}

function outcomeOf(kind: string, closesRoutes: boolean, closesAddress: boolean): string {
  const routes = kind === 'Service' ? 'all Ingress and Gateway routes to this Service' : 'its routes'
  const closed = [...(closesRoutes ? [routes] : []), ...(closesAddress ? ['its external addresses'] : [])]
  return closed.length === 0 ? '' : ` Until it is removed, Shoal closes ${closed.join(', and ')}.`
}

function judged(kind: string, object: Marked, what: string, key: string, value: string): Unhonoured | undefined {
  const row = known.find((one) => one.key.test(key) && (one.kind ?? kind) === kind && one.value?.test(value) !== false)
  if (row !== undefined && row.why === undefined) return undefined
  const isGuard = row === undefined && isForProxies(key) && mayProtect(key, value)
  const isBalancer =
    kind === 'Service' && (isOwnBalancer(object.spec?.type, object.spec?.loadBalancerClass) || isOnPeers(object))
  const closesRoutes = isGuard && routedKinds.test(kind)
  const closesAddress = isBalancer && (row?.limitsAddress === true || (isGuard && addressLists.test(nameOf(key))))
  const usual = closesRoutes
    ? `may protect this ${kind}, and is not supported on it. Protect an Ingress instead (docs/ingress.md#annotations)`
    : `has no effect on this ${kind} in Shoal`
  const text = `The ${what} ${key} ${row?.why ?? usual}.${outcomeOf(kind, closesRoutes, closesAddress)}`
  return { key, text, closesRoutes, closesAddress }
}

/** What the object has that is not honoured. Of an Ingress and its class, it leaves out what is meant for proxies. */
export function unhonouredOn(kind: string, object: Marked): readonly Unhonoured[] {
  const { annotations = {}, labels = {} } = object.metadata
  const domains = kind === 'Ingress' || kind === 'IngressClass' ? otherDomains : [...proxyDomains, ...otherDomains]
  const among = (what: string, texts: typeof labels, ofDomains: readonly string[]): readonly Unhonoured[] =>
    Object.entries(texts)
      .filter(([key]) => isOf(ofDomains, key))
      .flatMap(([key, value]) => judged(kind, object, what, key, value.trim()) ?? [])
  return [...among('annotation', annotations, domains), ...among('label', labels, labelDomains)]
}

/** Why the cluster's proxy refuses the routes that lead to the object or through it; undefined if it does not. */
export function routesClosedBy(kind: string, { metadata }: Pick<Marked, 'metadata'>): string | undefined {
  const guard = unhonouredOn(kind, { metadata }).find(({ closesRoutes }) => closesRoutes)
  return guard && `${kind} ${metadata.namespace}/${metadata.name}: ${guard.text}`
}
