// Which resizes a node grants, and in which order; what follows for the containers.
import { deepEqual, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { loweredLimits, planActuation, planAllocations, type Tenant } from '../../../../node/kubelet/resize/plan.ts'
import { enforcedSize } from '../../../../node/kubelet/resize/size.ts'
import type { Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { podRequests } from '../../../../node/objects/pods/requests.ts'
import { makeContainer, makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

interface Wish {
  readonly priority?: number
  readonly isGuaranteed?: boolean
  readonly since?: string
}

function tenant(
  from: readonly [number, number],
  to: readonly [number, number],
  { priority, isGuaranteed, since }: Wish = {},
): Tenant {
  const pod = ([cpu, memory]: readonly [number, number]): Pod => {
    const requests = { cpu: `${cpu}m`, memory: String(memory) }
    const conditions =
      since === undefined ? [] : [{ type: 'PodResizePending', status: 'True', lastTransitionTime: since }]
    return makePod(
      {
        priority,
        containers: [named('main', { resources: { requests, limits: isGuaranteed === true ? requests : {} } })],
      },
      {},
      { conditions },
    )
  }
  return { allocated: pod(from), desired: pod(to) }
}

const allocatable = new Map([
  ['cpu', 10],
  ['memory', 10],
])
function verdicts(...tenants: readonly Tenant[]): readonly string[] {
  const planned = planAllocations(tenants, tenants, allocatable)
  return tenants.map((each) => planned.get(each)?.reason ?? 'granted')
}

describe('kubelet / resize / plan', () => {
  const grows = (wish?: Wish): Tenant => tenant([3, 1], [6, 1], wish)
  const [early, late] = ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z']

  it('goes by priority, then by class, then by how long they have waited', () => {
    deepEqual(verdicts(grows({ isGuaranteed: true, since: early }), grows({ priority: 1 })), ['Deferred', 'granted'])
    deepEqual(verdicts(grows({ since: early }), grows({ isGuaranteed: true })), ['Deferred', 'granted'])
    deepEqual(verdicts(grows(), grows({ since: late }), tenant([1, 1], [1, 1])), ['Deferred', 'granted', 'granted'])
    deepEqual(verdicts(grows({ since: late }), grows({ since: early })), ['Deferred', 'granted'])
  })
  it('lets no Pod that waits hold up a smaller wish', () =>
    deepEqual(verdicts(tenant([3, 1], [11, 1], { priority: 1 }), grows()), ['Infeasible', 'granted']))
  it('always lets a Pod shrink, also on a node that is overcommitted', () =>
    deepEqual(verdicts(tenant([20, 1], [15, 1]), grows()), ['granted', 'Deferred']))
  it('uses room that a later Pod gives back', () =>
    deepEqual(verdicts(grows({ priority: 1 }), tenant([7, 1], [4, 2])), ['granted', 'granted']))

  it('never grants more than the node has', async () => {
    const amounts = (max: number): fc.Arbitrary<[number, number]> => fc.tuple(fc.nat({ max }), fc.nat({ max }))
    await fc.assert(
      fc.property(fc.array(fc.tuple(amounts(2), amounts(12), fc.nat({ max: 2 })), { maxLength: 5 }), (wishes) => {
        const tenants = wishes.map(([from, to, priority]) => tenant(from, to, { priority }))
        const planned = planAllocations(tenants, tenants, allocatable)
        const after = tenants.map((each) =>
          podRequests(planned.get(each) === undefined ? each.desired : each.allocated),
        )
        for (const [name, most] of allocatable) ok(after.reduce((sum, each) => sum + (each.get(name) ?? 0), 0) <= most)
      }),
      { seed: 43 },
    )
  })

  it('passes a new limit of the Pod on to containers that have none, by their policies', () => {
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
    const containers = [
      named('a'),
      named('b', { resizePolicy }),
      named('c', { resizePolicy, resources: { limits: { memory: '1' } } }),
    ]
    const spec = (memory: string): Partial<PodSpec> => ({ containers, resources: { limits: { memory } } })
    const [before, pod] = [enforcedSize(makePod(spec('9'))), makePod(spec('5'))]
    const plan = planActuation(
      pod,
      before,
      containers.map(({ name }) => makeContainer({ id: name, name })),
    )
    deepEqual(
      [
        plan.toUpdate.map(({ id, resources }) => `${id} ${resources.limits?.['memory']}`),
        plan.toRestart.map(({ id }) => id),
      ],
      [['a 5', 'c 1'], ['b']],
    )
    deepEqual(
      loweredLimits(pod, before, plan).map(({ of, ids }) => [of, ids]),
      [
        ['container "a"', ['a']],
        ['pod', ['a', 'c']],
      ],
    )
  })
})
