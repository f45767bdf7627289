// Real peers shut down in order, under clients that count failed requests. The script of the unit runs on their
// machines, with a systemctl of the test's own that only says that the system stops; then the machine is killed.
// test/machines has the same with the real systemd.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { join } from 'node:path'
import type { Node, Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { shutDown, webOn } from '../../support/clusters/shutting-down.ts'

const examples = join(import.meta.dirname, '../../../docs/examples')
const patienceMs = 90_000

const bare = (node: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: bare, labels: { app: bare } }
spec:
  nodeName: ${node}
  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'trap "exit 0" TERM; sleep 100000 & wait'] }]
`

describe('e2e / unattended / shutdown', function () {
  this.timeout(240_000)
  let cluster: TestCluster

  before(async () => {
    cluster = await TestCluster.up()
  })
  after(() => cluster?.purge())

  it('the leader, with the only Pod of a site: no request fails, and after the boot its bare Pod runs again', async () => {
    const { leader } = await cluster.local.status()
    const [other = '', third = ''] = cluster.others(leader)
    await cluster.apply(`${webOn(leader)}---${bare(leader)}`)
    await cluster.kubectl.ok([
      'apply',
      ...['clusterip', 'ingress', 'lb'].flatMap((part) => ['-f', join(examples, `web-svr-${part}.yaml`)]),
    ])
    const port = (await cluster.get<Service>('service', 'web-svr-lb')).spec?.ports?.[0]?.nodePort ?? 0
    await cluster.serves(cluster.names, port, patienceMs)
    const byIngress = async (): Promise<boolean> =>
      (await cluster.local.fetch(cluster.address(third), 80, '/', 5_000, 'web.example.test')).ok
    await eventually('the Ingress', byIngress, patienceMs)
    await eventually('the bare Pod', async () => (await cluster.readyPods('app=bare')).length === 1, patienceMs)
    equal((await cluster.pods('app=web-svr'))[0]?.spec?.nodeName, leader)

    const failures: string[] = []
    const done = new AbortController()
    const ask = async (): Promise<void> => {
      for (let count = 0; !done.signal.aborted; count++) {
        if (!(await byIngress())) failures.push('Ingress')
        const { status, stderr } = await cluster.kubectlOn(other, ['create', 'configmap', `written-${count}`])
        if (status !== 0) failures.push(stderr)
      }
    }
    const [asking, requests] = [ask(), cluster.requests(other, port)]
    await shutDown(cluster, leader)
    const status = await cluster.local.status(other)
    ok(status.leader !== leader && status.works.every(({ peer }) => peer !== leader))
    const ready = (await cluster.get<Node>('node', leader)).status?.conditions?.find(({ type }) => type === 'Ready')
    deepEqual([ready?.status, ready?.message], ['False', 'node is shutting down'])
    ok(
      !(await cluster.kubectl.ok(['get', 'endpointslice', 'kubernetes', '-o', 'json'])).includes(
        `"${(await cluster.get<Node>('node', leader)).status?.addresses?.[0]?.address}"`,
      ),
    )
    await cluster.local.killMachine(leader)
    const seenByOther = async (...args: readonly string[]): Promise<string> =>
      (await cluster.kubectlOn(other, ['get', ...args])).stdout
    await eventually(
      'the others to know',
      async () => (await seenByOther('node', leader, '-o', 'json')).includes('node.kubernetes.io/unreachable'),
      patienceMs,
    )
    done.abort()
    const [{ good, failures: failed }] = await Promise.all([requests.stop(), asking])
    deepEqual([...failures, ...failed], [])
    ok(good > 0)

    await cluster.local.startMachine(leader)
    const back = await eventually(
      'the bare Pod again',
      async () => {
        const pod: Pod = JSON.parse(await seenByOther('pod', 'bare', '-o', 'json'))
        return isPodReady(pod) ? pod : undefined
      },
      patienceMs,
    )
    equal(back.status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode, 0)
    equal((await seenByOther('pods', '-o', 'name')).trim().split('\n').length, 2)
  })
})
