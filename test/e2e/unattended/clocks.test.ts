// Real daemons whose machines' clocks are wrong, and the real kubectl with the kubeconfig that it had from the start.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { podOn, setClock, stampDaysOff, withOwnClocks } from '../../support/clusters/faked-clocks.ts'

const dayMs = 86_400_000
const patienceMs = 120_000
const guest = 'peer-4'

describe('e2e / unattended / clocks', function () {
  this.timeout(400_000)
  let cluster: TestCluster

  before(async () => {
    cluster = await withOwnClocks(() => TestCluster.up('--guests', '1'))
  })
  after(() => cluster?.purge())

  const certificateDaysLeft = (name: string): number => {
    const certificate = new X509Certificate(readFileSync(join(cluster.dataDirectory(name), 'certificates/serving.crt')))
    return Math.round((certificate.validToDate.getTime() - Date.now()) / dayMs)
  }

  it('the leader and a guest 100 days ahead, and a peer that starts in 1970: all work, nothing has a wrong time, and they are named', async () => {
    const { leader } = await cluster.local.status()
    const [behind = '', right = ''] = cluster.others(leader)
    for (const name of [leader, guest]) setClock(cluster, name, 100 * dayMs)
    setClock(cluster, behind, dayMs - Date.now())
    await Promise.all(
      [behind, guest].map((name) => cluster.whileDown(name, () => undefined).then(() => cluster.member(name))),
    )
    await eventually(
      'status to name them',
      async () => {
        const { stdout } = await cluster.shoal('status', '--data-dir', cluster.dataDirectory(behind))
        return stdout.match(/its clock is (100 days ahead of|\d+ years behind) the cluster's time/g)?.length === 3
      },
      patienceMs,
    )
    match(
      (await cluster.shoal('doctor', '--data-dir', cluster.dataDirectory(right))).stdout,
      new RegExp(`the clock of ${leader} is 100 days ahead of the cluster's time`),
    )
    await cluster.apply([leader, behind, guest].map((name) => podOn(name)).join(''))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod', '--all', `--timeout=${patienceMs}ms`])
    for (const [through, pod] of [
      [leader, behind],
      [behind, guest],
      [right, leader],
    ] as const) {
      const { stdout, stderr } = await cluster.kubectlOn(through, ['logs', pod])
      equal(stdout, 'begun\n', stderr)
    }
    const stamps =
      (await cluster.kubectl.ok(['get', 'pods,nodes,events,leases', '-A', '-o', 'json'])).match(
        /\d{4}-\d\d-\d\dT[\d:.]+Z/g,
      ) ?? []
    ok(stamps.length > 50)
    deepEqual(
      stamps.filter((stamp) => Math.abs(Date.parse(stamp) - Date.now()) > 3_600_000),
      [],
    )
    deepEqual(cluster.names.map(certificateDaysLeft), [90, 90, 90, 90])
  })

  it('all 100 days ahead, then right again: kubectl works all along, and time and certificates come back', async () => {
    for (const days of [100, 0]) {
      for (const name of cluster.names) setClock(cluster, name, days * dayMs)
      await eventually(
        `objects to be ${days} days ahead`,
        async () => (await stampDaysOff(cluster)) === days,
        patienceMs,
      )
      await eventually(
        'new certificates',
        () => cluster.names.every((name) => certificateDaysLeft(name) === 90 + days),
        patienceMs,
      )
      await eventually(
        'logs of the guest',
        async () => (await cluster.kubectl.run(['logs', guest])).stdout === 'begun\n',
        patienceMs,
      )
    }
    ok(cluster.names.some((name) => cluster.log(name).includes('the agreed time lay in the future, and was set back')))
    deepEqual(cluster.crashes(), [])
  })
})
