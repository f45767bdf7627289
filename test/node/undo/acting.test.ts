// The requests that carry out an undo, in their order, and what is left out when one of them fails.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import type { Clock } from '../../../node/base/clock.ts'
import type { UndoStep } from '../../../node/base/control.ts'
import { ApiError } from '../../../node/client/errors.ts'
import { stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { act } from '../../../node/undo/acting.ts'
import type { KeptData } from '../../../node/undo/claim-data.ts'
import { kindServedMs, maxUpdateAttempts } from '../../../node/undo/limits.ts'
import type { Comeback, UndoPlan } from '../../../node/undo/undo-plan.ts'
import { makeSnapshot, testKey } from '../../support/copies/fixtures.ts'
import { FakeApi } from '../../support/api/fake-api.ts'

const objectOf = (kind: string, name: string, more: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, uid: `old-${name}`, annotations: {} },
  ...more,
})
const refusal = (code: number, reason: string, message = reason): ApiError =>
  new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', code, reason, message })
const exists = refusal(409, 'AlreadyExists')
const data: KeptData = {
  kind: 'kept',
  volume: objectOf('PersistentVolume', 'v', { spec: { claimRef: {} } }),
  waiting: undefined,
  note: '',
}
const claimOf = (volumeName: string): JsonObject => objectOf('PersistentVolumeClaim', 'data', { spec: { volumeName } })
const comeback: Comeback = { object: claimOf('v'), uid: 'old-data', data }

/** `answers` are those to the first requests: a refusal, or undefined for success. */
async function carryOut(plan: Partial<UndoPlan>, ...answers: (Error | undefined)[]) {
  const requests: string[] = []
  const bodies: string[] = []
  const done: UndoStep[] = []
  const transport = new FakeApi()
  transport.send = async ({ method, path, body }) => {
    requests.push(`${method} ${path}`)
    bodies.push(JSON.stringify(body))
    const answer = answers.shift()
    if (answer !== undefined) throw answer
    return { metadata: { uid: 'new', resourceVersion: '8' }, status: { replicas: 1 } }
  }
  let nowMs = 0
  const after: Clock['after'] = (_ms, run) => {
    nowMs += kindServedMs
    queueMicrotask(run)
    return { cancel: () => {} }
  }
  const clock = { wallMs: () => nowMs, bootMs: () => nowMs, after }
  await act(
    { returns: [], left: [], revisions: [], removals: [], conflicts: [], going: [], ...plan },
    { transport, clock, pathOf: (object) => stringIn(object, 'kind'), isThere: (uid) => uid === 'there' },
    done,
  )
  return {
    done,
    requests,
    bodies: bodies.join('\n'),
    errors: done.flatMap(({ error }) => error ?? []),
    notes: done.flatMap(({ note }) => note ?? []),
  }
}
const create = (object: JsonObject, ...answers: Error[]) => carryOut({ returns: [{ object, uid: 'old' }] }, ...answers)

describe('undo / acting', () => {
  it('a namespace remembers the UID under which its logs are kept', async () => {
    const { bodies } = await carryOut({ returns: [{ object: objectOf('Namespace', 'shop'), uid: 'old-shop' }] })
    match(bodies, /"shoal.dev\/former-uids":"old-shop"/)
  })

  it('gives a volume to the claim that it has just made, and to no other', async () => {
    const { requests, bodies, notes } = await carryOut({ returns: [{ ...comeback, note: 'with data' }] })
    deepEqual([requests, notes], [['POST PersistentVolumeClaim', 'POST PersistentVolume'], ['with data']])
    match(bodies, /"claimRef":{"uid":"new"}/)
    ok(!bodies.includes('set-aside'))
    deepEqual((await carryOut({ returns: [{ ...comeback, owners: [{ uid: 'there' }] }] }, exists)).requests, [
      'POST PersistentVolumeClaim',
    ])
  })

  it('changes an object whose status was updated meanwhile, but none that was edited or replaced', async () => {
    const conflict = refusal(409, 'Conflict')
    const same = { metadata: { uid: 'new', resourceVersion: '7' }, status: { replicas: 2 } }
    const change = (basis: JsonObject, ...answers: (Error | undefined)[]) =>
      carryOut({ revisions: [{ object: objectOf('Deployment', 'web'), fields: [], basis }] }, ...answers)
    const { errors, bodies } = await change(same, conflict)
    deepEqual(errors, [])
    match(bodies, /"resourceVersion":"8"/)
    deepEqual((await change({ ...same, spec: { paused: true } }, conflict)).errors, ['Conflict'])
    deepEqual((await change({ metadata: { uid: 'other' } }, conflict)).errors, ['Conflict'])
    deepEqual((await change(same, refusal(422, 'Invalid'))).errors, ['Invalid'])
    const always = Array.from({ length: maxUpdateAttempts }, () => [conflict, undefined]).flat()
    deepEqual((await change(same, ...always)).errors, ['Conflict'])
  })

  it('says if the data did not come back', async () => {
    deepEqual((await carryOut({ returns: [comeback] }, undefined, exists)).errors, ['AlreadyExists'])
  })

  it('frees a volume that is still there first', async () => {
    const { requests } = await carryOut({
      returns: [{ ...comeback, releases: 'v', data: { ...data, waiting: data.volume } }],
    })
    deepEqual(requests, [
      'PATCH /api/v1/persistentvolumes/v',
      'POST PersistentVolumeClaim',
      'PATCH PersistentVolume/v',
      'POST PersistentVolume',
    ])
  })

  it('asks a claim that has another volume to switch', async () => {
    const refill = (object: JsonObject) => carryOut({ returns: [{ ...comeback, object, successor: object }] })
    const { requests, bodies } = await refill(claimOf('empty'))
    deepEqual(requests, ['POST PersistentVolume', 'PATCH PersistentVolumeClaim/data'])
    match(bodies, /set-aside.*"claimRef":{"uid":"old-data"}/)
    deepEqual((await refill(claimOf(''))).requests, ['POST PersistentVolume'])
  })

  it('has a claim name its placeholder before that is made', async () => {
    const copies = [{ ...makeSnapshot(1), holder: 'b', repository: `${testKey}-1` }]
    const { requests } = await carryOut({ returns: [{ ...comeback, data: { kind: 'copied', copies, note: '' } }] })
    deepEqual(requests, ['POST PersistentVolumeClaim', 'PATCH PersistentVolumeClaim/data', 'POST PersistentVolume'])
  })

  it('gives a claim no owner that is gone, for which it would be deleted again', async () => {
    const ownedBy = (uid: string) =>
      carryOut({ returns: [{ ...comeback, owners: [{ uid }] }] }, undefined, undefined, exists)
    equal((await ownedBy('gone')).requests.length, 2)
    const { requests, errors } = await ownedBy('there')
    deepEqual([requests[2], errors], ['PATCH PersistentVolumeClaim/data', ['AlreadyExists']])
  })

  it('overwrites no object that was made meanwhile, but for the default service account', async () => {
    for (const object of [objectOf('Secret', 'default'), objectOf('ServiceAccount', 'robot')])
      deepEqual((await create(object, exists)).errors, ['AlreadyExists'])
    deepEqual((await create(objectOf('ServiceAccount', 'default'), exists)).requests, [
      'POST ServiceAccount',
      'PATCH ServiceAccount/default',
    ])
    const owned = objectOf('Secret', 's', { metadata: { name: 's', ownerReferences: [{ uid: 'there' }] } })
    const { requests, errors, notes } = await create(owned, exists)
    deepEqual([requests, errors, notes], [['POST Secret'], [], []])
    deepEqual((await create(owned, refusal(403, 'Forbidden'))).errors, ['Forbidden'])
  })

  it('gives up the addresses of a Service only if they are taken', async () => {
    const service = objectOf('Service', 'web')
    const taken = refusal(422, 'Invalid', 'already allocated')
    match((await create(service, taken)).notes.join(), /it got new ones/)
    equal((await create(objectOf('Pod', 'web'), taken)).requests.length, 1)
    for (const other of [refusal(422, 'Invalid'), refusal(403, 'Forbidden', 'allocated')])
      equal((await create(service, other)).requests.length, 1)
  })

  it('waits a while for a kind to be served', async () => {
    const unknown = refusal(404, 'NotFound')
    deepEqual((await create(objectOf('Widget', 'w'), unknown)).errors, [])
    deepEqual((await create(objectOf('Widget', 'w'), unknown, unknown)).errors, ['NotFound'])
  })

  it('reports each failure and goes on, unless the cluster takes no writes', async () => {
    const object = objectOf('ConfigMap', 'a')
    const plan = { revisions: [{ object, fields: [] }], removals: [object] }
    const { errors, bodies } = await carryOut(plan, refusal(409, 'Conflict'), undefined, refusal(403, 'Forbidden'))
    deepEqual(errors, ['Conflict', 'Forbidden'])
    match(bodies, /"preconditions":{"uid":"old-a"}/)
    await rejects(carryOut(plan, refusal(503, 'ServiceUnavailable')), ApiError)
  })

  it('reports one step for each object that it has written', async () => {
    const object = objectOf('ConfigMap', 'a')
    const { done } = await carryOut({ returns: [comeback], revisions: [{ object, fields: [] }], removals: [object] })
    deepEqual(
      done.map((step) => [step.verb, 'error' in step]),
      [
        ['create', false],
        ['change', false],
        ['delete', false],
      ],
    )
  })
})
