// How often a machine looks at an upgrade that is over: its wish stays for ever.
import { deepEqual } from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { silentLogger } from '../../../node/base/logger.ts'
import { fewMachines } from '../../../node/base/many.ts'
import { newWish } from '../../../node/control/upgrade-routes.ts'
import { looksWithoutWish, upgradeLookMs } from '../../../node/upgrade/limits.ts'
import { wishWrites } from '../../../node/upgrade/records.ts'
import { Upgrader } from '../../../node/upgrade/upgrader.ts'
import { AgreedTable } from '../../support/peer/agreed-table.ts'
import { ManualClock } from '../../support/manual-clock.ts'

/** Of a cluster that has grown to so many machines since it was upgraded one at a time. */
async function looksWith(machines: number): Promise<number> {
  const table = new AgreedTable()
  const { store } = table
  for (let number = 0; number < machines; number++) table.member(`m${number}`, 'peer')
  const wish = newWish(
    { id: 'new', version: 'new', level: 9, processor: 'x64' },
    { hash: 'cd'.repeat(32), sizeBytes: 9 },
    [],
    0,
  )
  table.write(...wishWrites(store, { ...wish, reached: true }))
  const clock = new ManualClock()
  let looks = 0
  const members = (): [] => {
    looks++
    return []
  }
  const upgrader = new Upgrader({
    store,
    clock,
    logger: silentLogger,
    self: 'm0',
    isPartial: false,
    members,
    commit: (transaction) => table.commit(transaction),
    station: () => Promise.resolve(undefined),
    fetch: () => Promise.resolve(false),
  })
  await upgrader.start()
  for (let beat = 0; beat < looksWithoutWish; beat++) {
    clock.advance(upgradeLookMs)
    await turn()
  }
  await upgrader.stop()
  return looks
}

describe('upgrade / at rest', () => {
  it('a cluster that has grown large looks seldom at the upgrade that it had when it was small', async () => {
    deepEqual([await looksWith(fewMachines), await looksWith(fewMachines + 1)], [looksWithoutWish, 1])
  })
})
