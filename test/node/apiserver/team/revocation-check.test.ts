// A peer whose copy of the state is old does not accept a revoked certificate unnoticed.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { CredentialRecords } from '../../../../node/apiserver/team/credential-records.ts'
import { RevocationCheck } from '../../../../node/apiserver/team/revocation-check.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { accessFindings } from '../../../../node/control/access-findings.ts'
import { certificateFacts } from '../../../../node/identity/credentials.ts'
import type { User } from '../../../../node/identity/users.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const [lostId, ownId] = ['aaaaaaaaaaaa', 'bbbbbbbbbbbb']
const admin = (id: string): User => ({ name: 'shoal-admin', groups: [], extra: certificateFacts(id) })

describe('apiserver / team / revocation check', () => {
  let clock: ManualClock
  let agreed: SingleAgreed
  let check: RevocationCheck
  let isSetBack: boolean

  beforeEach(() => {
    clock = new ManualClock()
    agreed = new SingleAgreed(clock)
    isSetBack = false
    const storage = new Storage({ store: agreed.store, agreed, clock })
    const records = new CredentialRecords(storage, clock)
    const catchUp = () => ({ node: 'ant', absent: ['bee'] })
    check = new RevocationCheck({ storage, clock, logger: silentLogger, isSetBack: () => isSetBack, catchUp }, records)
    // The others have revoked it, which this peer learns when it catches up.
    const barrier = agreed.barrier.bind(agreed)
    agreed.barrier = () => records.revoke(lostId, false).then(barrier)
  })
  afterEach(() => check.stop())

  const findings = (): string[] => accessFindings(agreed.store, clock.wallMs()).map(({ cause }) => cause)

  it('catches up first, at most once a second, and only for the credentials of people', async () => {
    equal(await check.refusalOf({ name: 'system:serviceaccount:a:b', groups: [] }), undefined)
    equal(agreed.barriers, 0)
    match((await check.refusalOf(admin(lostId))) ?? '', /was revoked/)
    equal(await check.refusalOf(admin(ownId)), undefined)
    equal(agreed.barriers, 1)
    clock.advance(1000)
    await check.refusalOf(admin(ownId))
    equal(agreed.barriers, 2)
  })

  it('serves without a quorum, and reports for a week what then turns out to be revoked', async () => {
    agreed.hasMajority = false
    deepEqual([await check.refusalOf(admin(lostId)), await check.refusalOf(admin(ownId))], [undefined, undefined])
    clock.advance(10_000)
    agreed.hasMajority = true
    await eventually('the finding', () => {
      clock.advance(10_000)
      return findings().length > 0
    })
    equal(findings().length, 1)
    match(findings().join(), new RegExp(`${lostId} of shoal-admin is revoked, but a node .* accepted it`))
    clock.advance(7 * 86_400_000)
    deepEqual(findings(), [])
  })

  it('refuses while it knows that it was set back and cannot catch up', async () => {
    isSetBack = true
    agreed.hasMajority = false
    await rejects(check.refusalOf(admin(ownId)), { code: 503, message: /^ant was set back .*\. Start bee, / })
    agreed.hasMajority = true
    equal(await check.refusalOf(admin(ownId)), undefined)
  })
})
