// Which data an undo plans to give back to a deleted claim. claim-data.test.ts does it with a real API and folders.
import { deepEqual, equal, match } from 'node:assert/strict'
import { stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { untyped } from '../../../node/objects/patch/shape.ts'
import { keyUnusedAnnotation } from '../../../node/copies/model/expiry.ts'
import { bucketHolder } from '../../../node/copies/model/names.ts'
import type { Repository } from '../../../node/copies/model/record.ts'
import { notKeptAnnotation, undeletedAnnotation } from '../../../node/objects/volumes/deleted.ts'
import { restoringFrom, unnamedPlaceholder } from '../../../node/copies/model/restoring.ts'
import { dataOf } from '../../../node/undo/claim-data.ts'
import { type ObjectStates, planUndo, type UndoView } from '../../../node/undo/undo-plan.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot, startMs } from '../../support/copies/fixtures.ts'
import { makeClaim, makeNode, reportingNode } from '../../support/volumes/volume-fixtures.ts'

const json = (kind: string, object: object): JsonObject =>
  JSON.parse(JSON.stringify({ apiVersion: 'v1', kind, ...object }))
const claimOf = (volumeName: string | undefined, metadata = {}): JsonObject =>
  json('PersistentVolumeClaim', makeClaim({ volumeName }, metadata))
const claim = claimOf('v')
const going = { deletionTimestamp: '2026-01-01T00:00:00Z' }

function volumeOf({
  metadata = {},
  spec = {},
  annotations = {},
  repositories = new Array<Repository>(),
} = {}): JsonObject {
  const volume = copiedVolume({ assignment: makeAssignment(), record: { repositories }, annotations })
  return json('PersistentVolume', { metadata: { ...volume.metadata, ...metadata }, spec: { ...volume.spec, ...spec } })
}

const keeping = (volume: string, gone = false): JsonObject =>
  json('Node', reportingNode('a', { deleted: [{ volume, claim: 'default/data', deletedMs: 1 }] }, { gone }))
const viewOf = (fields: Partial<UndoView>): UndoView => ({
  volume: () => undefined,
  deletedVolume: () => volumeOf(),
  node: () => keeping('v'),
  secret: () => ({ metadata: {} }),
  nowMs: startMs,
  isThere: () => false,
  ...fields,
})
const repositories = [makeRepository('b', [makeSnapshot(1), makeSnapshot(2)])]
const copied: Partial<UndoView> = { node: () => keeping('other'), deletedVolume: () => volumeOf({ repositories }) }

describe('undo / the data of a deleted claim', () => {
  const claimedBy = (namespace: string, name: string): JsonObject =>
    volumeOf({ spec: { claimRef: { namespace, name } } })
  for (const [when, kind, fields] of [
    ['its peer has the folder', 'kept', {}],
    ['its volume is unknown', 'other', { deletedVolume: () => undefined }],
    ['the volume was that of another claim', 'other', { deletedVolume: () => claimedBy('default', 'other') }],
    ['the volume was that of another namespace', 'other', { deletedVolume: () => claimedBy('other', 'data') }],
    ['Shoal has not made the volume', 'other', { deletedVolume: () => volumeOf({ metadata: { annotations: {} } }) }],
    [
      'the volume is retained',
      'other',
      { volume: () => volumeOf({ spec: { persistentVolumeReclaimPolicy: 'Retain' } }) },
    ],
    ['the volume waits for a claim of this name', 'other', { volume: () => claimedBy('default', 'data') }],
    ['its peer is deleting the volume', 'going', { volume: () => volumeOf({ metadata: going }) }],
    [
      'the deletion waits for the peer',
      'kept',
      { volume: () => volumeOf({ metadata: going }), node: () => keeping('other', true) },
    ],
    ['the deletion has not begun', 'going', { volume: () => volumeOf(), node: () => keeping('other', true) }],
    [
      'the absent peer may keep no folders',
      'going',
      { volume: () => volumeOf({ metadata: going }), node: () => json('Node', makeNode('a', { gone: true })) },
    ],
    ['only a copy is left', 'copied', copied],
    [
      'only a copy in a bucket is left',
      'copied',
      {
        node: () => undefined,
        deletedVolume: () => volumeOf({ repositories: [makeRepository(bucketHolder, [makeSnapshot(1)])] }),
      },
    ],
    [
      'the copy is damaged',
      'lost',
      {
        ...copied,
        deletedVolume: () => volumeOf({ repositories: [makeRepository('b', [makeSnapshot(1)], { damage: 'bad' })] }),
      },
    ],
    ['the holder of the copy has left', 'lost', { ...copied, node: () => undefined }],
    ['the key of the copy is gone', 'lost', { ...copied, secret: () => undefined }],
    [
      'the key has expired',
      'lost',
      { ...copied, secret: () => ({ metadata: { annotations: { [keyUnusedAnnotation]: '2025-01-01T00:00:00Z' } } }) },
    ],
    [
      'the volume was discarded',
      'lost',
      { ...copied, deletedVolume: () => volumeOf({ repositories, annotations: { [notKeptAnnotation]: 'true' } }) },
    ],
  ] as const) {
    it(`is "${kind}" if ${when}`, () => equal(dataOf(claim, viewOf(fields)).kind, kind))
  }

  it('comes from the newest instant alone', () => {
    const data = dataOf(claim, viewOf(copied))
    deepEqual(data.kind === 'copied' && data.copies.map(({ round }) => round), [2])
  })

  it('must be found by its Pods, unless the volume never had a folder', () => {
    const marks = [{}, { volume: () => volumeOf({ metadata: going }), node: () => keeping('other', true) }].map(
      (fields) => {
        const data = dataOf(claim, viewOf(fields))
        return data.kind === 'kept' && stringIn(data.volume, 'metadata', 'annotations', undeletedAnnotation)
      },
    )
    deepEqual(marks, ['true', ''])
  })
})

describe('undo / the plan for claims and volumes', () => {
  function plan(state: Partial<ObjectStates>, fields: Partial<UndoView> = {}, isForced = false): string {
    const planned = planUndo(
      [{ before: undefined, after: undefined, now: undefined, shape: untyped, ...state }],
      viewOf(fields),
      isForced,
    )
    return [
      ...planned.returns.map(
        ({ successor, object, data, note }) =>
          `${successor === undefined ? 'create' : 'refill'} [${stringIn(object, 'spec', 'volumeName')}] ${data?.kind}: ${note}`,
      ),
      ...planned.conflicts.map(({ why }) => `conflict: ${why}`),
      ...planned.removals.map(() => 'delete'),
      ...planned.going.map(() => 'wait'),
    ].join('; ')
  }
  const remade = (volumeName?: string, metadata = {}): Partial<ObjectStates> => ({
    before: claim,
    now: claimOf(volumeName, { uid: 'c2', ...metadata }),
  })

  it('says what becomes of the data', () => {
    equal(plan({ before: claim }), 'create [v] kept: with its data, which a has kept')
    match(plan({ before: claim }, copied), /^create \[] copied/)
    match(plan({ before: claim }, { node: () => undefined }), /has left the cluster: it begins empty$/)
    match(plan({ before: claim }, { volume: () => volumeOf() }), /once its volume is gone; wait$/)
  })

  it("replaces the data of somebody's new claim only by force", () => {
    match(plan(remade('new')), /^conflict: it was made again without its data/)
    match(plan(remade('new'), {}, true), /^refill .*its present volume new is set aside$/)
    match(plan(remade(), {}, true), /^refill .*has kept$/)
    equal(plan(remade('new'), { node: () => undefined }), 'conflict: it was made again')
    equal(plan(remade('v', going)), 'wait')
    equal(plan({ before: claim, after: claim, now: claim }), '')
  })

  it('completes an undo that broke off, and no other claim', () => {
    const waiting = { annotations: { [restoringFrom]: unnamedPlaceholder } }
    match(plan(remade('v')), /^refill .*has kept$/)
    match(plan(remade(undefined, waiting), copied), /^refill/)
    match(plan(remade(), copied), /^conflict/)
    match(plan(remade('new', waiting), copied), /^conflict/)
    match(
      plan(remade(undefined, waiting), { ...copied, volume: (name) => (name === unnamedPlaceholder ? {} : undefined) }),
      /^conflict/,
    )
  })

  it('leaves a volume to its claim if it is deleted with that', () => {
    const created = (volume: JsonObject): string => plan({ after: volume, now: volume })
    const annotations = { [undeletedAnnotation]: 'true' }
    equal(created(volumeOf({ annotations })), '')
    equal(created(volumeOf()), 'delete')
    equal(created({ ...volumeOf({ annotations }), kind: 'Lookalike' }), 'delete')
    equal(created(volumeOf({ annotations, spec: { persistentVolumeReclaimPolicy: 'Retain' } })), 'delete')
    equal(created(volumeOf({ annotations, spec: { claimRef: undefined } })), 'delete')
    equal(plan({ before: volumeOf(), now: volumeOf({ metadata: going }) }), '')
    equal(plan({ before: volumeOf(), now: volumeOf({ annotations, metadata: { uid: 'other' } }) }), '')
    match(plan({ before: volumeOf(), now: volumeOf({ annotations }) }), /^conflict/)
    match(plan({ before: volumeOf(), after: volumeOf() }), /^conflict/)
  })

  it('creates a claim without its owners, so that it is there before a StatefulSet makes an empty one', () => {
    const ownerReferences = [{ uid: 'set' }]
    const state = { before: claimOf('v', { ownerReferences }), after: undefined, now: undefined, shape: untyped }
    const [first] = planUndo([state], viewOf({}), true).returns
    deepEqual([JSON.stringify(first?.object).includes('ownerReferences'), first?.owners], [false, ownerReferences])
  })

  it('gives no data to an object that only resembles a claim', () => {
    match(plan({ ...remade('v'), before: { ...claim, kind: 'Lookalike' } }), /^$/)
  })

  it('leaves alone what was only there during the change, or is going already', () => {
    deepEqual([plan({ now: claim }), plan({ after: claim, now: claimOf('v', going) })], ['', ''])
  })

  it('reports a conflict with a successor that has an owner, but no controller', () => {
    match(plan(remade('new', { ownerReferences: [{ uid: 'x' }] }), copied), /^conflict/)
  })
})
