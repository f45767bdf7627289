// Processor shares between Pods: what each group gets, and that only changes are written.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { CpuWeights, planWeights } from '../../../node/kubelet/cpu-weights.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { settle } from '../../support/api/fake-api.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { makePod, named } from '../../support/kubelet/pod-fixtures.ts'

const asking = (uid: string, cpu?: string, status?: Pod['status']): Pod =>
  makePod({ containers: [named('main', cpu === undefined ? {} : { resources: { requests: { cpu } } })] }, { uid }, status)

describe('kubelet / processor shares', () => {
  it('follow the requests, for each Pod and for all of its class', () => {
    deepEqual(Object.fromEntries(planWeights([asking('a', '500m'), asking('b', '2'), asking('c'), asking('d', '4', { phase: 'Succeeded' }), asking('e', '1')], (uid) => uid !== 'e')), {
      besteffort: 2, 'besteffort/podc': 2, burstable: 3584, 'burstable/poda': 512, 'burstable/podb': 2048,
    })
  })
  it('are written for a new sandbox before the runtime has listed it', async () => {
    const written: string[] = []
    const weights = new CpuWeights({
      clock: new ManualClock(),
      logger: silentLogger,
      pods: () => [asking('a', '10m'), asking('b', '10m')],
      isMade: () => false,
      set: (group, shares) => Promise.resolve(written.push(`${group} ${shares}`) > 0),
    })
    weights.sandboxStarted('a')
    await settle()
    deepEqual(written, ['besteffort 2', 'burstable/poda 10', 'burstable 20'])
    await weights.stop()
  })
  it('are written when they change, and again where the group was not there yet', async () => {
    let pods = [asking('a', '1')]
    const written: string[] = []
    const groups = new Set(['besteffort', 'burstable'])
    const weights = new CpuWeights({ clock: new ManualClock(), logger: silentLogger, pods: () => pods, isMade: () => true, set: (group, shares) => {
      written.push(`${group} ${shares}`)
      return Promise.resolve(groups.has(group))
    } })
    const after = async (): Promise<readonly string[]> => {
      weights.changed()
      await settle()
      return written.splice(0)
    }
    deepEqual(await after(), ['besteffort 2', 'burstable/poda 1024', 'burstable 1024'])
    groups.add('burstable/poda')
    deepEqual(await after(), ['burstable/poda 1024'])
    deepEqual(await after(), [])
    pods = [...pods, asking('b', '1')]
    deepEqual(await after(), ['burstable/podb 1024', 'burstable 2048'])
    await weights.stop()
  })
})
