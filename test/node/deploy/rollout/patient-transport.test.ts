// Which failures of a request are waited out, and for how long.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { unreachableServers } from '../../../../node/client/errors.ts'
import { refusalOf } from '../../../../node/client/http-answers.ts'
import type { Transport } from '../../../../node/client/types.ts'
import { patientTransport } from '../../../../node/deploy/rollout/patient-transport.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('deploy / rollout / patient transport', () => {
  const unreachable = unreachableServers.make({ servers: ['https://a'] })
  let said: string[]

  /** One request through a transport that answers by `send`, while time passes. */
  async function through(send: Transport['send']): Promise<unknown> {
    const clock = new ManualClock()
    const idle = new FakeApi({ clock })
    said = []
    const patient = patientTransport({ send, watch: (request, signal) => idle.watch(request, signal) }, clock, (line) =>
      said.push(line),
    )
    const ticking = setInterval(() => clock.advance(5_000), 1)
    try {
      return await patient.send({ method: 'PATCH', path: '/x' })
    } finally {
      clearInterval(ticking)
    }
  }

  it('outlasts a peer that is away, a lost quorum and a request that hangs, and says so once', async () => {
    const hanging: Transport['send'] = (_request, signal) =>
      new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
    const turns: Transport['send'][] = [
      () => Promise.reject(unreachable),
      () => Promise.reject(refusalOf(503, 'no quorum')),
      hanging,
    ]
    equal(await through((request, signal) => turns.shift()?.(request, signal) ?? Promise.resolve('done')), 'done')
    deepEqual(said, ['waiting for the cluster: no API server responded at https://a'])
  })

  it('repeats no refusal, and gives up in the end', async () => {
    await rejects(
      through(() => Promise.reject(refusalOf(403, 'forbidden'))),
      /forbidden/,
    )
    deepEqual(said, [])
    await rejects(
      through(() => Promise.reject(unreachable)),
      { code: 'SHOAL_DEPLOY_CUT_OFF' },
    )
  })
})
