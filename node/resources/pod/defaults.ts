// The defaults of a Pod's spec, for Pods and for the templates of the kinds that make Pods. Source: the Kubernetes API
// reference, PodSpec, Container, Volume, Probe; checked against recorded answers. What admission adds (service account
// volume, tolerations, priority) is not filled in here.
import { isTrue, mapField, mapItems, numberIn, objectIn, objectsIn, stringIn, withDefaults, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { formatQuantity, parseQuantity } from '../../objects/quantity.ts'
import type { Container, ContainerPort, EnvVarSource, Pod, PodSpec, PodTemplateSpec, Probe, Volume, VolumeProjection } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf, Schema } from '../../objects/typed-json.ts'

const fileMode = 0o644
const tokenLifeSeconds = 3600

/** The spec of a Pod or of a template with its defaults. */
export function podSpecDefaults(spec: JsonOf<PodSpec>): JsonOf<PodSpec> {
  let result = withDefaults(spec, {
    restartPolicy: 'Always', dnsPolicy: 'ClusterFirst', terminationGracePeriodSeconds: 30, schedulerName: 'default-scheduler', securityContext: {},
  })
  result = accountDefaults(result)
  for (const list of ['containers', 'initContainers', 'ephemeralContainers'] as const) result = mapItems(result, list, containerDefaults)
  result = mapField(result, 'overhead', roundResources)
  return mapItems(result, 'volumes', volumeDefaults)
}

/** Both names of the service account field say the same. */
function accountDefaults(spec: JsonOf<PodSpec>): JsonOf<PodSpec> {
  const name = stringIn(spec, 'serviceAccountName') || stringIn(spec, 'serviceAccount')
  return name === '' ? spec : withFields(spec, { serviceAccountName: name, serviceAccount: name })
}

/** What only a Pod gets: service links, requests from limits, ports of the Node. In a template they would outlive the fields that they follow from. */
export function podDefaults(pod: JsonOf<Pod>): JsonObject {
  return mapField(pod, 'spec', (given) => {
    let spec = withDefaults(podSpecDefaults(given), { enableServiceLinks: true })
    const isHostNetwork = isTrue(spec, 'hostNetwork')
    const complete = (container: JsonOf<Container>): JsonOf<Container> => requestsFromLimits(isHostNetwork ? mapItems(container, 'ports', hostPortDefault) : container)
    for (const list of ['containers', 'initContainers'] as const) spec = mapItems(spec, list, complete)
    return spec
  })
}

/** The template of a kind that makes Pods, under `spec.template`. */
export function templateDefaults<T>(owner: JsonObject & Schema<T>): JsonOf<T>
export function templateDefaults(owner: JsonOf<{ readonly spec?: { readonly template?: PodTemplateSpec } }>): JsonObject {
  return mapField(owner, 'spec', (spec) => mapField(spec, 'template', (template) => mapField(template, 'spec', podSpecDefaults)))
}

const hostPortDefault = (port: JsonOf<ContainerPort>): JsonOf<ContainerPort> => withDefaults(port, { hostPort: numberIn(port, 'containerPort') })

function requestsFromLimits(container: JsonOf<Container>): JsonOf<Container> {
  const resources = objectIn(container, 'resources')
  const present = objectIn(resources, 'requests')
  if (Object.keys(objectIn(resources, 'limits')).every((name) => Object.hasOwn(present, name))) return container
  const requests = sorted({ ...objectIn(resources, 'limits'), ...objectIn(resources, 'requests') })
  return withFields(container, { resources: withFields(resources, { requests }) })
}

const sorted = (map: JsonObject): JsonObject => Object.fromEntries(Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1)))

function containerDefaults(container: JsonOf<Container>): JsonOf<Container> {
  let result = withDefaults(container, {
    terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File', imagePullPolicy: pullPolicy(stringIn(container, 'image')),
  })
  result = mapItems(result, 'ports', (port) => withDefaults(port, { protocol: 'TCP' }))
  result = mapItems(result, 'env', (variable) => mapField(variable, 'valueFrom', sourceDefaults))
  result = mapField(result, 'resources', (resources) => mapField(mapField(resources, 'limits', roundResources), 'requests', roundResources))
  for (const probe of ['livenessProbe', 'readinessProbe', 'startupProbe'] as const) result = mapField(result, probe, probeDefaults)
  return mapField(result, 'lifecycle', (lifecycle) => mapField(mapField(lifecycle, 'postStart', handlerDefaults), 'preStop', handlerDefaults))
}

/** `Always` for images without a tag or tagged `latest`. */
function pullPolicy(image: string): string {
  if (image.includes('@')) return 'IfNotPresent'
  const name = image.slice(image.lastIndexOf('/') + 1)
  const tag = name.includes(':') ? name.slice(name.indexOf(':') + 1) : 'latest'
  return tag === 'latest' ? 'Always' : 'IfNotPresent'
}

/** A field's or a resource's value as a variable or a file. */
function sourceDefaults(source: JsonOf<Pick<EnvVarSource, 'fieldRef' | 'resourceFieldRef'>>): JsonObject {
  const fields = mapField(source, 'fieldRef', (ref) => withDefaults(ref, { apiVersion: 'v1' }))
  return mapField(fields, 'resourceFieldRef', (ref) => withDefaults(ref, { divisor: '0' }))
}

/** Amounts as most are written: whole thousandths, in a form that has no shorter one. */
const plainAmount = /^[1-9]\d{0,2}(?:m|[KMG]i)?$/

function roundResources(resources: JsonObject): JsonObject {
  if (Object.values(resources).every((value) => typeof value === 'string' && plainAmount.test(value))) return resources
  return withFields(resources, Object.fromEntries(Object.entries(resources).map(([name, value]) => [name, roundedQuantity(value)])))
}

/** Amounts are kept in thousandths: finer ones are rounded up. */
function roundedQuantity(value: Json | undefined): string {
  const amount = parseQuantity(typeof value === 'string' ? value : '0')
  if (typeof amount === 'string') return '0'
  const milli = 1_000_000n
  const nanos = amount.nanos % milli === 0n || amount.nanos < 0n ? amount.nanos : (amount.nanos / milli + 1n) * milli
  return formatQuantity({ nanos, format: amount.format })
}

function probeDefaults(probe: JsonOf<Probe>): JsonOf<Probe> {
  const result = withDefaults(probe, { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 })
  return mapField(handlerDefaults(result), 'grpc', (grpc) => withDefaults(grpc, { service: '' }))
}

function handlerDefaults(handler: JsonOf<Pick<Probe, 'httpGet'>>): JsonObject {
  return mapField(handler, 'httpGet', (get) => withDefaults(get, { path: '/', scheme: 'HTTP' }))
}

const defaultsBySource: readonly (readonly [keyof Volume, JsonObject])[] = [
  ['secret', { defaultMode: fileMode }],
  ['configMap', { defaultMode: fileMode }],
  ['downwardAPI', { defaultMode: fileMode }],
  ['projected', { defaultMode: fileMode }],
  ['hostPath', { type: '' }],
  ['iscsi', { iscsiInterface: 'default' }],
  ['rbd', { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' }],
  ['azureDisk', { cachingMode: 'ReadWrite', fsType: 'ext4', readOnly: false, kind: 'Shared' }],
  ['scaleIO', { storageMode: 'ThinProvisioned', fsType: 'xfs' }],
]

function volumeDefaults(volume: JsonOf<Volume>): JsonOf<Volume> {
  const { name: _name, ...sources } = volume
  if (!Object.values(sources).some(isObject)) return withFields(volume, { emptyDir: {} })
  let result = volume
  for (const [source, defaults] of defaultsBySource) if (source in volume) result = mapField(result, source, (value) => withDefaults(value, defaults))
  result = mapField(result, 'downwardAPI', (value) => mapItems(value, 'items', sourceDefaults))
  result = mapField(result, 'projected', (value) => mapItems(value, 'sources', projectionDefaults))
  return mapField(result, 'ephemeral', (value) => mapField(value, 'volumeClaimTemplate', (claim) => mapField(claim, 'spec', (spec) => withDefaults(spec, { volumeMode: 'Filesystem' }))))
}

function projectionDefaults(source: JsonOf<VolumeProjection>): JsonOf<VolumeProjection> {
  const result = mapField(source, 'serviceAccountToken', (token) => withDefaults(token, { expirationSeconds: tokenLifeSeconds }))
  return mapField(result, 'downwardAPI', (value) => mapItems(value, 'items', sourceDefaults))
}

/** The quality of service of a Pod: `Guaranteed`, `Burstable` or `BestEffort`. Source: concepts, Pod quality of service classes. */
export function qualityOfService(spec: JsonOf<PodSpec>): string {
  const containers = [...objectsIn(spec, 'containers'), ...objectsIn(spec, 'initContainers')]
  const amount = (container: JsonOf<Container>, kind: 'limits' | 'requests', resource: string): string => stringIn(container, 'resources', kind, resource)
  const isSet = (text: string): boolean => text !== '' && text !== '0'
  const resources = ['cpu', 'memory']
  const isBestEffort = containers.every((container) => resources.every((resource) => !isSet(amount(container, 'requests', resource)) && !isSet(amount(container, 'limits', resource))))
  if (isBestEffort) return 'BestEffort'
  const isGuaranteed = containers.every((container) => resources.every((resource) => {
    const limit = amount(container, 'limits', resource)
    return isSet(limit) && (amount(container, 'requests', resource) || limit) === limit
  }))
  return isGuaranteed ? 'Guaranteed' : 'Burstable'
}
