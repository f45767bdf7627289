// A project that the released version has deployed keeps its Pods and rows through the upgrade, and then keeps serving
// without a quorum.
import { deepEqual, equal } from 'node:assert/strict'
import { isTied } from '../../../node/objects/pods/tie.ts'
import { lineDrops, restartDaemons } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { lasting } from '../../bench/parts/uptime/scenarios.ts'
import { Site, until } from '../../bench/parts/uptime/site.ts'
import { updateSources } from '../../bench/parts/uptime/sources.ts'

const releasedCommit = 'cdaa176993d8'

describe('e2e / sites / upgraded', () => {
  let site: Site

  before(async () => {
    site = await Site.open(oneHome, releasedCommit)
  })
  after(() => site?.close())

  const containers = async () => (await site.pods()).map(({ status }) => status?.containerStatuses?.[0]?.containerID)

  it('restarts nothing for the upgrade, nor for an unchanged deployment after it', async () => {
    const before = await containers()
    await updateSources(site.folder)
    const { unexpected, lostRows } = await site.measure(async () => {
      // The released daemon serves Ingress itself, so its end interrupts visitors.
      await site.downtime(() => restartDaemons(site))
      await until('the database to need no lease', async () => (await site.pods()).some(isTied))
      await site.deploy({})
    })
    deepEqual(await containers(), before)
    deepEqual(unexpected, [])
    equal(lostRows, 0)
  })

  it('loses no request when the line of the home drops', async () => {
    const { unexpected, lostRows } = await site.measure(lasting(site, lineDrops('peer-2')).run)
    deepEqual({ unexpected, lostRows }, { unexpected: [], lostRows: 0 })
  })
})
