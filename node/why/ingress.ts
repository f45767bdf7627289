// Why an Ingress is not served: its class, its hosts, its certificates, its annotations, and the Services behind its
// rules. What the proxy makes of these is decided in node/ingress/model/ingress and node/ingress/model/hosts, and only
// put into words here. Pure.
import { hasTopic } from '../base/findings/event-topics.ts'
import { broken, note, waiting } from '../base/findings/finding.ts'
import type { Ingress, IngressBackend } from '../objects/generated/networking-v1.ts'
import { hostClaims } from '../ingress/model/hosts/all-claims.ts'
import { claimsOfIngress, sharedHostsAnnotation } from '../ingress/model/hosts/ingress-claims.ts'
import { takenText } from '../ingress/model/hosts/route-claims.ts'
import { readAnnotations } from '../ingress/model/ingress/annotations.ts'
import { destinationOf, type DestinationWorld } from '../ingress/model/ingress/destinations.ts'
import {
  objectionsTo,
  objectionText,
  patternsOf,
  patternText,
  secretsOfAnnotations,
} from '../ingress/model/ingress/objections.ts'
import { hostsOf, pathsOf } from '../ingress/model/ingress/rules.ts'
import type { IngressPath } from '../ingress/model/ingress/rules.ts'
import { classOf, isOwnIngress, ownIngressClass } from '../objects/services/ingress-class.ts'
import { splitKey } from '../client/object-cache.ts'
import { hasLasted, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { backendCauses, peerReports } from './backend.ts'
import type { Backend } from './backend.ts'
import { certificateOf, standsFor } from './certificate.ts'
import type { Certificate } from './certificate.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import type { Item } from './kinds.ts'
import { longestSettlingMs } from './limits.ts'
import { withChecks } from './network/site-checks.ts'
import { listed } from './words.ts'
import { ifThere, oncePerWorld } from './world.ts'
import type { Found, World } from './world.ts'

/** A path of a rule; the default backend is one for every host and path. */
export interface IngressRule extends IngressPath {
  readonly isDefault?: boolean
}

/** Who has which host; undefined if the Ingresses of other namespaces are hidden. */
export const claimsIn = oncePerWorld((world) => {
  const [ingresses, ingressClasses] = [world.list(kinds.ingresses), world.list(kinds.ingressClasses)]
  if (ingresses === undefined || ingressClasses === undefined) return undefined
  const gateways = world.list(kinds.gateways) ?? []
  const ofGateways =
    gateways.length === 0
      ? { gatewayClasses: [], httpRoutes: [], grants: [] }
      : {
          gatewayClasses: world.list(kinds.gatewayClasses) ?? [],
          listenerSets: world.list(kinds.listenerSets),
          httpRoutes: world.list(kinds.httpRoutes) ?? [],
          otherRoutes: [...(world.list(kinds.grpcRoutes) ?? []), ...(world.list(kinds.tlsRoutes) ?? [])],
          grants: world.list(kinds.grants) ?? [],
        }
  const labelsOfNamespace = (name: string) => ifThere(world.get(kinds.namespaces, '', name))?.metadata.labels
  // Which certificates there are changes no claim.
  return hostClaims({ ingresses, ingressClasses, gateways, ...ofGateways, labelsOfNamespace, secret: () => undefined })
})

/** All rules of an Ingress. */
export function rulesOf(ingress: Ingress, world: World): readonly IngressRule[] {
  const paths = pathsOf(ingress, readAnnotations(ingress, world.list(kinds.ingressClasses) ?? []).settings)
  const fallback = (backend: IngressBackend, host: string): IngressRule => ({
    host,
    written: '/',
    path: '/',
    match: 'prefix',
    isPattern: false,
    isDefault: true,
    backend,
  })
  const backend = ingress.spec?.defaultBackend
  return backend === undefined
    ? paths
    : [...paths, ...[...new Set([...hostsOf(ingress), ''])].map((host) => fallback(backend, host))]
}

/** The addresses at which an Ingress says that it is served. */
export const addressesOf = ({ status }: Ingress): readonly string[] =>
  (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? [])

/** What keeps the cluster's own proxy from an Ingress, and whether that serves it. */
function classCauses(ingress: Ingress, world: World): { readonly isOwn: boolean; readonly causes: readonly Cause[] } {
  const classes = world.list(kinds.ingressClasses)
  const name = classOf(ingress)
  const hasAddress = addressesOf(ingress).length > 0
  const ownRemedy = `Set spec.ingressClassName to ${ownIngressClass}`
  if (classes === undefined || isOwnIngress(ingress, classes)) {
    if (hasAddress) return { isOwn: true, causes: [] }
    const isLate = hasLasted(ingress.metadata.creationTimestamp, longestSettlingMs, world.nowMs)
    const remedy =
      classes === undefined && name !== undefined
        ? `Does anything serve its class ${name}? ${ownRemedy}.`
        : 'Check with `shoal status` that a node is Ready.'
    return {
      isOwn: true,
      causes: [
        isLate
          ? broken('address-missing', 'It has no address', remedy)
          : waiting('address-missing', 'It has no address yet'),
      ],
    }
  }
  const controller = classes.find(({ metadata }) => metadata.name === name)?.spec?.controller
  if (hasAddress)
    return {
      isOwn: false,
      causes: [note('class-foreign', `It is served by ${controller ?? 'another proxy'}, which Shoal cannot check`)],
    }
  if (name === undefined)
    return {
      isOwn: false,
      causes: [
        broken(
          'class-not-served',
          'No controller serves it: it names no class, and Shoal is not the default',
          `${ownRemedy}.`,
        ),
      ],
    }
  const what =
    controller === undefined
      ? `there is no IngressClass ${name}`
      : `${controller}, the controller of its class ${name}, has given it no address`
  return {
    isOwn: false,
    causes: [
      broken(
        'class-not-served',
        `No controller serves it: ${what}`,
        `${ownRemedy}, or have Shoal serve that class too: shoal ingress --also-serve ${name}`,
      ),
    ],
  }
}

function takenCauses(ingress: Ingress, hosts: ReadonlySet<string>, world: World): readonly Cause[] {
  const claims = claimsIn(world)
  if (claims === undefined)
    return world
      .eventsOf(ingress)
      .filter(({ reason }) => reason === 'HostTaken')
      .slice(-1)
      .map(({ message = '' }) => broken('host-taken', message))
  const wanted = claimsOfIngress(ingress, world.list(kinds.ingressClasses) ?? []).filter(({ host }) => hosts.has(host))
  const taken = wanted.flatMap((claim) => {
    const keeper = claims.keeperOf(claim)
    if (keeper === undefined) return []
    const remedy = `Choose another host, or have ${keeper.namespace} share it by the annotation ${sharedHostsAnnotation}: ${claim.namespace}.`
    return [[claim.host, broken('host-taken', takenText(claim, keeper), remedy)] as const]
  })
  return [...new Map(taken).values()]
}

function annotationCauses(ingress: Ingress, hosts: ReadonlySet<string>, world: World): readonly Cause[] {
  const { namespace = '', uid } = ingress.metadata
  const classes = world.list(kinds.ingressClasses) ?? []
  const isHidden = secretsOfAnnotations(ingress, classes).some((name) => world.secret(namespace, name) === 'hidden')
  const secret = isHidden ? undefined : (name: string) => ifThere(world.secret(namespace, name))
  const own = objectionsTo(ingress, { classes, secret }).map((one) =>
    (one.closes === 'nothing' ? note : broken)('annotation-invalid', objectionText(one)),
  )
  const neighbours = (world.list(kinds.ingresses, namespace) ?? []).filter(
    (other) => other.metadata.uid !== uid && hostsOf(other).some((host) => hosts.has(host)),
  )
  const ofOthers = neighbours
    .filter((other) => classes.length === 0 || isOwnIngress(other, classes))
    .flatMap((other) => {
      const closing = objectionsTo(other, { classes }).filter(({ closes }) => closes === 'hosts')
      return closing.map((one) =>
        broken('annotation-invalid', `The Ingress ${other.metadata.name} has the same host. ${objectionText(one)}`),
      )
    })
  // Browsers do not load RE2, so the controller's word is taken.
  const isRefused = (pattern: string): boolean =>
    world.eventsOf(ingress).some((event) => event.reason === 'PatternInvalid' && hasTopic(event, pattern))
  return [
    ...own,
    ...ofOthers,
    ...patternsOf(ingress, classes)
      .filter(isRefused)
      .map((pattern) => broken('path-invalid', patternText(pattern))),
  ]
}

/** What the proxy makes of a backend, if that is not simply to ask the endpoints of its Service. */
function destinationCauses(ingress: Ingress, backend: Backend, world: World): readonly Cause[] {
  const hidden: string[] = []
  const read = <T extends Item>(title: string, found: Found<T>): T | undefined => {
    if (found === 'hidden') hidden.push(title)
    return ifThere(found)
  }
  const known: DestinationWorld = {
    classes: world.list(kinds.ingressClasses) ?? [],
    service: (key) =>
      read(`Service ${key}`, world.get(kinds.services, splitKey(key).namespace ?? '', splitKey(key).name)),
    namespace: (name) => read(`namespace ${name}`, world.get(kinds.namespaces, '', name)),
  }
  const to = destinationOf(ingress, backend, known)
  const leads = `Requests for ${backend.requests} go to`
  if (to === undefined) return []
  if (hidden.length > 0)
    return [note('not-permitted', `${leads} an ExternalName, and you may not read the ${hidden[0]}`)]
  if (to.kind === 'closed') return [broken('backend-closed', `Requests for ${backend.requests} are refused. ${to.why}`)]
  if (to.kind === 'host')
    return [note('backend-external', `${leads} the ExternalName ${to.host}, port ${to.port}, which was not checked`)]
  const { namespace = '', name = '' } = to.service.metadata
  const isAlias = namespace !== backend.namespace || name !== backend.name
  return isAlias ? backendCauses([{ ...backend, namespace, name, port: { number: to.port.port } }], world) : []
}

/** The certificate of one of its hosts. */
export function ingressCertificate(ingress: Ingress, host: string, world: World): Certificate {
  const entries = (ingress.spec?.tls ?? []).filter(({ secretName = '' }) => secretName !== '')
  const entry = entries.find(
    ({ hosts = [] }) => hosts.length === 0 || hosts.some((one) => standsFor(one.toLowerCase(), host)),
  )
  const secret =
    entry?.secretName === undefined
      ? undefined
      : { namespace: ingress.metadata.namespace ?? '', name: entry.secretName }
  return certificateOf({ owner: ingress, host, secret }, world)
}

/** What is wrong with some rules of an Ingress and behind them. `certificates`: what is to be said of these. */
export function ruleCauses(
  ingress: Ingress,
  rules: readonly IngressRule[],
  certificates: readonly Certificate[],
  world: World,
): readonly Cause[] {
  const { namespace = '' } = ingress.metadata
  const { isOwn, causes: ofClass } = classCauses(ingress, world)
  const hosts = new Set(rules.map(({ host }) => host))
  const ofProxy = !isOwn
    ? []
    : [
        ...takenCauses(ingress, hosts, world),
        ...certificates.flatMap(({ causes }) => causes),
        ...annotationCauses(ingress, hosts, world),
        ...peerReports(ingress, world),
      ]
  const backends = rules.flatMap(({ host, written, backend, isDefault }): readonly Backend[] => {
    const requests = isDefault === true ? 'all that no rule matches' : `${host || 'any host at '}${written}`
    return backend.service === undefined ? [] : [{ ...backend.service, namespace, requests }]
  })
  const ofResources =
    isOwn && backends.length < rules.length
      ? [broken('backend-missing', 'A backend is a resource and not a Service', 'Name a Service instead.')]
      : []
  return [
    ...finalizerCauses(kinds.ingresses, ingress, world.nowMs),
    ...ofClass,
    ...ofProxy,
    ...ofResources,
    ...(isOwn ? backends.flatMap((backend) => destinationCauses(ingress, backend, world)) : []),
    ...backendCauses(backends, world),
  ]
}

/** An Ingress with all its rules. */
export function whyIngress(ingress: Ingress, world: World): Answer {
  const rules = rulesOf(ingress, world)
  const hosts = [...new Set(rules.map(({ host }) => host))]
  const certificates = hosts.map((host) => ingressCertificate(ingress, host, world))
  const sites = hosts.map((host, at) =>
    host === '' ? 'any host' : `${certificates[at]?.state === 'valid' ? 'https://' : ''}${host}`,
  )
  const well = `It serves ${listed(sites) || 'nothing'} at ${listed(addressesOf(ingress))}.`
  const subject = subjectOf(kinds.ingresses, ingress)
  const { causes } = withChecks(ruleCauses(ingress, rules, certificates, world), subject, hosts, world)
  return { subject, causes, well }
}
