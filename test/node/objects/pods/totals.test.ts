// What a whole Pod holds: with resources of its own, and in the middle of a resize.
import { deepEqual, equal } from 'node:assert/strict'
import type { Container, PodSpec, PodStatus, ResourceRequirements } from '../../../../node/objects/generated/core-v1.ts'
import { qualityOfService } from '../../../../node/objects/pods/quality.ts'
import { podRequests, podScoringRequests, specLimits, specRequests } from '../../../../node/objects/pods/requests.ts'
import { listOf, podTotals } from '../../../../node/objects/pods/totals.ts'

const container = (name: string, resources: ResourceRequirements = {}): Container => ({ name, resources })
const cpu = (amount: string): ResourceRequirements => ({ requests: { cpu: amount } })

function granted(running: string, allocated: string, pending?: string): PodStatus {
  const report = {
    name: 'a',
    image: '',
    imageID: '',
    ready: true,
    restartCount: 0,
    resources: cpu(running),
    allocatedResources: { cpu: allocated },
  }
  return {
    containerStatuses: [report],
    conditions: pending === undefined ? [] : [{ type: 'PodResizePending', status: 'True', reason: pending }],
  }
}

describe('objects / pods / totals', () => {
  it('takes what the Pod states in place of the sum, resource by resource, and adds the overhead', () => {
    const containers = [
      container('a', { requests: { cpu: '100m', memory: '64Mi' } }),
      container('b', { requests: { memory: '64Mi' } }),
    ]
    const spec: PodSpec = {
      containers,
      resources: { requests: { cpu: '1' }, limits: { cpu: '2' } },
      overhead: { cpu: '50m', memory: '1Mi' },
    }
    deepEqual(listOf(podTotals({ spec }, 'requests')), { cpu: '1050m', memory: '129Mi' })
    deepEqual([...specLimits(spec)], [['cpu', 2050]])
    equal(podScoringRequests({ metadata: {}, spec }).get('cpu'), 1050)
  })

  it('holds the larger size until a resize is through, but not one that can never be had', () => {
    const held = (wanted: string, status: PodStatus): number | undefined =>
      podRequests({ metadata: {}, spec: { containers: [container('a', cpu(wanted))] }, status }).get('cpu')
    equal(held('2', granted('1', '1', 'Deferred')), 2000)
    equal(held('500m', granted('1', '500m')), 1000)
    equal(held('500m', granted('500m', '3')), 3000)
    equal(held('64', granted('1', '1', 'Infeasible')), 1000)
    equal(specRequests({ containers: [container('a', cpu('500m'))] }).get('cpu'), 500)
  })

  it('has the quality of the whole Pod where that has resources', () => {
    const exact = { requests: { cpu: '1', memory: '1Gi' }, limits: { cpu: '1000m', memory: '1Gi' } }
    equal(qualityOfService({ containers: [container('a', cpu('0'))] }), 'BestEffort')
    equal(qualityOfService({ containers: [container('a', exact), container('b')] }), 'Burstable')
    equal(qualityOfService({ containers: [container('a')], resources: exact }), 'Guaranteed')
    equal(qualityOfService({ containers: [container('a', exact)], resources: cpu('2') }), 'Burstable')
    equal(qualityOfService({ containers: [container('a', exact)], resources: {} }), 'Guaranteed')
  })
})
