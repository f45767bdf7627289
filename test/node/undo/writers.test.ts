// An undo never gives files a second server: what it deletes first, and what it does not bring back.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import type { Clock } from '../../../node/base/clock.ts'
import type { UndoStep } from '../../../node/base/control.ts'
import { ApiError } from '../../../node/client/errors.ts'
import { asJson } from '../../../node/deploy/rollout/plan.ts'
import { stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { act } from '../../../node/undo/acting.ts'
import { stoppedMs } from '../../../node/undo/limits.ts'
import type { UndoPlan } from '../../../node/undo/undo-plan.ts'
import { removedFirst, withoutSecondServers } from '../../../node/undo/writers.ts'
import { FakeApi } from '../../support/api/fake-api.ts'

const specOf = (path: string, image = 'postgres:17'): JsonObject => ({
  containers: [{ image, volumeMounts: [{ name: 'v', mountPath: '/var/lib/postgresql/data' }] }],
  volumes: [{ name: 'v', hostPath: { path } }],
})
const server = (name: string, spec = specOf('/srv/db')): JsonObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop' },
  spec: { template: { spec } },
})
const owned = (uid: string, apiVersion: string, kind: string) => ({
  uid: 'owned',
  object: { ...server(''), apiVersion, kind, metadata: { ownerReferences: [{ uid }] } },
})
const [db, pg] = [server('db'), server('pg', specOf('/srv//db/', 'postgis/postgis'))]
const empty: UndoPlan = { returns: [], left: [], revisions: [], removals: [], conflicts: [], going: [] }
const returning = { ...empty, returns: [{ object: db, uid: 'db' }] }

/** `pg` is still there for so many looks. */
async function undoRename(looks: number, requests: string[]): Promise<readonly UndoStep[]> {
  const transport = new FakeApi()
  let [nowMs, left] = [0, looks]
  transport.send = async ({ method, path, body }) => {
    requests.push(`${method} ${path} ${stringIn(asJson(body), 'propagationPolicy')}`.trim())
    if (method !== 'GET' || left-- > 0) return {}
    throw new ApiError({
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Failure',
      code: 404,
      reason: 'NotFound',
      message: '',
    })
  }
  const after: Clock['after'] = (_ms, run) => {
    nowMs += stoppedMs
    queueMicrotask(run)
    return { cancel: () => {} }
  }
  const clock = { wallMs: () => nowMs, bootMs: () => nowMs, after }
  const done: UndoStep[] = []
  await act(
    { ...returning, removals: [server('web', {}), pg] },
    { transport, clock, pathOf: () => '', isThere: () => false },
    done,
  )
  return done
}

describe('undo / writers', () => {
  it('waits until the renamed server is gone', async () => {
    const requests: string[] = []
    equal((await undoRename(1, requests)).length, 3)
    deepEqual(requests, ['DELETE /pg Foreground', 'GET /pg', 'GET /pg', 'POST', 'DELETE /web Background'])
  })

  it('removes it first also if other objects come back with the server', () => {
    const returns = [...returning.returns, { object: server('web', {}), uid: 'web' }]
    deepEqual(removedFirst({ ...empty, returns, removals: [pg] }), [pg])
  })

  it('creates nothing if it stays', async () => {
    const requests: string[] = []
    await rejects(undoRename(2, requests), /still terminating/)
    equal(requests.includes('POST'), false)
  })

  it('leaves out a database whose files have another server, with its ReplicaSets', () => {
    const others = [owned('web', 'apps/v1', 'ReplicaSet'), owned('db', 'v1', 'Secret')]
    const returns = [...returning.returns, owned('db', 'apps/v1', 'ReplicaSet'), ...others]
    const plan = withoutSecondServers({ ...empty, returns }, () => [pg])
    deepEqual([plan.returns, plan.going], [others, []])
    match(plan.conflicts[0]?.why ?? '', /Deployment shop\/pg runs a database/)
  })

  it('changes a database unless that gives it the files of another', () => {
    const plan = { ...empty, revisions: [{ object: db, fields: [] }] }
    deepEqual(
      withoutSecondServers(plan, () => [db]),
      plan,
    )
    deepEqual(withoutSecondServers(plan, () => [pg, server('db', specOf('/srv/other'))]).revisions, [])
  })

  it('ignores what it removes, other folders and other programs', () => {
    const plan = { ...returning, removals: [pg] }
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pg-1' }, spec: specOf('/srv/db') }
    const live = [pg, pod, server('second', specOf('/srv/db2')), server('backup', specOf('/srv/db', 'pgbackrest'))]
    deepEqual(
      withoutSecondServers(plan, () => live),
      plan,
    )
  })

  it('waits for a terminating Pod', () => {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { deletionTimestamp: 'now' }, spec: specOf('/srv/db') }
    deepEqual(
      withoutSecondServers(returning, () => [pod]),
      { ...returning, going: [pod] },
    )
  })

  it('leaves a plan without a database server as it is', () => {
    const job = { object: { ...db, apiVersion: 'batch/v1', kind: 'Job' }, uid: 'job' }
    const plan = { ...empty, returns: [job, { object: server('web', {}), uid: 'web' }] }
    equal(
      withoutSecondServers(plan, () => [pg]),
      plan,
    )
  })
})
