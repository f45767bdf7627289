// What the kinds that make Pods refuse in their templates, their claims, their targets and their counts.
import { deepEqual } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { deployments } from '../../../../node/resources/workloads/deployment.ts'
import { horizontalPodAutoscalers } from '../../../../node/resources/workloads/horizontal-pod-autoscaler.ts'
import { statefulSets } from '../../../../node/resources/workloads/stateful-set.ts'
import { judged } from '../../../support/api/judged.ts'

const metadata = { name: 'a', namespace: 'n' }
const containers = [{ name: 'a', image: 'busybox' }]
const workload = (spec: JsonObject = {}, podSpec: JsonObject = {}): JsonObject => ({
  metadata,
  spec: {
    selector: { matchLabels: { app: 'a' } },
    template: { metadata: { labels: { app: 'a' } }, spec: { containers, ...podSpec } },
    ...spec,
  },
})
const autoscaler = (apiVersion: string, spec: JsonObject = {}): readonly string[] =>
  judged(horizontalPodAutoscalers, {
    metadata,
    spec: { scaleTargetRef: { apiVersion, kind: 'Deployment', name: 'a' }, maxReplicas: 3, ...spec },
  }).fields

describe('resources / workloads', () => {
  it('wants a size and access modes of the claims of a StatefulSet', () => {
    const { fields } = judged(
      statefulSets,
      workload({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }] }),
    )
    deepEqual(fields, [
      'spec.volumeClaimTemplates[0].spec.accessModes',
      'spec.volumeClaimTemplates[0].spec.resources[storage]',
    ])
  })

  it('refuses ephemeral containers in a template', () => {
    const { fields } = judged(deployments, workload({}, { ephemeralContainers: [{ name: 'b', image: 'busybox' }] }))
    deepEqual(fields, ['spec.template.spec.ephemeralContainers'])
  })

  it('counts terminating Pods from zero', () => {
    const stored = { ...judged(deployments, workload()).object, metadata: { ...metadata, resourceVersion: '1' } }
    const counted = (terminatingReplicas: number): readonly string[] =>
      judged(deployments, { ...stored, status: { terminatingReplicas } }, stored, 'status').fields
    deepEqual([counted(2), counted(-1)], [[], ['status.terminatingReplicas']])
  })

  it('wants the group of what an autoscaler scales', () => {
    deepEqual([autoscaler('apps/v1'), autoscaler('v1')], [[], ['spec.scaleTargetRef.apiVersion']])
  })

  it('takes a tolerance that is not negative', () => {
    const tolerating = (tolerance: string): readonly string[] =>
      autoscaler('apps/v1', { behavior: { scaleUp: { tolerance } } })
    deepEqual([tolerating('50m'), tolerating('-1')], [[], ['spec.behavior.scaleUp.tolerance']])
  })
})
