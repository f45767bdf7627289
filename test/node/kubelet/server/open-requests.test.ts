// What machines have open at the kubelet's server ends when they are removed.
import { deepEqual, equal } from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import type { AccessQuestion } from '../../../../node/kubelet/server/access.ts'
import { OpenRequests } from '../../../../node/kubelet/server/open-requests.ts'
import { settle } from '../../../support/api/fake-api.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('kubelet / server / open requests', () => {
  const question = (CN: string): AccessQuestion => ({
    subject: { CN },
    authorization: undefined,
    method: 'GET',
    kind: 'exec',
  })

  it('ends those of a machine that was removed, leaves all others, and looks only while any is open', async () => {
    const clock = new ManualClock()
    const removed = new Set<string>()
    const open = new OpenRequests({
      clock,
      access: {
        refusal: ({ subject }) =>
          Promise.resolve(removed.has(String(subject?.CN)) ? { httpStatus: 403, reason: 'gone' } : undefined),
      },
    })
    const [ant, bee] = [new PassThrough(), new PassThrough()]
    open.add(ant, question('ant'))
    open.add(bee, question('bee'))
    const pass = async (): Promise<void> => {
      clock.advance(10_000)
      await settle(3)
    }
    await pass()
    deepEqual([ant.destroyed, bee.destroyed], [false, false])
    removed.add('bee')
    await pass()
    deepEqual([ant.destroyed, bee.destroyed], [false, true])
    ant.destroy()
    await settle(1)
    await pass()
    equal(clock.pending, 0)
    open.stop()
  })
})
