// Which revisions of a project are deleted, and that a damaged history is never taken for an empty one.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { gzipSync } from 'node:zlib'
import { createClient } from '../../../../node/client/client.ts'
import { historyUnreadable } from '../../../../node/deploy/history/errors.ts'
import { maxRevisions } from '../../../../node/deploy/history/limits.ts'
import { recorder } from '../../../../node/deploy/history/recording.ts'
import type { Revision } from '../../../../node/deploy/history/revisions.ts'
import { deleteHistory, readRecord, readRevision, revisionName } from '../../../../node/deploy/history/store.ts'
import { type Session, sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { emptyRecord, recordKey, recordName } from '../../../../node/objects/pods/project-record.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const source = { origin: { image: 'app' }, settings: { files: [], envFiles: [], variables: [] } }
const revisionAt = (number: number): Revision => ({
  version: 1,
  objects: [{ apiVersion: 'v1', kind: 'Service', metadata: { name: `web-${number}` } }],
  services: [],
})

describe('deploy / history / store', () => {
  let api: ApiFixture
  let session: Session
  const record = (number: number) => recorder(revisionAt(number), { description: 'deploy', source }).finish(session, [])
  const create = (resource: string, name: string, data = {}) =>
    api
      .transport()
      .send({ method: 'POST', path: `/api/v1/namespaces/default/${resource}`, body: { metadata: { name }, data } })

  beforeEach(async () => {
    api = await ApiFixture.start()
    session = sessionOf('default', { client: createClient(api.transport()), clock: systemClock(), say: () => {} })
  })
  afterEach(() => api.stop())

  it('deletes only the oldest revision when the history is full', async () => {
    await create('secrets', 'own')
    for (let number = 1; number <= maxRevisions + 1; number++) await record(number)
    deepEqual([await readRevision(session, 1), await readRevision(session, 2)], [undefined, revisionAt(2)])
    equal((await api.http('GET', '/api/v1/namespaces/default/secrets/own')).status, 200)
  })

  it('keeps the origin of a removed project as long as its volumes', async () => {
    await record(1)
    await deleteHistory(session, true)
    deepEqual([await readRevision(session, 1), (await readRecord(session)).source?.origin], [undefined, source.origin])
    await deleteHistory(session, false)
    equal((await api.http('GET', `/api/v1/namespaces/default/configmaps/${recordName}`)).status, 404)
    deepEqual(await readRecord(session), emptyRecord)
  })

  it('refuses a damaged record and a revision of a later version', async () => {
    await create('configmaps', recordName, { [recordKey]: '{' })
    await create('secrets', revisionName(1), { 'revision.json.gz': gzipSync('{"version":2}').toString('base64') })
    await rejects(record(2), historyUnreadable.is)
    await rejects(readRevision(session, 1), historyUnreadable.is)
  })
})
