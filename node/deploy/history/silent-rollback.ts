// A rollback without a terminal, for the dashboard. Its page shows the progress by watching the objects.
import type { Rollback } from '../../apiserver/dashboard/rollback.ts'
import { createClient } from '../../client/client.ts'
import { servicesUnwell } from '../rollout/errors.ts'
import { defaultTimeoutMs } from '../rollout/limits.ts'
import { patientTransport } from '../rollout/patient-transport.ts'
import { rollBack } from './rollback.ts'

const silent = (): void => undefined

/** See the head of this file. */
export const silentRollback: Rollback = {
  timeoutMs: defaultTimeoutMs,
  async run({ namespace, revision, holder }, transport, clock) {
    const rollout = {
      client: createClient(patientTransport(transport, clock, silent)),
      clock,
      say: silent,
      explain: () => Promise.resolve(),
      holder,
      signal: new AbortController().signal,
    }
    const { unwell } = await rollBack(namespace, rollout, { revision })
    if (unwell.length > 0) throw servicesUnwell.make({ services: unwell })
  },
}
