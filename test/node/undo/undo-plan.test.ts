// What is done to take changes back, by what each object was before them, after them, and is now.
import { deepEqual } from 'node:assert/strict'
import { planUndo, type ObjectStates, type UndoPlan } from '../../../node/undo/undo-plan.ts'
import { objectIn, stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { untyped } from '../../../node/objects/patch/shape.ts'

const thing = (name: string, data: JsonObject, metadata: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, uid: `uid-${name}`, resourceVersion: '9', ...metadata },
  data,
})
const ownedBy = (name: string, controller = false): JsonObject => ({
  ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: `uid-${name}`, controller }],
})

describe('undo / undo plan', () => {
  const plan = (states: readonly Partial<ObjectStates>[], isForced = false): UndoPlan =>
    planUndo(
      states.map((one) => ({ before: undefined, after: undefined, now: undefined, shape: untyped, ...one })),
      {
        volume: () => undefined,
        deletedVolume: () => undefined,
        node: () => undefined,
        secret: () => undefined,
        nowMs: 0,
        isThere: (uid) => uid === 'uid-there',
      },
      isForced,
    )
  const said = ({ returns, revisions, removals, conflicts, going }: UndoPlan): readonly string[] => [
    ...returns.map(({ object }) => `create ${stringIn(object, 'metadata', 'name')}`),
    ...revisions.map(
      ({ object }) =>
        `change ${stringIn(object, 'metadata', 'name')} to ${JSON.stringify(objectIn(object, 'data'))} at ${stringIn(object, 'metadata', 'resourceVersion')}`,
    ),
    ...removals.map((object) => `delete ${stringIn(object, 'metadata', 'name')}`),
    ...conflicts.map(({ why }) => why),
    ...going.map((object) => `wait for ${stringIn(object, 'metadata', 'name')}`),
  ]
  const [one, two, three] = ['1', '2', '3'].map((x) => thing('a', { x })) as [JsonObject, JsonObject, JsonObject]

  for (const [what, state, expected, forced] of [
    ['deleted', { before: one }, ['create a'], ['create a']],
    ['created', { after: one, now: one }, ['delete a'], ['delete a']],
    ['created, and changed by somebody since', { after: one, now: two, since: 'ben' }, ['ben'], ['delete a']],
    [
      'created, and another of that name is there',
      { after: one, now: thing('a', {}, { uid: 'other' }) },
      ['it was deleted and made again since'],
      ['delete a'],
    ],
    ['created, and gone', { after: one }, [], []],
    ['changed', { before: one, after: two, now: two }, ['change a to {"x":"1"} at 9'], ['change a to {"x":"1"} at 9']],
    ['changed, and changed back', { before: one, after: two, now: one }, [], []],
    [
      'changed, and changed again',
      { before: one, after: two, now: three },
      ['data.x was made "2" and is "3" by now'],
      ['change a to {"x":"1"} at 9'],
    ],
    ['changed, and deleted since', { before: one, after: two, since: 'ben' }, ['it was deleted: ben'], ['create a']],
    ['deleted, and made again as it was', { before: one, now: thing('a', { x: '1' }, { uid: 'other' }) }, [], []],
    [
      'deleted, and made again otherwise',
      { before: one, now: two },
      ['it was made again'],
      ['change a to {"x":"1"} at 9'],
    ],
    [
      'deleted, and made again by its controller',
      { before: one, now: thing('a', { x: '2' }, ownedBy('web', true)) },
      [],
      [],
    ],
    [
      'still going',
      { before: one, now: thing('a', { x: '1' }, { deletionTimestamp: 'now' }) },
      ['wait for a'],
      ['wait for a'],
    ],
  ] as const) {
    it(`of an object that was ${what}`, () => {
      deepEqual(said(plan([state])), expected)
      deepEqual(said(plan([state], true)), forced)
    })
  }

  it('brings back what has one of its owners left', () => {
    const ownerReferences = [{ uid: 'uid-gone' }, { uid: 'uid-there' }]
    deepEqual(said(plan([{ before: thing('a', {}, { ownerReferences }) }])), ['create a'])
  })

  it('finds no conflict in what an earlier run of the same undo has recreated', () => {
    const namespace = (metadata = {}) => ({ ...thing('shop', {}, metadata), kind: 'Namespace' })
    const pod = (nodeName: string) => ({ ...thing('p', {}), kind: 'Pod', spec: { nodeName } })
    const ownedByUid = (uid: string) => thing('a', {}, { ownerReferences: [{ name: 'web', uid }] })
    const returned = { uid: 'new', annotations: { 'shoal.dev/former-uids': 'uid-shop' } }
    const states = [
      { before: namespace(), now: namespace(returned) },
      { before: namespace(), now: namespace({ uid: 'made-by-hand' }) },
      { before: pod('alpha'), now: pod('beta') },
      { before: ownedByUid('old'), now: ownedByUid('new') },
    ]
    deepEqual(said(plan(states)), [])
    deepEqual(said(plan(states, true)), [])
    const relabelled = namespace({ ...returned, labels: { team: 'b' } })
    deepEqual(said(plan([{ before: namespace(), now: relabelled }])), ['it was made again'])
    deepEqual(said(plan([{ before: namespace(), now: relabelled, isUndone: true }])), [])
  })

  it('of what somebody owned: only with its owner', () => {
    const [orphan, child, grandchild] = [
      thing('orphan', {}, ownedBy('web')),
      thing('child', {}, ownedBy('there')),
      thing('grandchild', {}, ownedBy('orphan')),
    ]
    deepEqual(said(plan([{ before: orphan }, { before: child }, { before: grandchild }])), ['create child'])
    deepEqual(said(plan([{ before: grandchild }, { before: orphan }, { before: thing('web', {}) }])), [
      'create web',
      'create orphan',
      'create grandchild',
    ])
  })
})
