// What people are told of a Pod, or a template of Pods, that is valid and probably not what they mean. In the words and
// the order of the reference server; what only Shoal has to say is in unhonoured.ts.
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { dnsLabel } from '../../objects/names.ts'
import { isWholeQuantity, quantity } from '../../objects/quantity.ts'
import { ipWarnings } from '../address-checks.ts'
import { expressionWarnings, labelDeprecation } from '../deprecated-labels.ts'
import { goQuoted } from '../field-errors.ts'
import { preferenceWarnings } from '../node-selectors.ts'
import { claimSpecWarnings } from '../storage/persistent-volume-claim.ts'
import { everyContainer, type PlacedContainer } from './every-container.ts'
import { comparedItemsMost, podWarningsMost } from './limits.ts'
import { demanded, podAffinityTerms, preferred } from './placement.ts'
import { profileWarnings } from './profiles.ts'
import { unhonouredWarnings } from './unhonoured.ts'
import { fileWarnings } from './volume-files.ts'
import type { ContainerPort, PodSpec, PodTemplateSpec, Volume } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** A name that is no DNS label ends up in host names, where it does not fit. `whose` says in which. */
export function nameWarnings(name: string, whose: string): readonly string[] {
  const wrong = dnsLabel(name)
  if (wrong.length === 0) return []
  return [
    `metadata.name: this is used in ${whose}, which can result in surprising behavior; a DNS label is recommended: [${wrong.join(' ')}]`,
  ]
}

/** The warnings of a template that stands at `path`, or of a Pod, whose path is empty. */
export function podWarnings(pod: JsonOf<PodTemplateSpec>, path: string): readonly string[] {
  const warnings: string[] = []
  for (const warning of allWarnings(pod, path === '' ? '' : `${path}.`)) {
    if (warnings.push(warning) === podWarningsMost) break
  }
  return warnings
}

const matchesNothing = 'labelSelector: a null labelSelector results in matching no pod'

const idleAnnotations = [
  ['scheduler.alpha.kubernetes.io/critical-pod', 'v1.16', 'priorityClassName'],
  ['security.alpha.kubernetes.io/sysctls', 'v1.11', 'sysctls'],
  ['security.alpha.kubernetes.io/unsafe-sysctls', 'v1.11', 'sysctls'],
] as const

function* allWarnings(pod: JsonOf<PodTemplateSpec>, prefix: string): Iterable<string> {
  const [spec, path] = [objectIn(pod, 'spec'), `${prefix}spec`]
  const annotations = objectIn(pod, 'metadata', 'annotations')
  const containers = everyContainer(spec, path)
  yield* nodeWarnings(spec, path)
  for (const [key, release, field] of idleAnnotations) {
    if (has(annotations, key))
      yield `${prefix}metadata.annotations[${key}]: non-functional in ${release}+; use the "${field}" field instead`
  }
  for (const [at, volume] of objectsIn(spec, 'volumes').entries())
    yield* volumeWarnings(volume, `${path}.volumes[${at}]`)
  for (const volume of objectsIn(spec, 'volumes')) yield* fileWarnings(volume)
  yield* repetitions(objectsIn(spec, 'hostAliases'), `${path}.hostAliases`, 'ip')
  yield* repetitions(objectsIn(spec, 'imagePullSecrets'), `${path}.imagePullSecrets`, 'name')
  for (const [at, secret] of objectsIn(spec, 'imagePullSecrets').entries()) {
    if (stringIn(secret, 'name') === '') yield `${path}.imagePullSecrets[${at}].name: invalid empty name ""`
  }
  yield* fractions(objectIn(spec, 'overhead'), `${path}.overhead`)
  yield* profileWarnings(annotations, spec, `${prefix}metadata.annotations`, prefix === '' ? 'pod' : 'template')
  for (const one of containers) yield* containerWarnings(one)
  yield* portWarnings(containers)
  if ((numberIn(spec, 'terminationGracePeriodSeconds') ?? 0) < 0) {
    yield `${path}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`
  }
  const terms = has(spec, 'affinity') ? podAffinityTerms(spec, path) : []
  for (const { term, path: own } of terms) if (!has(term, 'labelSelector')) yield `${own}.${matchesNothing}`
  for (const [at, server] of stringsIn(spec, 'dnsConfig', 'nameservers').entries())
    yield* ipWarnings(`${path}.dnsConfig.nameservers[${at}]`, server)
  for (const [at, alias] of objectsIn(spec, 'hostAliases').entries())
    yield* ipWarnings(`${path}.hostAliases[${at}].ip`, stringIn(alias, 'ip'))
  yield* unhonouredWarnings(spec, path, containers)
}

function* nodeWarnings(spec: JsonOf<PodSpec>, path: string): Iterable<string> {
  for (const key of Object.keys(objectIn(spec, 'nodeSelector')))
    yield* labelDeprecation(key).map((text) => `${path}.nodeSelector[${key}]: ${text}`)
  const affinity = objectIn(spec, 'affinity', 'nodeAffinity')
  for (const [at, term] of objectsIn(affinity, demanded, 'nodeSelectorTerms').entries()) {
    yield* expressionWarnings(term, `${path}.affinity.nodeAffinity.${demanded}.nodeSelectorTerms[${at}]`)
  }
  for (const [at, one] of objectsIn(affinity, preferred).entries()) {
    const own = `${path}.affinity.nodeAffinity.${preferred}[${at}].preference`
    yield* expressionWarnings(objectIn(one, 'preference'), own)
    yield* preferenceWarnings(objectIn(one, 'preference'), own)
  }
  for (const [at, constraint] of objectsIn(spec, 'topologySpreadConstraints').entries()) {
    const own = `${path}.topologySpreadConstraints[${at}]`
    const key = stringIn(constraint, 'topologyKey')
    yield* labelDeprecation(key).map((text) => `${own}.topologyKey: ${key} is ${text}`)
    if (!has(constraint, 'labelSelector')) yield `${own}.${matchesNothing}`
  }
}

/** Kinds of volumes that Kubernetes has given up, with what it says of each. */
const retiredVolumes: ReadonlyMap<string, string> = new Map([
  ['photonPersistentDisk', 'photonPersistentDisk: deprecated in v1.11, non-functional in v1.16+'],
  ['gitRepo', 'gitRepo: deprecated in v1.11, and disabled by default in v1.33+'],
  ['scaleIO', 'scaleIO: deprecated in v1.16, non-functional in v1.22+'],
  ['flocker', 'flocker: deprecated in v1.22, non-functional in v1.25+'],
  ['storageos', 'storageOS: deprecated in v1.22, non-functional in v1.25+'],
  ['quobyte', 'quobyte: deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'glusterfs: deprecated in v1.25, non-functional in v1.26+'],
  ['cephfs', 'cephfs: deprecated in v1.28, non-functional in v1.31+'],
  ['rbd', 'rbd: deprecated in v1.28, non-functional in v1.31+'],
])

function* volumeWarnings(volume: JsonOf<Volume>, path: string): Iterable<string> {
  for (const kind of Object.keys(volume)) if (retiredVolumes.has(kind)) yield `${path}.${retiredVolumes.get(kind)}`
  if (has(volume, 'ephemeral'))
    yield* claimSpecWarnings(
      objectIn(volume, 'ephemeral', 'volumeClaimTemplate', 'spec'),
      `${path}.ephemeral.volumeClaimTemplate.spec`,
    )
}

function* repetitions(items: readonly JsonObject[], path: string, field: string): Iterable<string> {
  const seen = new Set<string>()
  for (const [at, item] of items.entries()) {
    const text = stringIn(item, field)
    if (seen.has(text)) yield `${path}[${at}].${field}: duplicate ${field} ${goQuoted(text)}`
    seen.add(text)
  }
}

/** `400m` of memory is 0.4 bytes, where `400M` was meant. */
function* fractions(amounts: JsonObject, path: string): Iterable<string> {
  for (const name of ['memory', 'ephemeral-storage']) {
    const text = stringIn(amounts, name)
    if (text !== '' && !isWholeQuantity(quantity(text)))
      yield `${path}[${name}]: fractional byte value "${text}" is invalid, must be an integer`
  }
}

function* containerWarnings({ container, path }: PlacedContainer): Iterable<string> {
  for (const bound of ['limits', 'requests'] as const)
    yield* fractions(objectIn(container, 'resources', bound), `${path}.resources.${bound}`)
  const seen = new Set<string>()
  for (const [at, variable] of objectsIn(container, 'env').entries()) {
    const [name, value] = [stringIn(variable, 'name'), stringIn(variable, 'value')]
    // `PATH=$(PATH):/opt/bin` builds on the one before.
    const isHiding = seen.has(name) && (value === `$(${name})` || !value.includes(`$(${name})`))
    if (isHiding)
      yield `${path}.env[${at}]: hides previous definition of ${goQuoted(name)}, which may be dropped when using apply`
    seen.add(name)
  }
}

/** A port of a container, and where it stands. */
interface PlacedPort {
  readonly port: JsonOf<ContainerPort>
  readonly path: string
}

/** How two definitions of one port and protocol get in each other's way; undefined if they do not. */
function clashOf(one: JsonOf<ContainerPort>, other: JsonOf<ContainerPort>): string | undefined {
  if (one.hostPort === other.hostPort && one.hostIP === other.hostIP) return 'duplicate'
  if (!has(one, 'hostPort') || !has(other, 'hostPort')) return 'overlapping'
  return one.hostPort === other.hostPort && has(one, 'hostIP') !== has(other, 'hostIP')
    ? 'dangerously ambiguous'
    : undefined
}

function* portWarnings(containers: readonly PlacedContainer[]): Iterable<string> {
  const ports = containers.flatMap(({ container, path }) =>
    objectsIn(container, 'ports').map((port, at) => ({ port, path: `${path}.ports[${at}]` })),
  )
  if (ports.length <= 1 && !has(ports[0]?.port, 'hostIP')) return
  const alike = new Map<string, PlacedPort[]>()
  for (const { port, path } of ports) {
    const [name, number, protocol, address] = [
      stringIn(port, 'name'),
      numberIn(port, 'containerPort'),
      stringIn(port, 'protocol'),
      stringIn(port, 'hostIP'),
    ]
    if (address !== '' && !has(port, 'hostPort')) {
      yield `${path}: hostIP set without hostPort: {Name:${name} HostPort:0 ContainerPort:${number} Protocol:${protocol} HostIP:${address}}`
    }
    const earlier = alike.get(`${number}/${protocol}`) ?? []
    for (const other of earlier) {
      const clash = clashOf(port, other.port)
      if (clash !== undefined) yield `${path}: ${clash} port definition with ${other.path}`
    }
    if (earlier.length < comparedItemsMost) earlier.push({ port, path })
    alike.set(`${number}/${protocol}`, earlier)
  }
  const named = new Map<string, string>()
  for (const { port, path } of ports) {
    const name = stringIn(port, 'name')
    const first = named.get(name)
    if (first !== undefined)
      yield `${path}: duplicate port name ${goQuoted(name)} with ${first}, services and probes that select ports by name will use ${first}`
    else if (name !== '') named.set(name, path)
  }
}
