// One command changes a project at a time. A lock is taken from its holder only when that has stopped renewing it.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { leases } from '../../../../node/client/resource-types.ts'
import { lockLost } from '../../../../node/deploy/rollout/errors.ts'
import { lockRenewMs, lockSeconds } from '../../../../node/deploy/rollout/limits.ts'
import { withLock } from '../../../../node/deploy/rollout/lock.ts'
import { type Session, sessionOf } from '../../../../node/deploy/rollout/session.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('deploy / rollout / lock', () => {
  let api: ApiFixture
  let session: Session
  let nowMs: number
  const leaseApi = () => session.client.resource(leases)
  const holders = async () =>
    (await leaseApi().list({ namespace: 'default' })).items.map(({ spec }) => spec?.holderIdentity)
  const giveTo = (holderIdentity: string) => leaseApi().patch('shoal-deploy', 'default', { spec: { holderIdentity } })

  before(async () => {
    api = await ApiFixture.start()
    // Each pause takes as long as the time between two renewals.
    const after = (_ms: number, run: () => void) => {
      nowMs += lockRenewMs
      const timer = setImmediate(run)
      return { cancel: () => clearImmediate(timer) }
    }
    const clock = { bootMs: () => nowMs, wallMs: () => nowMs, after }
    session = sessionOf('default', { client: createClient(api.transport()), clock, say: () => undefined })
  })
  beforeEach(() => (nowMs = 0))
  after(() => api.stop())

  it('is held during the work, and released after it, also if that fails', async () => {
    deepEqual([await withLock(session, 'ann', holders), await holders()], [['ann'], []])
    await rejects(
      withLock(session, 'ann', () => Promise.reject(new Error('failed'))),
      /failed/,
    )
    deepEqual(await holders(), [])
  })

  it('waits as long as its holder renews it, and for its whole duration after that', async () => {
    const renewedUntilMs = 3 * lockSeconds * 1000
    let lastRenewalMs = 0
    let takenMs = 0
    const first = withLock(session, 'ann', async (keep) => {
      const checkpoint = async (): Promise<void> => {
        if (nowMs > renewedUntilMs) return
        await keep()
        lastRenewalMs = nowMs
      }
      takenMs = await withLock({ ...session, checkpoint }, 'bob', async () => nowMs)
      await keep()
    })
    await rejects(first, lockLost.is)
    equal(lastRenewalMs > renewedUntilMs - lockRenewMs, true)
    equal(Math.floor((takenMs - lastRenewalMs) / 1000 / lockSeconds), 1)
  })

  it("stops the work once the lock is another's, and leaves that lock alone", async () => {
    const overtaken = withLock(session, 'ann', async (keep) => {
      await giveTo('bob')
      nowMs += lockRenewMs
      await keep()
    })
    await rejects(overtaken, lockLost.is)
    deepEqual(await holders(), ['bob'])
    await leaseApi().delete('shoal-deploy', 'default')
  })
})
