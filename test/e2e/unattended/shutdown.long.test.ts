// Shutdowns where no third machine helps: of the one that votes in a cluster of two, and of a cluster of one.
import { deepEqual, equal } from 'node:assert/strict'
import { freshHome, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { shutDown, webOn } from '../../support/shutting-down.ts'

const patienceMs = 90_000

describe('e2e / unattended / shutdown of small clusters', function () {
  this.timeout(300_000)
  let cluster: TestCluster
  afterEach(() => cluster?.purge())

  it('of two machines the other votes in its place, in both directions', async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '2')
    for (const round of ['first', 'second']) {
      const { leader } = await cluster.local.status()
      const [other = ''] = cluster.others(leader)
      await shutDown(cluster, leader)
      await cluster.local.killMachine(leader)
      equal((await cluster.kubectlOn(other, ['create', 'configmap', round])).stderr, '')
      await cluster.local.startMachine(leader)
      await eventually('it to stand by again', async () => {
        const back = (await cluster.local.status(other)).peers.find(({ name }) => name === leader)
        return back?.role === 'learner' && back.state === 'alive' && back.trouble === undefined
      }, patienceMs)
    }
  })

  it('on the only machine the same Pods run again after the boot', async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '1')
    await cluster.apply(webOn('peer-1'))
    const ready = () => eventually('the Pod', async () => (await cluster.readyPods('app=web-svr').catch(() => []))[0], patienceMs)
    const before = await ready()
    await shutDown(cluster, 'peer-1')
    equal((await cluster.pods('app=web-svr'))[0]?.status?.containerStatuses?.[0]?.state?.waiting?.reason, 'NodeShutdown')
    await cluster.local.killMachine('peer-1')
    await cluster.local.startMachine('peer-1')
    await ready()
    const after = await cluster.pods('app=web-svr')
    deepEqual(after.map(({ metadata, status }) => [metadata.uid, status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode]), [[before.metadata.uid, 0]])
  })
})
