// Machines that move, routers that restart, lines that fail and a server that is lost, with real routers and real
// containers: the Node keeps its name, its InternalIP and its Pods. How fast is measured by `shoal bench tunnel`.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { goodLine } from '../../../node/cli/machines/line-quality.ts'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import type { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Homes } from '../../support/clusters/homes.ts'
import { pairsOf, pathsBecome } from '../../support/clusters/paths.ts'
import { PodEach } from '../../support/clusters/pod-each.ts'

const [server, laptop, box] = ['peer-1', 'peer-2', 'peer-3']

describe('e2e / moving machines', function () {
  this.timeout(120_000)
  let homes: Homes
  let cluster: TestCluster
  let pods: PodEach

  const addressOf = async (name: string, type: string) =>
    (await cluster.get<Node>('node', name)).status?.addresses?.find((one) => one.type === type)?.address
  const standing = async () => ({
    internal: await Promise.all(cluster.names.map((name) => addressOf(name, 'InternalIP'))),
    pods: (await cluster.pods('app=each')).map(({ metadata, status }) => [
      metadata.uid,
      status?.podIP,
      status?.containerStatuses?.[0]?.restartCount,
    ]),
  })
  const writesOn = (name: string) =>
    eventually(
      `a write on ${name}`,
      async () => {
        const { stdout } = await cluster.shoal('token', 'create', '--data-dir', cluster.dataDirectory(name))
        return stdout.includes('shoal1.')
      },
      60_000,
    )
  let atFirst: Awaited<ReturnType<typeof standing>>

  before(async function () {
    this.timeout(240_000)
    homes = await Homes.up(['public', 'restricted', 'restricted'])
    cluster = homes.cluster
    pods = await PodEach.start(cluster)
    atFirst = await standing()
    await pathsBecome(cluster, { 'peer-2 peer-3': 'punched' })
  })
  after(() => homes?.purge())

  it('another address by DHCP: its daemon runs on, its kubelet is reached, and its ExternalIP follows', async () => {
    const pid = (await cluster.local.pids()).get(laptop)?.pid
    await homes.move(laptop)
    await pods.reach(cluster.names)
    equal((await cluster.kubectlOn(server, ['logs', laptop])).stdout, `serving on ${laptop}\n`)
    await eventually(
      'the new ExternalIP',
      async () => (await addressOf(laptop, 'ExternalIP')) === homes.lanAddress(laptop),
      30_000,
    )
    equal((await cluster.local.pids()).get(laptop)?.pid, pid)
  })

  it('a router that restarts, and one with a new public address: the homes get their direct path back', async () => {
    await homes.restartRouter(box)
    await pods.reach(cluster.names)
    await homes.readdressRouter(box)
    await pods.reach(cluster.names)
    await pathsBecome(cluster, { 'peer-2 peer-3': 'punched' }, 60_000)
    match(
      await cluster.inside(laptop, 'wg', 'show', 'shoal.wg', 'endpoints'),
      new RegExp(`${homes.publicAddress(box)}:`),
    )
  })

  it('a laptop that sleeps and wakes in the other home takes the LAN and the zone there, and its own again when it leaves', async () => {
    const zoneOf = async (name: string) =>
      (await cluster.get<Node>('node', name)).metadata.labels?.['topology.kubernetes.io/zone']
    await homes.sleep(laptop)
    await eventually(
      'its death',
      async () => (await cluster.local.status(server)).peers.find(({ name }) => name === laptop)?.state === 'dead',
      30_000,
    )
    await homes.moveBeside(laptop, box)
    await homes.wake(laptop)
    await pods.reach(cluster.names)
    await writesOn(laptop)
    await pathsBecome(cluster, { 'peer-2 peer-3': 'lan' })
    await eventually('one zone', async () => (await zoneOf(laptop)) === (await zoneOf(box)), 30_000)
    await homes.moveTo(laptop, 'restricted')
    await pathsBecome(cluster, { 'peer-2 peer-3': 'punched' }, 60_000)
    await eventually('two zones', async () => (await zoneOf(laptop)) !== (await zoneOf(box)), 30_000)
  })

  it('a home whose line is gone serves its own Pods, and is back when the line is', async () => {
    await homes.setLine(box, false)
    await eventually(
      'its death',
      async () => (await cluster.local.status(server)).peers.find(({ name }) => name === box)?.state === 'dead',
      30_000,
    )
    match(
      await cluster.inside(box, 'curl', '--noproxy', '*', '-s', '-m', '5', `http://${pods.address(box)}:8080/`),
      /^peer-3 /,
    )
    match(
      await pods.run(box, 'busybox', 'nslookup', 'kubernetes.default.svc.cluster.local', '10.96.0.10'),
      /10\.96\.0\.1\b/,
    )
    match(
      (await cluster.shoal('doctor', '--data-dir', cluster.dataDirectory(box))).stdout,
      /no path between peer-1 and peer-3.*port 7447 of peer-1 \(198\.51\.100\.1:7447\) is closed/,
    )
    await homes.setLine(box, true)
    await pods.reach(cluster.names)
    await writesOn(box)
    deepEqual(await standing(), atFirst)
  })

  it('at 300 ms with 2 % loss nobody is taken for dead, and nobody is elected', async () => {
    await eventually(
      'all to be alive',
      async () => (await cluster.local.status(server)).peers.every(({ state }) => state === 'alive'),
      30_000,
    )
    await homes.shapeLine(box, { delayMs: 150, lossPercent: 2 })
    await eventually(
      'the round trip to be measured',
      async () => ((await pairsOf(cluster))['peer-1 peer-3']?.roundTripMs ?? 0) >= 300,
      30_000,
    )
    const { term } = await cluster.local.status(server)
    const states = new Set<string>()
    for (let round = 0; round < 8; round++) {
      await writesOn(box)
      for (const name of cluster.names)
        for (const { state } of (await cluster.local.status(name)).peers) states.add(state)
    }
    doesNotMatch([...states].join(), /dead/)
    equal((await cluster.local.status(server)).term, term)
    await homes.shapeLine(box, goodLine)
  })

  it('without the server the two homes keep their path and their majority', async () => {
    await pathsBecome(cluster, { 'peer-2 peer-3': 'punched' }, 90_000)
    await cluster.local.killMachine(server)
    await writesOn(laptop)
    await writesOn(box)
    await pods.reach([laptop, box])
  })

  it('after a power cut all are back, with new addresses but for the server', async () => {
    for (const name of [laptop, box]) {
      await cluster.local.killMachine(name)
      await homes.move(name)
      await homes.readdressRouter(name)
    }
    for (const name of [laptop, box, server]) await cluster.local.startMachine(name)
    for (const name of cluster.names) await writesOn(name)
    await pods.find()
    await pods.reach(cluster.names)
    const now = await standing()
    deepEqual([now.internal, now.pods.map(([uid]) => uid)], [atFirst.internal, atFirst.pods.map(([uid]) => uid)])
  })
})
