// Single decisions of a move or a recovery: what ends an attempt, and what must hold before a claim gets its new
// volume.
import { deepEqual, match, ok } from 'node:assert/strict'
import { planReplacing } from '../../../../node/copies/replacing/plan.ts'
import type { ReplacingView, Sibling } from '../../../../node/copies/replacing/types.ts'
import type { PersistentVolume, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { fillingFrom, sourcesOf } from '../../../../node/copies/model/copies.ts'
import type { CopyFailure } from '../../../../node/copies/model/record.ts'
import { requesting, requestsOf } from '../../../../node/copies/model/requests.ts'
import { copiesLevel } from '../../../../protocol/base/levels.ts'
import { moveFinalizer, moving, replacedBy } from '../../../../node/objects/volumes/replacement.ts'
import { setAside } from '../../../../node/objects/volumes/set-aside.ts'
import { progressOf } from '../../../../node/copies/model/replacing/progress.ts'
import { asking, notAsking } from '../../../../node/copies/model/replacing/request.ts'
import {
  annotated,
  claimWith,
  copyOf,
  deleted,
  filledFrom,
  idleClaim,
  newName,
  nodesWithout,
  successorWith,
  viewOf,
  volumeWith,
} from './views.ts'
import { copiedVolume } from '../../../support/copies/fixtures.ts'
import { makeNode, makeUser, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

type Cases = { readonly [when: string]: readonly [Partial<ReplacingView>, RegExp] }

/** The next step in a few words. */
function next(fields: Partial<ReplacingView>): string {
  const { step, needsStandstill } = planReplacing(viewOf(fields)) ?? {}
  const standstill = needsStandstill === true ? ' at a standstill' : ''
  const sources = (volume: PersistentVolume): string =>
    sourcesOf(volume)
      .map(({ holder, round }) => holder + round)
      .join()
  if (step?.kind === 'create') return `create from [${sources(step.volume)}]`
  if (step?.kind === 'claim') {
    const { state, message } = progressOf(annotated(idleClaim, step.annotations)) ?? {}
    return `${step.volumeName === undefined ? state : `switch to ${step.volumeName}${standstill}`}: ${message}`
  }
  if (step?.kind !== 'volume') return step?.kind ?? 'nothing'
  const written = annotated(makeVolume('written'), step.annotations)
  const [request] = requestsOf(written)
  if (request !== undefined)
    return `ask for ${request.isLast === true ? 'last' : 'first'}${request.isStill === true ? ' still' : ''} copy${standstill}`
  if (replacedBy in step.annotations)
    return step.annotations[moving] === null ? 'close to set aside' : 'close to delete'
  return `fill from [${sources(written)}]`
}

function decides(cases: Cases): void {
  for (const [when, [fields, expected]] of Object.entries(cases)) it(when, () => match(next(fields), expected))
}

const pod: Pod = { ...makeUser('data', 'a'), status: { phase: 'Running' } }
const podWith = (metadata: Pod['metadata']): Pod => ({ ...pod, metadata: { ...pod.metadata, ...metadata } })
const closed = (volume: PersistentVolume): PersistentVolume => annotated(volume, { [replacedBy]: newName })
const recovery = claimWith({ source: 'newest' })
const afterLoss = claimWith({ source: 'newest', because: 'peer-loss' })
const drain = { claim: claimWith({ because: 'drain' }), nodes: [makeNode('a', { unschedulable: true }), makeNode('b')] }
const aside = copiedVolume({ name: 'aside', home: 'c', annotations: { [setAside]: '2026-01-01T00:00:00Z' } })

describe('copies / replacing / plan', () => {
  describe('obstacles', () => {
    const unfilled = copiedVolume({ annotations: fillingFrom([copyOf(1)]) })
    const managedFields = [{ fieldsV1: { 'f:spec': { 'f:nodeName': {} } } }]
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 's', controller: true }]
    const pinned = podWith({ managedFields, ownerReferences })
    const whyNotMovable = (): string => 'it may still write'
    decides({
      'a move ends if its peer is gone': [{ nodes: nodesWithout('a') }, /^failed: .*stays on a: that node is gone/],
      'a recovery does not need that peer': [{ claim: recovery, nodes: nodesWithout('a'), whyNotMovable }, /^create/],
      'a volume that is being filled is not moved': [{ volume: unfilled }, /^failed: .*still being filled/],
      'such a volume can be recovered': [{ claim: recovery, volume: unfilled }, /^create/],
      'an attempt ends if its new volume is deleted': [
        { meant: [deleted(filledFrom(copyOf(1)))] },
        /^failed: .*new volume was deleted/,
      ],
      'all peers must know of copies': [{ featureLevel: copiesLevel - 1 }, /^failed: .*shoal upgrade/],
      "another provisioner's volume stays": [
        { volume: makeVolume('v', { nodeAffinity: onNode('a') }) },
        /^failed: .*has not made it/,
      ],
      'a failover ends if the peer returns': [{ claim: afterLoss }, /^failed: .*a is back/],
      'a failover ends if the peer may still write': [
        { claim: afterLoss, nodes: nodesWithout('a'), whyNotMovable },
        /^failed: .*may still write/,
      ],
      'a move ends with its drain': [{ claim: drain.claim }, /^failed: .*drain has ended/],
      'a template that names a node prevents a move': [{ users: [pinned] }, /^failed: .*names a node/],
      'other Pods do not': [
        {
          users: [podWith({ managedFields }), podWith({ ownerReferences }), { ...pinned, status: { phase: 'Failed' } }],
        },
        /^create/,
      ],
      'it waits for the scheduler': [{ claim: claimWith({}, { place: '' }) }, /^nothing/],
      'it ends if the scheduler finds no peer': [
        { claim: claimWith({}, { noPlace: 'all are full' }) },
        /^failed: .*all are full/,
      ],
      'it ends if the target is unreachable': [
        { nodes: nodesWithout('b') },
        /^failed: .*b, which was to get it, is gone/,
      ],
      'it ends if the target was removed': [{ nodes: [makeNode('a')] }, /^failed: .*b, which was to get it, is gone/],
      'it ends if the request is withdrawn': [{ claim: annotated(claimWith(), notAsking) }, /^failed: .*withdrawn/],
    })
  })

  describe('a new request', () => {
    const askingFor = (source: string) => annotated(idleClaim, asking({ volume: 'v', source }))
    decides({
      'is needed for anything to happen': [{ claim: idleClaim }, /^nothing/],
      'begins a recovery': [{ claim: askingFor('newest') }, /^running/],
      'begins a move': [{ claim: askingFor('current') }, /^running/],
      'waits until an earlier attempt is cleaned up': [
        { claim: askingFor('current'), volume: closed(volumeWith()) },
        /^nothing/,
      ],
      'fails without a whole copy': [
        { claim: askingFor('newest'), volume: volumeWith({ ...copyOf(1), damage: 'bad' }) },
        /^failed: .*no copy that is whole/,
      ],
      'does not take the newest copy of another volume': [
        { claim: askingFor('newest'), volume: volumeWith(), meant: [annotated(aside, fillingFrom([copyOf(1)]))] },
        /^failed/,
      ],
      'fails for a volume that is being deleted': [{ claim: askingFor('aside'), meant: [deleted(aside)] }, /^failed/],
      'fails for a volume that is not set aside': [
        { claim: askingFor('aside'), meant: [annotated(aside, { [setAside]: null })] },
        /^failed/,
      ],
      "fails for an earlier claim's volume": [
        { claim: askingFor('aside'), meant: [{ ...aside, spec: { ...aside.spec, claimRef: { uid: 'c0' } } }] },
        /^failed/,
      ],
    })

    it('tells the scheduler where the chosen data is', () => {
      function places(source: string): unknown {
        const volume = volumeWith(copyOf(1, 'c'), copyOf(2))
        const step = planReplacing(viewOf({ claim: askingFor(source), volume, meant: [aside] }))?.step
        ok(step?.kind === 'claim')
        const { only, preferred } = progressOf(annotated(idleClaim, step.annotations)) ?? {}
        return [only, preferred]
      }
      deepEqual(places(copyOf(1).id), ['', ['a', 'c']])
      deepEqual(places('aside'), ['c', ['a', 'b', 'c']])
    })
  })

  describe('a move', () => {
    const request = (id: string) => requesting({ by: 'move', id, to: 'b', isLast: id.includes('last') })
    const answered = (id: string, holder = 'b'): PersistentVolume =>
      annotated(volumeWith({ ...copyOf(2, holder), tags: [`move/${id}`] }), request(id))
    function failed(id: string, failure: Partial<CopyFailure>): PersistentVolume {
      const failures = [
        { holder: 'b', reason: 'no', kind: 'volume' as const, tries: 3, tags: [`move/${id}`], ...failure },
      ]
      return copiedVolume({ record: { failures }, annotations: request(id) })
    }
    const meant = [filledFrom(copyOf(2))]
    const first: Sibling = { claim: claimWith(), volume: answered('1-first-7'), meant }
    const stopped = { ...first, volume: closed(first.volume) }
    const last = { ...first, volume: closed(answered('1-last-8')) }
    const noInstant = failed('1-first-7', { lacksInstant: true })
    const unfilled = [successorWith([copyOf(2)])]
    const withOlder = annotated(last.volume, {
      ...fillingFrom([copyOf(1, 'c')]),
      'shoal.dev/copied-at': '2026-01-01T00:00:00Z',
    })
    const held = podWith({ finalizers: [moveFinalizer] })
    decides({
      'ignores the copy of an earlier attempt': [
        { volume: closed(answered('0-last-3')), meant },
        /^ask for first copy$/,
      ],
      "ignores a backup's request": [
        { ...last, volume: annotated(last.volume, requesting({ by: 'backup', id: '9' })) },
        /^switch/,
      ],
      'waits for a copy on the target': [
        { volume: answered('1-first-7', 'c'), meant },
        /^running: first pass: a sends/,
      ],
      'retries a failed copy': [{ volume: failed('1-first-7', { tries: 2, lacksInstant: true }), meant }, /^running/],
      'gives up after three failures': [{ volume: failed('1-first-7', {}), meant }, /^failed: .*gets no copy/],
      'skips a first pass that running Pods prevent': [
        { volume: closed(noInstant), meant },
        /^ask for last still copy at a standstill/,
      ],
      'never skips the last pass': [{ volume: closed(failed('1-last-8', { lacksInstant: true })), meant }, /^failed/],
      'closes the volume after the first pass': [{ ...first, users: [pod] }, /^close to delete/],
      'then ends the Pods': [{ ...stopped, users: [pod] }, /^end/],
      'waits until they have stopped': [{ ...stopped, users: [deleted(pod)] }, /^running: waiting for web to stop/],
      'does not wait for Pods that cannot run': [
        { ...stopped, users: [makeUser('data'), deleted(podWith({ deletionGracePeriodSeconds: 0 }))] },
        /^ask for last copy at a standstill/,
      ],
      'holds the Pods of a drain': [{ ...first, ...drain, users: [pod] }, /^hold/],
      'leaves their eviction to the drain': [{ ...stopped, ...drain, users: [held] }, /to be evicted/],
      'ends those that do not run yet': [
        { ...stopped, ...drain, users: [{ ...held, status: { phase: 'Pending' } }] },
        /^end/,
      ],
      'takes no copy of an open volume for the last': [{ volume: answered('1-last-8'), meant }, /^close/],
      'does not switch with the data of the first pass': [
        { ...last, meant: [filledFrom(copyOf(1))] },
        /^fill from \[b2]/,
      ],
      'waits until the last copy is unpacked': [{ ...last, meant: unfilled }, /^running: last pass: b begins/],
      'fails if it cannot be unpacked': [
        { ...last, meant: [successorWith([copyOf(2)], { state: 'failed', message: 'no' })] },
        /^failed/,
      ],
      'fails if an older copy was unpacked instead': [
        { ...last, meant: [successorWith([copyOf(2), copyOf(1)], { state: 'filled', copy: copyOf(1) })] },
        /^failed: .*its last copy/,
      ],
      'hands older copies on': [{ ...last, volume: withOlder }, /^fill from \[b2,c1]/],
      'hands on a copy from before a rollback, also one at the new place': [
        { ...last, volume: annotated(withOlder, fillingFrom([{ ...copyOf(1), setBackAt: '2026-01-01T00:00:00Z' }])) },
        /^fill from \[b2,b1]/,
      ],
      'does so once': [
        {
          volume: withOlder,
          meant: [successorWith([copyOf(2), copyOf(1, 'c')], { state: 'filled', copy: copyOf(2) })],
        },
        /^switch/,
      ],
      'fails if another claim of the Pod stays': [
        { ...first, siblings: [{ ...first, claim: idleClaim }] },
        /^failed: .*does not move/,
      ],
      'stops no Pod before the other claim has a new volume': [
        { ...first, siblings: [{ ...first, meant: [] }] },
        /of the same Pod/,
      ],
      'stops no Pod during the first pass of the other claim': [
        { ...first, siblings: [{ ...first, meant: unfilled }] },
        /of the same Pod/,
      ],
      'stops no Pod before the other claim has asked for a copy': [
        { ...first, siblings: [{ ...first, volume: volumeWith(), meant: unfilled }] },
        /of the same Pod/,
      ],
      'goes on when the others are as far': [
        { ...first, siblings: [first, { ...last, meant: unfilled }, { ...first, volume: noInstant, meant: unfilled }] },
        /^close/,
      ],
      'does not switch before the last pass of the other claim': [{ ...last, siblings: [first] }, /of the same Pod/],
      'nor if the other has lost its new volume': [{ ...last, siblings: [{ ...last, meant: [] }] }, /of the same Pod/],
      'nor during its last pass': [{ ...last, siblings: [{ ...last, meant: unfilled }] }, /of the same Pod/],
      'nor while the other holds its first copy': [
        { ...last, siblings: [{ ...last, meant: [filledFrom(copyOf(1))] }] },
        /of the same Pod/,
      ],
      'nor before the other has its last copy': [
        { ...last, siblings: [{ ...last, volume: closed(annotated(volumeWith(), request('1-last-8'))) }] },
        /of the same Pod/,
      ],
      'switches when the others are ready or have moved': [
        { ...last, siblings: [last, { claim: idleClaim, volume: copiedVolume({ home: 'b' }), meant: [] }] },
        /^switch to pvc-c1-1/,
      ],
    })
  })

  describe('a recovery', () => {
    const volume = volumeWith(copyOf(1), copyOf(2, 'c'), copyOf(2))
    const filled = { claim: recovery, volume: closed(volume), meant: [filledFrom(copyOf(2))] }
    decides({
      'uses only the instant that a person chose': [{ claim: recovery, volume }, /^create from \[b2,c2]/],
      'may use older ones in a failover': [
        { claim: afterLoss, volume, nodes: nodesWithout('a') },
        /^create from \[b2,c2,b1]/,
      ],
      'fails if the copy has gone meanwhile': [{ claim: recovery, volume: volumeWith() }, /^failed/],
      'says that it waits only once': [
        {
          claim: claimWith({ source: 'newest' }, { message: 'waiting for b to read the copy' }),
          meant: [successorWith([copyOf(2)])],
        },
        /^nothing/,
      ],
      'waits for the kubelet': [{ ...filled, meant: [successorWith([copyOf(2)])] }, /^running/],
      'waits while the copy is unpacked': [
        { ...filled, meant: [successorWith([copyOf(2)], { state: 'working', message: '5 %' })] },
        /^running: b 5 %/,
      ],
      'fails if it cannot be read': [
        { ...filled, meant: [successorWith([copyOf(2)], { state: 'failed', message: 'no' })] },
        /^failed/,
      ],
      'never has the old volume deleted': [{ ...filled, volume }, /^close to set aside/],
      'switches only at a standstill': [filled, /^switch to pvc-c1-1 at a standstill: .*written since\. The volume/],
      'says if it had to use an older copy': [
        { ...filled, meant: [successorWith([copyOf(2), copyOf(1)], { state: 'filled', copy: copyOf(1) })] },
        /Newer copies could not be read/,
      ],
      'returns to a volume that was set aside': [
        { claim: claimWith({ source: 'aside' }), volume: annotated(volume, { [replacedBy]: 'aside' }), meant: [aside] },
        /^switch to aside/,
      ],
    })
  })

  it('makes the new volume on the peer that the scheduler has chosen', () => {
    const step = planReplacing(viewOf())?.step
    deepEqual(step?.kind === 'create' && step.volume.spec?.nodeAffinity, onNode('b'))
  })
})
