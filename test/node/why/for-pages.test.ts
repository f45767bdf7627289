// The dashboard's list of what needs attention, from real objects.
import { deepEqual } from 'node:assert/strict'
import { SharedObjects } from '../../../node/client/shared-objects.ts'
import { storedWorld } from '../../../node/notify/survey.ts'
import { stoppedKey } from '../../../node/objects/pods/projects.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { rootProblems, whyAll } from '../../../node/why/for-pages.ts'
import { deployment, ingress, pod, service, SmallCluster } from '../cli/why/small-cluster.ts'

describe('why / root problems', function () {
  this.timeout(120_000)
  let cluster: SmallCluster
  before(async () => {
    cluster = await SmallCluster.start()
  })
  after(() => cluster.stop())

  function problemsIn(namespace: string) {
    const { store } = cluster.api.server.storage
    const world = storedWorld({ store, objects: new SharedObjects(), clock: systemClock() })
    return rootProblems(whyAll([namespace], world)).map(({ subject }) => `${subject.kind.kind} ${subject.name}`)
  }

  it('names a stopped workload once, and not its Services', async () => {
    await cluster.fill('stopped', deployment('db', 0) + service('db') + service('db-ip', 'db'))
    const metadata = { annotations: { [stoppedKey]: '1' } }
    await cluster.patch('/apis/apps/v1/namespaces/stopped/deployments/db', { metadata })
    await cluster.says(['svc/db', '-n', 'stopped'], /^No Pod has the labels[^]*shoal stop/)
    deepEqual(problemsIn('stopped'), ['Deployment db'])
  })

  it('names only the node for Pods that can run nowhere else', async () => {
    await cluster.patch('/api/v1/nodes/n2', { metadata: { labels: { stick: 'zigbee' } } })
    await cluster.patch('/api/v1/nodes/n2/status', { status: { conditions: [{ type: 'Ready', status: 'False' }] } })
    const pinned = pod('hub', '', 'nodeSelector: {stick: zigbee}')
    await cluster.fill('home', pinned + service('hub') + ingress('hub', 'hub.test', 'hub'))
    await cluster.says(['hub', '-n', 'home'], /Its Node n2 is not Ready/)
    await cluster.says(['ing/hub', '-n', 'home'], /Its Node n2 is not Ready/)
    deepEqual(problemsIn('home'), ['Node n2'])
  })
})
