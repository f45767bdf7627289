// The defaults of a Pod's spec, for Pods and for the templates of the kinds that make Pods. Source: the Kubernetes API
// reference, PodSpec, Container, Volume, Probe; checked against recorded answers. What admission adds (service account
// volume, tolerations, priority) is not filled in here.
import { has, isTrue, mapField, mapItems, numberIn, objectIn, stringIn, withDefaults, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { specOutline } from '../../objects/pods/outline.ts'
import { defaultPullPolicy } from '../../objects/pods/pull-policy.ts'
import { tokenProjection } from '../../objects/pods/token-projection.ts'
import { type Bound, containersTotal, isPodLevelResource, listOf, totalsOf } from '../../objects/pods/totals.ts'
import { formatQuantity, parseQuantity } from '../../objects/quantity.ts'
import { sourceDefaults } from '../storage/volume-sources.ts'
import { containerLists, lastingLists } from './every-container.ts'
import { probeFields } from './handlers.ts'
import type {
  Container, ContainerPort, EnvVarSource, PersistentVolumeClaimSpec, Pod, PodSpec, PodTemplateSpec, Probe, ResourceRequirements, Volume, VolumeProjection,
} from '../../objects/generated/core-v1.ts'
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
  for (const list of containerLists) result = mapItems(result, list, containerDefaults)
  result = mapField(mapField(result, 'overhead', roundResources), 'resources', roundBounds)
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
    if ((numberIn(spec, 'terminationGracePeriodSeconds') ?? 0) < 0) spec = withFields(spec, { terminationGracePeriodSeconds: 1 })
    const isHostNetwork = isTrue(spec, 'hostNetwork')
    const complete = (container: JsonOf<Container>): JsonOf<Container> => requestsFromLimits(isHostNetwork ? mapItems(container, 'ports', hostPortDefault) : container)
    for (const list of lastingLists) spec = mapItems(spec, list, complete)
    return has(spec, 'resources') ? withFields(spec, { resources: podResourcesDefaults(spec) }) : spec
  })
}

/** A Pod with limits of its own requests what its containers do, or else its limit. Huge pages it must have exactly as many as they. */
function podResourcesDefaults(spec: JsonOf<PodSpec>): JsonObject {
  const resources = objectIn(spec, 'resources')
  const [requests, stated] = [objectIn(resources, 'requests'), objectIn(resources, 'limits')]
  if (Object.keys({ ...requests, ...stated }).length === 0) return resources
  const only = (list: JsonObject, isTaken: (name: string) => boolean): JsonObject => Object.fromEntries(Object.entries(list).filter(([name]) => isTaken(name)))
  const ofContainers = (bound: Bound): JsonObject => listOf(containersTotal(specOutline(spec), (container) => totalsOf(container.resources?.[bound])))
  const limits = { ...only(ofContainers('limits'), (name) => name.startsWith('hugepages-') && !has(requests, name)), ...stated }
  if (Object.keys(limits).length === 0) return resources
  const wanted = { ...only(limits, isPodLevelResource), ...only(ofContainers('requests'), (name) => name === 'cpu' || name === 'memory'), ...requests }
  return withFields(resources, { limits: sorted(limits), requests: Object.keys(wanted).length === 0 ? undefined : sorted(wanted) })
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
    terminationMessagePath: '/dev/termination-log', terminationMessagePolicy: 'File', imagePullPolicy: defaultPullPolicy(stringIn(container, 'image')),
  })
  result = mapItems(result, 'ports', (port) => withDefaults(port, { protocol: 'TCP' }))
  result = mapItems(result, 'env', (variable) => mapField(variable, 'valueFrom', valueDefaults))
  result = mapField(result, 'resources', roundBounds)
  for (const probe of probeFields) result = mapField(result, probe, probeDefaults)
  return mapField(result, 'lifecycle', (lifecycle) => mapField(mapField(lifecycle, 'postStart', handlerDefaults), 'preStop', handlerDefaults))
}

/** A field's or a resource's value as a variable or a file. */
function downwardDefaults(source: JsonOf<Pick<EnvVarSource, 'fieldRef' | 'resourceFieldRef'>>): JsonObject {
  const fields = mapField(source, 'fieldRef', (ref) => withDefaults(ref, { apiVersion: 'v1' }))
  return mapField(fields, 'resourceFieldRef', (ref) => withDefaults(ref, { divisor: '0' }))
}

const valueDefaults = (source: JsonOf<EnvVarSource>): JsonObject => downwardDefaults(mapField(source, 'fileKeyRef', (ref) => withDefaults(ref, { optional: false })))

/** Amounts as most are written: whole thousandths, in a form that has no shorter one. */
const plainAmount = /^[1-9]\d{0,2}(?:m|[KMG]i)?$/

const roundBounds = (resources: JsonOf<Pick<ResourceRequirements, Bound>>): JsonObject => mapField(mapField(resources, 'limits', roundResources), 'requests', roundResources)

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

const writtenVolumes = ['secret', 'configMap', 'downwardAPI', 'projected'] as const

function volumeDefaults(volume: JsonOf<Volume>): JsonOf<Volume> {
  if (volume.projected === tokenProjection) return volume
  if (!Object.values(volume).some(isObject)) return withFields(volume, { emptyDir: {} })
  let result: JsonOf<Volume> = sourceDefaults(volume)
  for (const source of writtenVolumes) result = mapField(result, source, (value) => withDefaults(value, { defaultMode: fileMode }))
  result = mapField(result, 'downwardAPI', (value) => mapItems(value, 'items', downwardDefaults))
  result = mapField(result, 'projected', (value) => mapItems(value, 'sources', projectionDefaults))
  result = mapField(result, 'image', (value) => withDefaults(value, { pullPolicy: defaultPullPolicy(stringIn(value, 'reference')) }))
  return mapField(result, 'ephemeral', (value) => mapField(value, 'volumeClaimTemplate', (claim) => mapField(claim, 'spec', claimSpecDefaults)))
}

/** The spec of a claim in a template. */
export function claimSpecDefaults(spec: JsonOf<PersistentVolumeClaimSpec>): JsonObject {
  return mapField(withDefaults(spec, { volumeMode: 'Filesystem' }), 'resources', roundBounds)
}

function projectionDefaults(source: JsonOf<VolumeProjection>): JsonOf<VolumeProjection> {
  const result = mapField(source, 'serviceAccountToken', (token) => withDefaults(token, { expirationSeconds: tokenLifeSeconds }))
  return mapField(result, 'downwardAPI', (value) => mapItems(value, 'items', downwardDefaults))
}
