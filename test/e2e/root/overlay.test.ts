// A cluster with VXLAN moves onto the tunnel while its Pods speak, turns back if a machine does not come along, and may
// go back later. It has ranges of its own, which Pods, Services, names and node ports must follow.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import type { Node, Service } from '../../../node/objects/generated/core-v1.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { PodEach, podPort } from '../../support/clusters/pod-each.ts'

describe('e2e / moving onto the tunnel', function () {
  this.timeout(240_000)
  let cluster: TestCluster
  let pods: PodEach

  const internal = async () =>
    (await cluster.get<{ items: Node[] }>('nodes')).items.map(
      ({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP')?.address,
    )
  const containers = async () =>
    (await cluster.pods('app=each')).map(({ status }) => status?.containerStatuses?.[0]?.containerID)
  const devices = async (name: string) =>
    (await cluster.inside(name, 'ip', '-brief', 'link'))
      .match(/shoal\.(vx|wg)/g)
      ?.sort()
      .join()
  const allHave = (wanted: string) =>
    eventually(
      `only ${wanted}`,
      async () => (await Promise.all(cluster.names.map(devices))).every((has) => has === wanted),
      30_000,
    )

  /** Each Pod asks the next one again and again while `work` runs; answers the requests that failed. */
  async function whileAsking(work: () => Promise<void>): Promise<readonly string[]> {
    let isOver = false
    const asking = cluster.names.map(async (from, at) => {
      const to = cluster.names[(at + 1) % cluster.names.length] ?? ''
      const failures: string[] = []
      while (!isOver) {
        if (!(await pods.get(from, to, '/', 5)).startsWith(to)) failures.push(`${from} to ${to}`)
        await new Promise((resolve) => setTimeout(resolve, 300))
      }
      return failures
    })
    await work().finally(() => {
      isOver = true
    })
    return (await Promise.all(asking)).flat()
  }

  before(async () => {
    cluster = await TestCluster.up(
      '--overlay',
      'vxlan',
      '--pod-range',
      '172.20.0.0/16',
      '--service-range',
      '172.21.0.0/24',
      '--node-ports',
      '20000-20009',
    )
    pods = await PodEach.start(cluster)
  })
  after(() => cluster?.purge())

  it('Pods, Services, names, node ports and the API have the ranges that init was given', async () => {
    match(pods.address('peer-2'), /^172\.20\./)
    await cluster.kubectl.ok(['expose', 'pod', 'peer-2', '--type=NodePort', '--port=80', `--target-port=${podPort}`])
    const { spec } = await cluster.get<Service>('service', 'peer-2')
    match(`${spec?.clusterIP} ${spec?.ports?.[0]?.nodePort}`, /^172\.21\.0\.\d+ 2000\d$/)
    await eventually('the Service by its name', async () =>
      (
        await cluster.kubectl.run([
          'exec',
          'peer-1',
          '--',
          'timeout',
          '2',
          'wget',
          '-qO-',
          'http://peer-2.default.svc.cluster.local',
        ])
      ).stdout.startsWith('peer-2'),
    )
    await cluster.serves(['peer-3'], spec?.ports?.[0]?.nodePort ?? 0, 10_000, 1)
    match(
      await pods.run(
        'peer-3',
        'curl',
        '--noproxy',
        '*',
        '-s',
        '--cacert',
        '/var/lib/shoal/certificates/authority.crt',
        'https://172.21.0.1/version',
      ),
      /gitVersion|Unauthorized/,
    )
  })

  it('doctor names a network that overlaps a range later, and a move onto an overlapping range is refused', async () => {
    await cluster.inside(
      'peer-1',
      'sh',
      '-c',
      'ip addr add 172.20.99.77/24 dev eth0; ip addr add 172.30.0.77/24 dev eth0',
    )
    const doctor = await cluster.shoal('doctor')
    const move = await cluster.shoal('overlay', 'wireguard', '--tunnel-range', '172.30.0.0/22')
    await cluster.inside(
      'peer-1',
      'sh',
      '-c',
      'ip addr del 172.20.99.77/24 dev eth0; ip addr del 172.30.0.77/24 dev eth0',
    )
    match(doctor.stdout, /broken: on peer-1, .*172\.20\.99\.77\/24.*172\.20\.0\.0\/16/)
    match(move.stderr, /the overlay was not changed: the network 172\.30\.0\.77\/24 of peer-1 overlaps/)
  })

  it('turns back if a machine does not come along', async () => {
    const before = await internal()
    await cluster.inside(
      'peer-2',
      'nft',
      'add table ip wall; add chain ip wall in { type filter hook input priority -500; }; add rule ip wall in udp dport 7447 drop',
    )
    const failures = await whileAsking(async () => {
      const { status, stderr } = await cluster.shoal('overlay', 'wireguard', '--timeout', '20')
      equal(status, 1)
      match(stderr, /peer-2 could not switch, so the cluster is back on VXLAN/)
    })
    await cluster.inside('peer-2', 'nft', 'delete table ip wall')
    deepEqual([failures, await internal()], [[], before])
    await allHave('shoal.vx')
    equal((await cluster.local.status()).network?.tunnel, undefined)
  })

  it('moves machine by machine: no request between Pods fails, and no container ends', async () => {
    const before = await containers()
    const failures = await whileAsking(async () => {
      const { status, stdout, stderr } = await cluster.shoal('overlay', 'wireguard')
      equal(status, 0, stdout + stderr)
      await allHave('shoal.wg')
    })
    deepEqual(
      [failures, await containers(), await internal()],
      [[], before, ['10.248.0.1', '10.248.0.2', '10.248.0.3']],
    )
    equal((await cluster.kubectlOn('peer-1', ['logs', 'peer-3'])).stdout, 'serving on peer-3\n')
    await eventually(
      'doctor to be content',
      async () => (await cluster.shoal('doctor')).stdout.startsWith('nothing is wrong'),
      30_000,
    )
    match((await cluster.shoal('overlay', 'wireguard')).stdout, /^All traffic/)
  })

  it('goes back when it is told to, and leaves nothing of the tunnel', async () => {
    const failures = await whileAsking(async () => equal((await cluster.shoal('overlay', 'vxlan')).status, 0))
    deepEqual([failures, await internal()], [[], cluster.names.map((name) => cluster.address(name))])
    await allHave('shoal.vx')
    doesNotMatch(
      await cluster.inside('peer-3', 'sh', '-c', 'ip route; ip -6 route; nft list tables; ls /var/lib/shoal'),
      /unreachable|tunnel/,
    )
    ok((await cluster.shoal('doctor')).stdout.startsWith('nothing is wrong'))
  })
})
