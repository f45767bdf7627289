// Which hosts get a certificate by ACME, and into which Secret. The peer that orders and the proxies that answer its
// challenges decide here, from the same objects, so that they agree. Pure.
import type { AcmeWorld } from '../../ingress/model/acme.ts'
import { type ListenerView, terminatesTls, viewListeners } from '../../ingress/model/gateway/listeners.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import type { Ingress } from '../../objects/generated/networking-v1.ts'
import { type HostClaims, isSharedWith } from '../../ingress/model/hosts/claims.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { isOwnIngress } from '../../objects/services/ingress-class.ts'
import { isAssigned, readDnsSettings } from '../../public-dns/model/settings.ts'
import { dnsKey } from '../../public-dns/model/status.ts'
import { defaultSecretName, isOwnSecret } from './own-secrets.ts'

/**
 * On an Ingress, a Gateway or a ListenerSet: `false` keeps ACME away from it; `true` asks for it in spite of
 * cert-manager's annotations.
 */
export const acmeAnnotation = 'shoal.dev/acme'

/** An object that wants a certificate. */
export interface Wisher {
  readonly kind: 'Ingress' | 'Gateway' | 'ListenerSet'
  readonly metadata: ObjectMeta
}

/** A name that cannot have a certificate, whatever DNS says. */
export interface RefusedHost {
  readonly host: string
  readonly reason: 'WildcardHost' | 'HostOfOtherNamespace'
  readonly message: string
}

/** A Secret that Shoal is to fill and to keep fresh. */
export interface WantedCertificate {
  readonly namespace: string
  readonly secret: string
  /** No object names the Secret: Shoal has chosen its name. */
  readonly isDefault: boolean
  /** Sorted. */
  readonly hosts: readonly string[]
  readonly refused: readonly RefusedHost[]
  /** The oldest first. */
  readonly wishers: readonly Wisher[]
}

/** One host of one object. */
interface Wish {
  readonly wisher: Wisher
  readonly namespace: string
  readonly host: string
  /** Undefined if the object names none. */
  readonly secret: string | undefined
  /** As claims count it. */
  readonly port: number
  /** Of a ListenerSet: the namespace of its Gateway, which claims the hosts of all its routes. */
  readonly through?: string | undefined
}

const certManagerAnnotations = [
  'cert-manager.io/issuer',
  'cert-manager.io/cluster-issuer',
  'cert-manager.io/issuer-name',
]
const solverLabel = 'acme.cert-manager.io/http01-solver'

/**
 * Why Shoal orders nothing for an Ingress or a Gateway: it says so, cert-manager looks after it, or TLS does not end at
 * the proxy.
 */
export function whyLeftAlone({
  annotations = {},
  labels = {},
}: ObjectMeta): 'opted-out' | 'cert-manager' | 'passthrough' | undefined {
  const choice = annotations[acmeAnnotation]?.trim().toLowerCase()
  if (choice === 'true') return undefined
  // What is ordered is published for ever, so any other word counts as a no.
  if (choice !== undefined) return 'opted-out'
  if (labels[solverLabel] === 'true' || annotations['kubernetes.io/tls-acme'] === 'true') return 'cert-manager'
  if (certManagerAnnotations.some((name) => name in annotations)) return 'cert-manager'
  return annotations['nginx.ingress.kubernetes.io/ssl-passthrough'] === 'true' ? 'passthrough' : undefined
}

const hostsOfRules = ({ spec }: Ingress): readonly string[] => (spec?.rules ?? []).flatMap(({ host }) => host || [])

function wishesOfIngress(ingress: Ingress): readonly Wish[] {
  const { metadata, spec } = ingress
  const wisher: Wisher = { kind: 'Ingress', metadata }
  const wish = (host: string, secret?: string): Wish => ({
    wisher,
    namespace: metadata.namespace ?? '',
    host: host.toLowerCase(),
    secret,
    port: 0,
  })
  const ruled = hostsOfRules(ingress)
  const listed = (spec?.tls ?? []).flatMap(({ hosts = [], secretName }) => {
    return (hosts.length === 0 ? ruled : hosts).map((host) => wish(host, secretName || undefined))
  })
  return [...listed, ...ruled.map((host) => wish(host))]
}

function wishesOfListener({ gateway, set, listener, unacceptable, conflict }: ListenerView): readonly Wish[] {
  const { hostname, port, tls } = listener
  const [first] = tls?.certificateRefs ?? []
  if (
    unacceptable !== undefined ||
    conflict !== undefined ||
    !terminatesTls(listener) ||
    !hostname ||
    first === undefined
  )
    return []
  const { metadata } = set ?? gateway
  const { namespace = '' } = metadata
  // A ReferenceGrant lets a Gateway read a Secret of another namespace, not have one written there.
  const isOwnNamespace = (first.namespace ?? namespace) === namespace
  const isSecret =
    (first.kind ?? 'Secret') === 'Secret' && (first.group ?? '') === '' && dnsSubdomain(first.name).length === 0
  if (!isOwnNamespace || !isSecret) return []
  // What a Gateway says of certificates holds for its ListenerSets too.
  const annotations = { ...gateway.metadata.annotations, ...metadata.annotations }
  const wisher: Wisher = { kind: set === undefined ? 'Gateway' : 'ListenerSet', metadata: { ...metadata, annotations } }
  return [
    {
      wisher,
      namespace,
      host: hostname.toLowerCase(),
      secret: first.name,
      port: port === 443 ? 0 : port,
      through: set && gateway.metadata.namespace,
    },
  ]
}

/** The wishes of the oldest objects first. */
function inOrderOfAge(wishes: readonly Wish[]): readonly Wish[] {
  const byAge = Map.groupBy(
    wishes,
    ({ namespace, wisher: { metadata } }) => `${metadata.creationTimestamp ?? ''} ${namespace} ${metadata.name ?? ''}`,
  )
  return [...byAge.keys()].toSorted().flatMap((age) => byAge.get(age) ?? [])
}

const secretOf = ({ secret, host }: Wish): string => secret ?? defaultSecretName(host)
const keyOfSecret = (wish: Wish): string => `${wish.namespace}/${secretOf(wish)}`

/** The wishes that are Shoal's to meet. */
function ownWishes(wishes: readonly Wish[], { ingresses, secret }: AcmeWorld): readonly Wish[] {
  const named = wishes.filter((wish) => wish.secret !== undefined)
  const namedHosts = new Set(named.map(({ namespace, host }) => `${namespace} ${host}`))
  const leftSecrets = new Set(
    named.filter(({ wisher }) => whyLeftAlone(wisher.metadata) !== undefined).map(keyOfSecret),
  )
  // A Certificate of cert-manager leaves no mark on the Ingress that uses it, but its solver shows while it is at work.
  const solvers = ingresses.filter(({ metadata }) => metadata.labels?.[solverLabel] === 'true')
  const solving = new Set(
    solvers.flatMap((solver) => hostsOfRules(solver).map((host) => `${solver.metadata.namespace} ${host}`)),
  )
  return wishes.filter((wish) => {
    const { namespace, host } = wish
    if (whyLeftAlone(wish.wisher.metadata) !== undefined || solving.has(`${namespace} ${host}`)) return false
    const hasNamedSecret = [host, host.replace(/^[^.]*/, '*')].some((pattern) =>
      namedHosts.has(`${namespace} ${pattern}`),
    )
    if (wish.secret === undefined && hasNamedSecret) return false
    const present = secret(keyOfSecret(wish))
    return !leftSecrets.has(keyOfSecret(wish)) && (present === undefined || isOwnSecret(present))
  })
}

/**
 * The namespace that has the host in place of the wish's own. `first`: the one that wished first, which counts where
 * claims do not tell.
 */
function otherOwner({ host, port, namespace, through }: Wish, claims: HostClaims, first: string): string | undefined {
  const owner = claims.ownerOf(host) ?? claims.ownerOf(host, port)
  if (owner === undefined || owner.namespace === through) return first === namespace ? undefined : first
  // Who shares a wildcard orders nothing for the single names below it.
  const isHandedOn = owner.host !== host && isSharedWith(owner, namespace)
  return owner.namespace === namespace || isHandedOn ? undefined : owner.namespace
}

function refusalOf(wish: Wish, { claims, secret }: AcmeWorld, first: string): RefusedHost | undefined {
  const { host, namespace } = wish
  if (host.startsWith('*')) {
    // Its key is good for every name below it, so being first is not enough.
    if (isAssigned(host, namespace, readDnsSettings(secret(dnsKey)))) return undefined
    const message =
      `${host} is a wildcard, which needs \`shoal dns setup\` and \`shoal dns assign '${host}' ${namespace}\`. ` +
      'Or name each host, or bring a certificate in a Secret of your own.'
    return { host, reason: 'WildcardHost', message }
  }
  const owner = otherOwner(wish, claims, first)
  if (owner === undefined) return undefined
  return {
    host,
    reason: 'HostOfOtherNamespace',
    message: `The namespace ${owner} had ${host} first, and only it gets a certificate for it. Choose another host.`,
  }
}

function wishesIn(world: AcmeWorld): readonly Wish[] {
  const ingresses = world.ingresses.filter(
    (one) => one.metadata.deletionTimestamp === undefined && isOwnIngress(one, world.ingressClasses),
  )
  const listeners = viewListeners({ ...world, classes: world.gatewayClasses })
  return [...ingresses.flatMap(wishesOfIngress), ...listeners.flatMap(wishesOfListener)]
}

/**
 * Whether a Secret that any host would get holds a certificate of Shoal's. That is known much sooner than what is
 * wanted.
 */
export function hasOwnSecrets(world: AcmeWorld): boolean {
  return wishesIn(world).some((wish) => {
    const present = world.secret(keyOfSecret(wish))
    return present !== undefined && isOwnSecret(present)
  })
}

/** The certificates that the cluster's Ingresses and Gateways want, by `namespace/name` of their Secrets. */
export function wantedCertificates(world: AcmeWorld): ReadonlyMap<string, WantedCertificate> {
  const all = inOrderOfAge(wishesIn(world))
  const firstOfHost = new Map(all.toReversed().map(({ host, namespace }) => [host, namespace]))
  const wanted = new Map<string, WantedCertificate>()
  for (const [key, wishes] of Map.groupBy(ownWishes(all, world), keyOfSecret)) {
    const [namespace = '', secret = ''] = key.split('/')
    const ofEachHost = [...new Map(wishes.map((wish) => [wish.host, wish])).values()]
    const refused = ofEachHost.flatMap((wish) => refusalOf(wish, world, firstOfHost.get(wish.host) ?? namespace) ?? [])
    const hosts = ofEachHost.map(({ host }) => host).filter((host) => !refused.some((one) => one.host === host))
    const wishers = [
      ...new Map(wishes.map(({ wisher }) => [`${wisher.kind} ${wisher.metadata.name}`, wisher])).values(),
    ]
    wanted.set(key, {
      namespace,
      secret,
      isDefault: wishes.every((wish) => wish.secret === undefined),
      hosts: hosts.toSorted(),
      refused,
      wishers,
    })
  }
  return wanted
}
