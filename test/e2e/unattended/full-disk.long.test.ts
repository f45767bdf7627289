// Real peers on small disks that run out of bytes or of inodes: what is refused and in which words, that deletions go
// on from the reserve, also in a daemon that starts on the full disk, and that all goes on by itself once there is
// room.
import { equal, match, ok } from 'node:assert/strict'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { isCreated, freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const patienceMs = 90_000
const wholeReserve = 'reserve-segment-1 reserve-segment-2 reserve-spare-1 reserve-spare-2'

const app = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: app, namespace: doomed }
spec:
  replicas: 2
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, '100000'] }]
`

const reserveOf = async (cluster: TestCluster, name: string): Promise<string> =>
  (await cluster.inside(name, 'ls', '/var/lib/shoal/log'))
    .split('\n')
    .filter((file) => file.startsWith('reserve-'))
    .join(' ')

async function withApp(cluster: TestCluster): Promise<void> {
  await cluster.kubectl.ok(['create', 'namespace', 'doomed'])
  await cluster.apply(app)
  await cluster.kubectl.ok(['-n', 'doomed', 'rollout', 'status', 'deployment/app', '--timeout=80s'])
}

describe('e2e / unattended / the full disk of a lone peer', function () {
  this.timeout(300_000)
  const name = 'peer-1'
  let cluster: TestCluster

  before(async () => {
    cluster = await TestCluster.upIn(freshHome(), '--peers', '1')
    await cluster.onSmallDisk(name)
  })
  beforeEach(() =>
    eventually('the whole reserve', async () => (await reserveOf(cluster, name)) === wholeReserve, patienceMs),
  )
  after(() => cluster?.purge())

  const pressure = async (): Promise<string | undefined> =>
    (await cluster.get<Node>('node', name)).status?.conditions?.find(
      ({ type, status }) => type === 'DiskPressure' && status === 'True',
    )?.message
  const takesWrites = (object: string): Promise<unknown> =>
    eventually('a write', async () => isCreated(await cluster.kubectl.run(['create', 'configmap', object])), patienceMs)

  it('without inodes: says so, starts, and deletes', async () => {
    await cluster.kubectl.ok(['create', 'configmap', 'old'])
    const fill = (): Promise<string> =>
      cluster.inside(
        name,
        'sh',
        '-c',
        'mkdir -p /run/small/many; cd /run/small/many; while mktemp -p . > /dev/null 2>&1; do :; done',
      )
    await fill()
    match(
      (await cluster.kubectl.run(['create', 'configmap', 'new'])).stderr,
      /the disk under \/var\/lib\/shoal on peer-1 has no inodes left/,
    )
    await cluster.whileDown(name, async () => void (await fill()))
    await cluster.member(name)
    await cluster.kubectl.ok(['delete', 'configmap', 'old'])
    await cluster.inside(name, 'rm', '-r', '/run/small/many')
    await takesWrites('new')
  })

  it('without bytes: refusal, status, doctor and Node name the disk, and a namespace is deleted while something goes on filling it', async () => {
    await eventually('no pressure', async () => (await pressure()) === undefined, patienceMs)
    await withApp(cluster)
    const makeRoom = await cluster.fillDisk(name)
    const words =
      /the disk under \/var\/lib\/shoal on peer-1 is full: the cluster takes only deletions and small changes until there is room/
    match((await cluster.kubectl.run(['create', 'configmap', 'refused'])).stderr, words)
    match((await cluster.shoal('status')).stdout, words)
    match((await cluster.shoal('doctor')).stdout, words)
    await eventually(
      'the Node to say it',
      async () => (await pressure()) === 'the disk under /var/lib/shoal on peer-1 is full',
      patienceMs,
    )
    await cluster.whileDown(name, async () => void (await cluster.fillDisk(name)))
    await cluster.member(name)
    await cluster.fillDisk(name)
    await cluster.kubectl.ok(['delete', 'namespace', 'doomed', '--timeout=80s'])
    await makeRoom()
    await takesWrites('taken')
    await eventually(
      'the whole reserve again',
      async () => (await reserveOf(cluster, name)) === wholeReserve,
      patienceMs,
    )
  })
})

describe('e2e / unattended / full disks of three peers', function () {
  this.timeout(300_000)
  let cluster: TestCluster

  before(async () => {
    cluster = await TestCluster.up()
    for (const name of cluster.names) await cluster.onSmallDisk(name)
    await withApp(cluster)
  })
  after(() => cluster?.purge())

  it('a full leader hands over and refuses nothing; with a second one, a peer with room names both, and deletes', async () => {
    const { leader } = await cluster.local.status()
    const [second = '', well = ''] = cluster.others(leader)
    const create = (through: string, name: string) => cluster.kubectlOn(through, ['create', 'configmap', name])
    const seen = () => cluster.local.status(well)
    const makeRoom = await cluster.fillDisk(leader)
    await eventually(
      'another leader, and the works elsewhere',
      async () => {
        const status = await seen()
        return ![leader, ''].includes(status.leader) && status.works.every(({ peer }) => peer !== leader)
      },
      patienceMs,
    )
    match(
      (await seen()).peers.find(({ name }) => name === leader)?.trouble ?? '',
      /is full: it goes on from its reserve/,
    )
    for (const through of cluster.names) equal((await create(through, `through-${through}`)).stderr, '')
    await cluster.fillDisk(second)
    await eventually(
      'the second to be known',
      async () => (await seen()).peers.filter(({ trouble }) => trouble?.includes('only deletions')).length === 2,
      patienceMs,
    )
    const { stderr } = await create(well, 'refused')
    for (const name of [leader, second]) ok(stderr.includes(`the disk under /var/lib/shoal on ${name} is full`), stderr)
    equal((await cluster.kubectlOn(well, ['delete', 'namespace', 'doomed', '--timeout=80s'])).status, 0)
    await makeRoom()
    await eventually('a write', async () => (await create(well, 'taken')).status === 0, patienceMs)
  })
})
