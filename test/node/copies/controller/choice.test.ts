// Which peers hold the copies of a volume that lies on a.
import { deepEqual } from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { holderPatienceTries } from '../../../../node/copies/limits.ts'
import { type Choice, type ChoiceView, chooseHolders } from '../../../../node/copies/controller/choice.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import type { CopyFailure } from '../../../../node/copies/model/record.ts'
import { minuteMs, startMs } from '../../../support/copies/fixtures.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'

const labelled = (name: string, labels: { readonly [name: string]: string }): Node => ({
  ...makeNode(name),
  metadata: { name, labels },
})
const inSite = (name: string, site: string): Node => labelled(name, { 'topology.kubernetes.io/zone': site })
const plain = (...names: readonly string[]): readonly Node[] => names.map((name) => makeNode(name))
const failure = (kind: CopyFailure['kind'], minutes: number): CopyFailure => ({
  holder: 'b',
  kind,
  reason: '',
  tries: 5,
  since: timestamp(startMs - minutes * minuteMs),
})

function choice(view: Partial<ChoiceView>): Choice {
  const present = view.present ?? []
  return chooseHolders({
    home: 'a',
    wanted: 1,
    present,
    avoided: [],
    failures: [],
    hasCopy: (node) => present.includes(node),
    sizeBytes: 0,
    nodes: plain('a', 'b', 'c'),
    load: () => 0,
    nowMs: startMs,
    ...view,
  })
}
const chosen = (view: Partial<ChoiceView>): readonly string[] => choice(view).holders

describe('copies / controller / choice', () => {
  it('takes other peers, as many as there are, and the least loaded first', () => {
    deepEqual(chosen({ wanted: 5 }), ['b', 'c'])
    deepEqual(chosen({ nodes: plain('a') }), [])
    deepEqual(chosen({ load: (node) => (node === 'b' ? 1 : 0) }), ['c'])
  })

  it('takes one in another site, even a guest, also if it comes later', () => {
    const rented = labelled('z', { 'topology.kubernetes.io/zone': 'rented', 'shoal.dev/guest': 'true' })
    const nodes = [inSite('a', 'home'), inSite('b', 'home'), inSite('c', 'home'), rented]
    deepEqual(chosen({ nodes }), ['z'])
    deepEqual(chosen({ nodes, wanted: 2, present: ['b', 'c'] }), ['b', 'z'])
    deepEqual(
      chosen({ nodes: [makeNode('a'), labelled('b', { 'shoal.dev/guest': 'true' }), makeNode('c')] }),
      ['c'],
      'otherwise a full peer',
    )
  })

  it('takes none that is gone, drained, short of room, too small, or has just failed', () => {
    const short: Node = {
      ...makeNode('d'),
      status: {
        conditions: [
          { type: 'Ready', status: 'True' },
          { type: 'DiskPressure', status: 'True' },
        ],
      },
    }
    const small: Node = {
      ...makeNode('e'),
      status: { ...makeNode('e').status, capacity: { 'ephemeral-storage': '1Mi' } },
    }
    const nodes = [
      makeNode('a'),
      makeNode('b', { gone: true }),
      makeNode('c', { unschedulable: true }),
      short,
      small,
      ...plain('f', 'g'),
    ]
    deepEqual(chosen({ nodes, wanted: 5, sizeBytes: 2 ** 21, avoided: ['f'] }), ['g'])
  })

  it('keeps a holder through a reboot, a drain, and failures of the volume itself', () => {
    deepEqual(chosen({ present: ['c'] }), ['c'])
    deepEqual(
      chosen({
        present: ['b'],
        nodes: [...plain('a', 'c'), makeNode('b', { gone: true, unschedulable: true })],
        failures: [failure('holder', 29)],
      }),
      ['b'],
    )
    deepEqual(chosen({ present: ['b'], failures: [failure('volume', 600)] }), ['b'])
  })

  it('replaces one that has left, stays dead, is full, or died before its first copy, if there is another', () => {
    deepEqual(chosen({ present: ['x'] }), ['b'])
    deepEqual(chosen({ present: ['b'], failures: [failure('holder', 30)] }), ['c'])
    deepEqual(chosen({ present: ['b'], failures: [failure('full', 0)] }), ['c'])
    deepEqual(
      chosen({ present: ['b'], hasCopy: () => false, nodes: [...plain('a', 'c'), makeNode('b', { gone: true })] }),
      ['c'],
    )
    deepEqual(chosen({ present: ['b'], failures: [failure('holder', 600)], nodes: plain('a', 'b') }), ['b'])
  })

  it('begins only on a node that is ready, reachable and larger than the volume', () => {
    const b = makeNode('b')
    const withDisk = (bytes: string): Node => ({
      ...b,
      status: { ...b.status, capacity: { 'ephemeral-storage': bytes } },
    })
    const unready = { ...b, status: { conditions: [{ type: 'Ready', status: 'False' }] } }
    const unreachable = { ...b, spec: { taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }] } }
    for (const node of [unready, unreachable, withDisk('5')]) deepEqual(chosen({ nodes: [node], sizeBytes: 5 }), [])
    deepEqual(chosen({ nodes: [withDisk('6')], sizeBytes: 5 }), ['b'])
  })

  it('gives up a holder only for its own repeated failures, and only if there is another', () => {
    const full = { ...failure('full', 0), tries: holderPatienceTries }
    const givenUp = (view: Partial<ChoiceView>) => choice({ present: ['b'], failures: [full], ...view }).givenUp
    deepEqual(givenUp({}), ['b'])
    deepEqual(givenUp({ nodes: plain('a', 'b') }), [])
    deepEqual(givenUp({ failures: [{ ...full, tries: holderPatienceTries - 1 }] }), [])
    deepEqual(givenUp({ failures: [{ ...full, holder: 'c' }], hasCopy: () => false }), [])
  })

  it('takes a site for another only if both are known', () => {
    deepEqual(chosen({ nodes: [inSite('c', 'far'), ...plain('a', 'b')] }), ['b'])
    deepEqual(chosen({ nodes: [inSite('c', 'far'), inSite('a', 'home'), makeNode('b')] }), ['c'])
  })

  it('prefers a node that has a copy already', () => {
    deepEqual(chosen({ hasCopy: (node) => node === 'c' }), ['c'])
  })

  it('takes a ready peer that reports other conditions too', () => {
    const conditions = [
      { type: 'Ready', status: 'True' },
      { type: 'DiskPressure', status: 'False' },
    ]
    deepEqual(chosen({ nodes: [makeNode('a'), { ...makeNode('b'), status: { conditions } }] }), ['b'])
  })
})
