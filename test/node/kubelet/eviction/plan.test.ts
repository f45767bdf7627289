// Who goes while a machine is short, and who is refused: Kubernetes documentation, Node-pressure Eviction.
import { deepEqual, equal } from 'node:assert/strict'
import { firstToGo, pressureMessage, pressureRefusal, type Use } from '../../../../node/kubelet/eviction/plan.ts'
import type { PressureType, Reading } from '../../../../node/kubelet/eviction/signals.ts'
import type { Signal } from '../../../../node/kubelet/view.ts'
import type { Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { oneOffLabel } from '../../../../node/objects/pods/projects.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const mebi = 1024 ** 2
const short = (signal: Signal, threshold = 100 * mebi): Reading => ({ signal, threshold, capacity: 10 * threshold, available: threshold / 2 })
const requesting = (requests: { readonly [name: string]: string }): Partial<PodSpec> => ({ containers: [named('main', { resources: { requests } })] })
const use = (uid: string, used: number, spec: Partial<PodSpec> = {}): Use => ({ pod: makePod(spec, { uid }), used })

function order(uses: readonly Use[], reading: Reading): readonly (string | undefined)[] {
  const first = firstToGo(uses, reading)
  return first === undefined ? [] : [first.pod.metadata.uid, ...order(uses.filter((each) => each !== first), reading)]
}

describe('kubelet / eviction / plan', () => {
  for (const [signal, resource] of [['memory.available', 'memory'], ['nodefs.available', 'ephemeral-storage']] as const) {
    it(`${resource}: who is beyond its request, then the least important, then who is furthest beyond`, () => {
      const uses = [
        use('within, important', 90 * mebi, { ...requesting({ [resource]: '100Mi' }), priority: 5 }),
        use('within', 900 * mebi, { ...requesting({ [resource]: '1Gi' }), priority: -5 }),
        use('beyond, important', 900 * mebi, { priority: 5 }),
        use('a little beyond', 500 * mebi, requesting({ [resource]: '490Mi' })),
        use('far beyond', 50 * mebi),
        use('critical', 900 * mebi, { priority: 2_000_000_000 }),
        use('too small to help', mebi, { priority: -9 }),
      ]
      deepEqual(order(uses, short(signal)), ['far beyond', 'a little beyond', 'beyond, important', 'within', 'within, important'])
    })
  }
  for (const signal of ['pid.available', 'nodefs.inodesFree'] as const) {
    it(`${signal}: the least important, then who has most`, () => {
      const uses = [use('important', 9_000, { priority: 1 }), use('some', 2_000), use('many', 3_000, requesting({ memory: '1Gi' })), use('few', 3)]
      deepEqual(order(uses, short(signal, 5_000)), ['many', 'some', 'important'])
    })
  }
  it('says why in the words of Kubernetes', () => {
    const containers = [named('main', { resources: { requests: { memory: '64Mi' } } }), named('modest', { resources: { requests: { memory: '1Gi' } } })]
    const leak = { ...use('a', 0, { containers }), containers: new Map([['main', 300 * mebi + 1024], ['modest', mebi]]) }
    equal(pressureMessage(leak, short('allocatableMemory.available')), 'The node was low on resource: memory. Threshold quantity: 100Mi, available: 50Mi. '
      + 'Container main was using 307201Ki, request is 64Mi, has larger consumption of memory. ')
    equal(pressureMessage(use('a', 900), short('pid.available', 2_000)), 'The node was low on resource: pids. Threshold quantity: 2k, available: 1k. ')
  })
  it('short of memory a Node refuses Pods without requests, and short of anything else all but critical ones', () => {
    const pods = [{}, { tolerations: [{ key: 'node.kubernetes.io/memory-pressure', operator: 'Exists' }] }, requesting({ cpu: '1' }), { priority: 2_000_000_000 }].map((spec) => makePod(spec))
    const refusals = (...types: readonly PressureType[]) => pods.map((pod) => pressureRefusal(pod, new Map(types.map((type) => [type, { cause: '', seenMs: 0 }]))))
    const refused = (...types: readonly PressureType[]): readonly boolean[] => refusals(...types).map((each) => each !== undefined)
    deepEqual([refused(), refused('MemoryPressure'), refused('PIDPressure')], [[false, false, false, false], [true, false, false, false], [true, true, true, false]])
    deepEqual(refusals('MemoryPressure', 'DiskPressure')[2], { reason: 'Evicted', message: 'The node had condition: [MemoryPressure DiskPressure]. ' })
  })
  it('short of disk space alone a Node takes a Pod of `shoal run` that tolerates that, and no other', () => {
    const tolerating = makePod({ tolerations: [{ key: 'node.kubernetes.io/disk-pressure', operator: 'Exists' }] })
    const oneOff = (pod: Pod): Pod => ({ ...pod, metadata: { ...pod.metadata, labels: { [oneOffLabel]: 'db' } } })
    const isTaken = (pod: Pod, ...types: readonly PressureType[]): boolean =>
      pressureRefusal(pod, new Map(types.map((type) => [type, { cause: '', seenMs: 0 }]))) === undefined
    const pods = [oneOff(tolerating), oneOff(makePod()), tolerating]
    deepEqual(pods.map((pod) => isTaken(pod, 'DiskPressure')), [true, false, false])
    equal(isTaken(oneOff(tolerating), 'PIDPressure'), false)
    equal(isTaken(oneOff(tolerating), 'DiskPressure', 'PIDPressure'), false)
  })
})
