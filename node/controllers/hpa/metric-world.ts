// What the metrics of an autoscaler are judged by, and what each of them proposes. Types only.
import type { MetricSpec, MetricStatus } from '../../objects/generated/autoscaling-v2.ts'
import type { MetricInput } from './replicas.ts'

/** The part of MetricValue and ExternalMetricValue that is used. */
export interface OutsideValue {
  readonly describedObject?: { readonly name?: string }
  readonly value: string
}

/** The part of metrics.k8s.io PodMetrics that is used. */
export interface PodMetrics {
  readonly metadata: { readonly name: string }
  readonly timestamp: string
  /** A duration as Go prints it: `5s`, `1m0s`. */
  readonly window: string
  readonly containers: readonly { readonly name: string; readonly usage: { readonly [resource: string]: string } }[]
}

export type MetricResult =
  | { readonly ok: true; readonly replicas: number; readonly name: string; readonly status: MetricStatus }
  | { readonly ok: false; readonly reason: string; readonly message: string; readonly outer: string }

/** What all metrics of one autoscaler are judged by. A text stands for measures that could not be had. */
export interface MetricWorld extends Pick<MetricInput, 'tolerance' | 'currentReplicas' | 'pods' | 'nowMs'> {
  readonly metrics: readonly PodMetrics[] | string
  /** What other servers measure, by the metric that wants it. */
  readonly outside: ReadonlyMap<MetricSpec, readonly OutsideValue[] | string>
  readonly namespace: string
}
