// A sample of `shoal bench uptime`: a server with a deployed project and visitors, and two boxes in one home that have
// the quorum between them. No request may fail while the server is well, and no row may be lost.
import { deepEqual } from 'node:assert/strict'
import { daemonCrashes, lineDrops, powerCut, upgrade } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { lasting } from '../../bench/parts/uptime/scenarios.ts'
import { Site } from '../../bench/parts/uptime/site.ts'

describe('e2e / sites / uptime', () => {
  let site: Site

  before(async () => {
    site = await Site.openOnDisks(oneHome)
  })
  after(() => site?.close())

  for (const fault of [lineDrops('peer-2'), daemonCrashes, upgrade, powerCut]) {
    it(fault.name, async () => {
      const { unexpected, lostRows } = await site.measure(lasting(site, fault).run)
      deepEqual({ unexpected, lostRows }, { unexpected: [], lostRows: 0 })
    })
  }
})
