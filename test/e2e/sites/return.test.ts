// A server with a deployed project and visitors loses sight of its home, and finds it again: the same Pods serve all
// along. When only one box is left, the server has the vote, also after a reboot.
import { deepEqual, equal } from 'node:assert/strict'
import { isAwaited } from '../../../node/objects/pods/retention.ts'
import { daemonHangs, lineDrops } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { Site, until } from '../../bench/parts/uptime/site.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { shutDown } from '../../support/clusters/shutting-down.ts'

describe('e2e / sites / return', function () {
  this.timeout(400_000)
  let site: Site

  before(async () => {
    site = await Site.open(oneHome)
  })
  after(() => site?.close())

  async function servingContainers(): Promise<readonly unknown[]> {
    return (await site.pods()).filter(isPodReady).map(({ status }) => status?.containerStatuses?.[0]?.containerID)
  }

  const homeHasReplaced = () =>
    until('the home to replace the web Pod', async () => {
      const { stdout } = await site.cluster.kubectlOn('peer-2', ['get', 'pods', '--namespace=shop', '--output=json'])
      const items: readonly Pod[] = JSON.parse(stdout).items
      return items.some(isAwaited) && items.some(({ spec, status }) => spec?.nodeName !== site.server && status?.podIP)
    })

  for (const fault of [lineDrops('peer-2'), daemonHangs]) {
    it(`${fault.name}: the Pods that served stay, and no request fails`, async () => {
      const before = await servingContainers()
      const { unexpected, lostRows } = await site.measure(() => fault.run(site, homeHasReplaced))
      deepEqual(await servingContainers(), before)
      deepEqual({ unexpected, lostRows }, { unexpected: [], lostRows: 0 })
    })
  }

  it('the server has a quorum after a reboot during which its only box was switched off', async () => {
    const { cluster, server } = site
    await site.shoal('peer', 'remove', 'peer-3', '--force', '--keep-keys')
    await until('the server to vote alone', async () => {
      const { leader, peers } = await cluster.local.status(server)
      return leader === server && peers.some(({ name, role }) => name === 'peer-2' && role === 'learner')
    })
    await shutDown(cluster, server)
    await cluster.local.killMachine(server)
    await cluster.local.killMachine('peer-2')
    await cluster.local.startMachine(server)
    await until('the server to lead', async () => (await cluster.local.status(server)).leader === server)
    equal((await cluster.kubectlOn(server, ['create', 'configmap', 'alone'])).stderr, '')
  })
})
