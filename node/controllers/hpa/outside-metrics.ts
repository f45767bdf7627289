// Metrics that servers of other API groups measure: of Pods and of objects (custom.metrics.k8s.io), and from outside the cluster
// (external.metrics.k8s.io). Where each is asked for, and what its values propose. Pure.
// Source: API reference, autoscaling/v2 MetricSpec; k8s.io/metrics; Kubernetes documentation, "Horizontal Pod Autoscaling: algorithm details".
import type { MetricSpec, MetricStatus, MetricTarget } from '../../objects/generated/autoscaling-v2.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { LabelSelector } from '../../objects/generated/meta-v1.ts'
import { formatQuantity, quantity, quantityMillis } from '../../objects/quantity.ts'
import { formatLabelSelector, selectorOf } from '../../objects/selector.ts'
import type { MetricResult, MetricWorld, OutsideValue } from './metric-world.ts'
import { proposeReplicas } from './replicas.ts'
import { isTolerated } from './tolerance.ts'

export interface OutsideRequest {
  readonly group: 'custom.metrics.k8s.io' | 'external.metrics.k8s.io'
  /** Below the group's version. */
  readonly path: string
  readonly query: { readonly [name: string]: string }
}

const selectorText = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): string =>
  formatLabelSelector(selectorOf({ matchLabels, matchExpressions: matchExpressions.map((one) => ({ ...one })) }) ?? [])

/** Where the values of a metric are; undefined for those that kubelets measure. `resourceOf` names a kind as `ingresses.networking.k8s.io`. */
export function outsideRequest(spec: MetricSpec, namespace: string, podSelector: string, resourceOf: (apiVersion: string, kind: string) => string): OutsideRequest | undefined {
  const { pods, object, external } = spec
  const place = `/namespaces/${encodeURIComponent(namespace)}`
  if (external !== undefined) return { group: 'external.metrics.k8s.io', path: `${place}/${encodeURIComponent(external.metric.name)}`, query: { labelSelector: selectorText(external.metric.selector) } }
  const metric = (pods ?? object)?.metric
  if (metric === undefined) return undefined
  const narrowed = metric.selector === undefined ? {} : { metricLabelSelector: selectorText(metric.selector) }
  if (object === undefined) return { group: 'custom.metrics.k8s.io', path: `${place}/pods/*/${encodeURIComponent(metric.name)}`, query: { labelSelector: podSelector, ...narrowed } }
  const { apiVersion = '', kind, name } = object.describedObject
  const within = kind === 'Namespace' && !apiVersion.includes('/') ? `/namespaces/${encodeURIComponent(name)}/metrics` : `${place}/${resourceOf(apiVersion, kind)}/${encodeURIComponent(name)}`
  return { group: 'custom.metrics.k8s.io', path: `${within}/${encodeURIComponent(metric.name)}`, query: narrowed }
}

const millisOf = (text: string): number => quantityMillis(quantity(text))
const millisText = (millis: number): string => formatQuantity({ nanos: BigInt(millis) * 1_000_000n, format: 'DecimalSI' })

function readyPods(pods: readonly Pod[]): number {
  return pods.filter(({ status }) => status?.phase === 'Running' && status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true).length
}

interface Whole {
  readonly replicas: number
  readonly current: { readonly value?: string; readonly averageValue?: string }
}

/** The proposal for one value that all Pods bring about together. */
function forWhole({ currentReplicas, pods, tolerance }: MetricWorld, target: MetricTarget, millis: number): Whole | string {
  if (target.averageValue !== undefined) {
    const each = millisOf(target.averageValue)
    const replicas = isTolerated(millis / (each * currentReplicas), tolerance) ? currentReplicas : Math.ceil(millis / each)
    return { replicas, current: { averageValue: millisText(Math.ceil(millis / currentReplicas)) } }
  }
  if (target.value === undefined) return 'neither a value target nor an average value target was set'
  if (pods.length === 0) return 'no pods returned by selector while calculating replica count'
  const ratio = millis / millisOf(target.value)
  return { replicas: isTolerated(ratio, tolerance) ? currentReplicas : Math.ceil(ratio * readyPods(pods)), current: { value: millisText(millis) } }
}

/** A selector as the reference prints it in the name of a metric. */
function goSelector(selector: LabelSelector | undefined): string {
  if (selector === undefined) return 'nil'
  const labels = Object.entries(selector.matchLabels ?? {}).sort().map(([key, value]) => `${key}: ${value},`).join('')
  const expressions = (selector.matchExpressions ?? []).map(({ key, operator, values = [] }) => `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`).join('')
  return `&LabelSelector{MatchLabels:map[string]string{${labels}},MatchExpressions:[]LabelSelectorRequirement{${expressions}},}`
}

/** What a metric of another server proposes. `values` is a text when they could not be had. */
export function outsideMetric(world: MetricWorld, spec: MetricSpec, values: readonly OutsideValue[] | string): MetricResult {
  const { pods, object, external } = spec
  const source = pods ?? object ?? external
  const refuse = (message: string): MetricResult => ({ ok: false, reason: `FailedGet${spec.type}Metric`, message, outer: `failed to get ${spec.type.toLowerCase()} metric value: ${message}` })
  if (source === undefined) return refuse('the metric names no source')
  const { metric, target } = source
  if (typeof values === 'string') return refuse(`unable to get metric ${metric.name}: ${values}`)
  if (values.length === 0) return refuse(`unable to get metric ${metric.name}: no metrics returned from ${external === undefined ? 'custom' : 'external'} metrics API`)
  if (pods !== undefined) return forPods(world, spec, pods, values, refuse)
  const counted = external === undefined ? values.slice(0, 1) : values
  const whole = forWhole(world, target, counted.reduce((sum, { value }) => sum + millisOf(value), 0))
  if (typeof whole === 'string') return refuse(whole)
  const { replicas, current } = whole
  if (object !== undefined) return { ok: true, replicas, name: `${object.describedObject.kind} metric ${metric.name}`, status: { type: spec.type, object: { metric, current, describedObject: object.describedObject } } }
  return { ok: true, replicas, name: `external metric ${metric.name}(${goSelector(metric.selector)})`, status: { type: spec.type, external: { metric, current } } }
}

function forPods(world: MetricWorld, { type }: MetricSpec, { metric, target }: NonNullable<MetricSpec['pods']>, values: readonly OutsideValue[], refuse: (message: string) => MetricResult): MetricResult {
  if (target.averageValue === undefined) return refuse('no average value target was set')
  const uses = new Map(values.map(({ describedObject, value }) => [describedObject?.name ?? '', { millis: millisOf(value), atMs: world.nowMs, windowMs: 0 }]))
  const proposal = proposeReplicas({ ...world, resource: metric.name, container: '', target: { kind: 'average', millis: millisOf(target.averageValue) }, uses })
  if (!proposal.ok) return refuse(proposal.message)
  const status: MetricStatus = { type, pods: { metric, current: { averageValue: millisText(proposal.averageMillis) } } }
  return { ok: true, replicas: proposal.replicas, name: `pods metric ${metric.name}`, status }
}
