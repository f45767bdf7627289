// What a change of the stored policy keeps and refuses, what is shown of it, and when "back up now" is accepted.
import { deepEqual, doesNotMatch, equal, match, rejects } from 'node:assert/strict'
import { changedPolicy, type PolicyFields } from '../../../../node/backup/policy.ts'
import { requestBackup } from '../../../../node/backup/policy/requests.ts'
import { changePolicy, type PolicyParts, storedBackups, viewPolicy } from '../../../../node/backup/policy/stored.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { scheduleSecret } from '../../../../node/backup/schedule.ts'
import { scheduleRecordKey, scheduleSecretKey } from '../../../../node/backup/state/scheduled.ts'
import { timestamp } from '../../../../node/base/clock.ts'
import { createClient } from '../../../../node/client/client.ts'
import type { Secret } from '../../../../node/objects/generated/core-v1.ts'
import { concealing } from '../../../../node/peer/keys/secrets-at-rest.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { backupPolicyLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { projectFolder, writeFiles } from '../../../support/projects/folders.ts'

const secrets = `/api/v1/namespaces/${scheduleSecret.namespace}/secrets`
const daily = { to: '/nas', every: '1d' }
const dataKey = (): Buffer => Buffer.alloc(32)
const passphrase = 'four words that nobody says'

describe('backup / policy / stored', () => {
  const folder = projectFolder({})
  let api: FakeApi
  let agreed: SingleAgreed
  let parts: PolicyParts
  const put = (key: string, value: object | number) =>
    concealing(agreed, dataKey).commit({ conditions: [], writes: [putJson(key, value)] }, 1000)
  const written = () => api.all<Secret>(secrets)[0]?.stringData

  /** As the API server would have stored the Secret. */
  async function store(fields: PolicyFields): Promise<void> {
    const data = Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, btoa(value)]))
    await put(scheduleSecretKey, api.put(secrets, { metadata: { name: scheduleSecret.name }, data }))
  }

  beforeEach(() => {
    api = new FakeApi()
    agreed = new SingleAgreed(api.clock)
    const keys = { dataKey, dataKeys: () => undefined }
    parts = { store: agreed.store, client: createClient(api), clock: api.clock, peer: { keys, agreed } }
  })

  it('stores a first policy, and makes a backup due', async () => {
    await put(scheduleRecordKey, { ...daily, savedMs: 1 })
    await changePolicy(parts, daily)
    deepEqual([written(), agreed.store.get(scheduleRecordKey)], [daily, undefined])
  })

  it('keeps the fields that a change leaves out, and removes the empty ones', async () => {
    await store({ ...daily, passphrase, keep: '9' })
    await changePolicy(parts, { every: '2d', keep: '' })
    deepEqual([written(), api.all<Secret>(secrets)[0]?.data], [{ ...daily, passphrase, every: '2d' }, {}])
  })

  it("gives another location none of the former one's credentials", () => {
    const stored = { ...daily, AWS_SECRET_ACCESS_KEY: 'key' }
    deepEqual(changedPolicy(stored, { keep: '2' }), { ...stored, keep: '2' })
    deepEqual(changedPolicy(stored, { to: '/usb' }), { ...daily, to: '/usb' })
  })

  it('stores nothing that is wrong, or that an older node would misread', async () => {
    const early = [{ every: '1d12h' }, { 'keep-daily': '7' }, { volumes: 'true', passphrase }, { exclude: '*.log' }]
    for (const change of [...early, { passphrase: 'short' }])
      await rejects(changePolicy(parts, { ...daily, ...change }), Error, JSON.stringify(change))
    deepEqual(api.writes, [])
    await put(featureLevelKey, backupPolicyLevel)
    for (const change of early) await changePolicy(parts, { ...daily, ...change })
  })

  it('shows the policy without its secrets, also without a quorum', async () => {
    equal(viewPolicy(parts), undefined)
    await store({ ...daily, passphrase, AWS_SECRET_ACCESS_KEY: 'hunter2' })
    const view = viewPolicy(parts)
    deepEqual([view?.fields, view?.isSealed, view?.stalled, view?.nextAt], [daily, true, undefined, undefined])
    doesNotMatch(JSON.stringify(view), /hunter2|four words/)
    await put(scheduleRecordKey, { ...daily, savedMs: api.clock.wallMs() })
    equal(viewPolicy(parts)?.nextAt, timestamp(api.clock.wallMs() + 86_400_000))
    api.clock.advance(86_400_000)
    equal(viewPolicy(parts)?.nextAt, undefined)
    agreed.hasMajority = false
    match(viewPolicy(parts)?.stalled ?? '', /no quorum/)
  })

  it('shows a policy that people have written wrongly', async () => {
    await store({ ...daily, every: 'often' })
    deepEqual(viewPolicy(parts)?.held, [])
  })

  it('lists the backups in its location', async () => {
    deepEqual(await storedBackups(parts), [])
    writeFiles(folder, { [backupName('c', 1000)]: '' })
    await store({ ...daily, to: folder })
    equal((await storedBackups(parts)).length, 1)
  })

  it('takes a request only if there is a policy and all nodes know of requests', async () => {
    const request = () => requestBackup({ ...parts, agreed })
    await rejects(request(), { code: 'SHOAL_NO_BACKUP_POLICY' })
    await store(daily)
    await put(featureLevelKey, backupPolicyLevel - 1)
    await rejects(request(), { code: 'SHOAL_BACKUP_POLICY_TOO_EARLY' })
    equal(viewPolicy(parts)?.isRequested, false)
    await put(featureLevelKey, backupPolicyLevel)
    await request()
    equal(viewPolicy(parts)?.isRequested, true)
  })
})
