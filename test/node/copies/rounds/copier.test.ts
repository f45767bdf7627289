// When the copier runs rounds, with a holder that is gone, so that none gets as far as restic.
import { deepEqual, equal } from 'node:assert/strict'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { holderFailed } from '../../../../node/copies/errors.ts'
import { Copier } from '../../../../node/copies/rounds/copier.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { CopiesBench, filesWith } from '../../../support/copies/bench.ts'
import { copiedVolume, makeAssignment } from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'
import { settle } from '../../../support/fake-api.ts'

describe('copies / rounds / copier', () => {
  let bench: CopiesBench
  let copier: Copier
  let known: () => PersistentVolume | undefined

  beforeEach(() => {
    bench = new CopiesBench()
    bench.holders.set('b', filesWith(bench.folderFiles('b'), { list: () => Promise.reject(holderFailed.make({ reason: 'b is gone' })) }))
    known = () => bench.volume
    copier = new Copier({ ...bench.deps, self: 'a', volumes: { get: (name) => (name === 'v' ? known() : undefined), list: () => [] } })
  })
  afterEach(async () => {
    await copier.stop()
    bench.remove()
  })

  it('tries again by itself, tells of the failure once, and stops no Pod for a holder that is gone', async () => {
    copier.consider(bench.volume)
    await eventually('the first attempt', () => bench.record.failures[0]?.tries === 1 && bench.api.clock.pending > 0)
    bench.api.clock.advance(6_000)
    await eventually('the second', () => bench.record.failures[0]?.tries === 2)
    deepEqual([bench.events, bench.instants], [['CopyFailed: No copy was brought to b: b is gone'], 0])
  })

  it('takes no round on a machine that returns, and does not know yet that its volume was replaced', async () => {
    const stale = bench.volume
    known = () => stale
    bench.api.change('/api/v1/persistentvolumes/v', () => copiedVolume({ assignment: makeAssignment({ holders: [], everyMs: undefined }) }))
    copier.consider(stale)
    await settle()
    await copier.stop()
    equal(bench.record.round, 0)
  })

  it('removes the cache of a volume that has gone while the daemon did not run', async () => {
    const cache = join(bench.directory, 'cache', 'gone')
    mkdirSync(join(cache, 'repository'), { recursive: true })
    await copier.start()
    await eventually('its removal', () => !existsSync(cache))
  })
})
