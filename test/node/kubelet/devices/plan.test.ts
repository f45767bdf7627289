// Which devices containers get: Kubernetes documentation, Device Plugins, and Init containers, Resource sharing.
import { deepEqual } from 'node:assert/strict'
import { chooseDevices, reusableDevices, wishesOf } from '../../../../node/kubelet/devices/plan.ts'
import type { Holding } from '../../../../node/kubelet/devices/record.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const wanting = (name: string, count: number) =>
  named(name, { resources: { limits: { 'a.b/gpu': String(count), cpu: '1', 'a.b/other': '1' } } })

describe('kubelet / devices / plan', () => {
  it('knows what containers want, in the order of their start', () => {
    const pod = makePod({ initContainers: [wanting('first', 1)], containers: [wanting('main', 2), wanting('none', 0)] })
    deepEqual(
      wishesOf(pod, (name) => name === 'a.b/gpu'),
      [
        { container: 'first', resource: 'a.b/gpu', count: 1 },
        { container: 'main', resource: 'a.b/gpu', count: 2 },
      ],
    )
  })

  it('takes the own ones first, then what the plugin prefers, then any', () => {
    const cases: readonly (readonly [
      count: number,
      reusable: string,
      preferred: string,
      free: string,
      chosen: string | undefined,
    ])[] = [
      [2, '', '', 'a b c', 'a b'],
      [2, '', 'c b', 'a b c', 'c b'],
      [2, 'x', 'c', 'a b c', 'x c'],
      [1, 'x y', 'c', 'a b c', 'x'],
      // Somebody else has taken what it preferred.
      [2, '', 'c d', 'a b c', 'c a'],
      [3, 'x', '', 'a', undefined],
      [2, 'x', 'x', 'a', 'x a'],
    ]
    const list = (text: string): readonly string[] => text.split(' ').filter((each) => each !== '')
    for (const [count, reusable, preferred, free, chosen] of cases)
      deepEqual(chooseDevices(count, list(reusable), list(preferred), list(free))?.join(' '), chosen)
  })

  it('lends on what init containers had until a container keeps it', () => {
    const pod = makePod({
      initContainers: [wanting('one', 2), { ...wanting('side', 1), restartPolicy: 'Always' }, wanting('two', 2)],
      containers: [wanting('main', 1), wanting('last', 1)],
    })
    const holding = (container: string, ids: string): Holding => ({
      podUid: 'u',
      container,
      resource: 'a.b/gpu',
      devices: ids.split(' ').map((id) => ({ id, nodes: [] })),
      fittings: undefined,
    })
    const held = [holding('one', 'a b'), holding('side', 'a'), holding('two', 'b c'), holding('main', 'c')]
    const reusable = (container: string): string =>
      reusableDevices(pod, { container, resource: 'a.b/gpu', count: 1 }, held).join(' ')
    deepEqual(['one', 'side', 'two', 'main', 'last'].map(reusable), ['', 'a b', 'b', 'b c', 'b'])
  })
})
