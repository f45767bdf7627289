// No concurrent write and no tidying loses a revocation, or the way from a credential to what was issued through it.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { Storage } from '../../../../node/apiserver/storage.ts'
import {
  CredentialRecords,
  revocationOf,
  usesWhileRevoked,
} from '../../../../node/apiserver/team/credential-records.ts'
import { personOf } from '../../../../node/apiserver/team/kubeconfigs.ts'
import { dashboardUser } from '../../../../node/identity/users.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('apiserver / team / credential records', () => {
  let clock: ManualClock
  let agreed: SingleAgreed
  let records: CredentialRecords
  const use = { id: 'lost', expiresMs: 2000, usedMs: 5, usedFrom: '192.0.2.1' }

  beforeEach(() => {
    clock = new ManualClock(1000)
    agreed = new SingleAgreed(clock)
    const storage = new Storage({ store: agreed.store, agreed, clock })
    // As in a cluster, a write is applied some time after it was proposed.
    const commit: Storage['commit'] = (transaction) => Promise.resolve().then(() => storage.commit(transaction))
    records = new CredentialRecords({ store: agreed.store, commit }, clock)
  })

  it('keeps a revocation when a use and a renewal are recorded at the same time', async () => {
    await records.noteIssued('lost', 2000, 'owner')
    await Promise.all([records.revoke('lost', false), records.noteIssued('lost', 3000, 'lost'), records.noteUse(use)])
    deepEqual(records.all('revoked'), [{ id: 'lost' }])
    deepEqual(records.all('issuer'), [{ id: 'lost', expiresMs: 3000, through: 'owner' }])
    deepEqual(records.all('use'), [use])
  })

  it('issues nothing through a credential that is being revoked with all that it has issued', async () => {
    const revoking = records.revoke('lost', true)
    await rejects(records.noteIssued('late', 2000, 'lost'), { code: 401 })
    await revoking
    equal(records.get('issuer', 'late'), undefined)
  })

  it('ends dashboard tokens with their issuer, and other tokens only on request', async () => {
    const refused = (): string[] =>
      [dashboardUser, 'robot'].filter((name) => revocationOf(agreed.store, { name, groups: [], through: 'lost' }))
    deepEqual(refused(), [])
    await records.revoke('lost', false)
    deepEqual(refused(), [dashboardUser])
    await records.revoke('lost', true)
    deepEqual(refused(), [dashboardUser, 'robot'])
  })

  it('ends a revoked credential itself, and remembers its use by a peer that did not know', async () => {
    const person = personOf({ id: 'lost', user: 'ann', groups: [], by: '', madeMs: 0, expiresMs: 2000, digest: '' })
    equal(revocationOf(agreed.store, person), undefined)
    await records.revoke('lost', false)
    ok(revocationOf(agreed.store, person))
    await records.noteUseWhileRevoked({ id: 'lost', user: 'ann', usedMs: 5 })
    deepEqual(usesWhileRevoked(agreed.store), [{ id: 'lost', user: 'ann', usedMs: 5 }])
  })

  it('records no issuer where there is none, and keeps the use that it is recording', async () => {
    await records.noteIssued('first', 2000, undefined)
    await records.noteUse(use)
    clock.advance(366 * 86_400_000)
    await records.noteUse(use)
    deepEqual([records.all('issuer'), records.all('use')], [[], [use]])
    await records.noteIssued('second', Number.MAX_SAFE_INTEGER, undefined)
    deepEqual(records.all('issuer'), [])
  })

  it('forgets credentials a year after their end, but no revocation and no issuer of others', async () => {
    await records.revoke('lost', false)
    for (const id of ['brief', 'link']) await records.noteIssued(id, 2000, 'owner')
    await records.noteIssued('lasting', 9000, 'link')
    await records.noteUse(use)
    clock.advance(365 * 86_400_000 + 2000)
    await records.noteUse({ ...use, id: 'new' })
    const ids = (['issuer', 'use', 'revoked'] as const).map((fact) => records.all(fact).map(({ id }) => id))
    deepEqual(ids, [['lasting', 'link'], ['new'], ['lost']])
  })
})
