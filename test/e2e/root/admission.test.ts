// Machines on which people type `shoal init` and `shoal join` themselves: networks that overlap a range are refused
// with the remedy, an invitation carries a DNS name, and a machine with a copy of another one's disk does not take its
// place.
import { deepEqual, equal, match } from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { parseInvitation } from '../../../node/identity/invitation.ts'
import type { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Homes } from '../../support/clusters/homes.ts'
import { pathsBecome } from '../../support/clusters/paths.ts'

const [server, home, clone] = ['peer-1', 'peer-2', 'peer-3']
const name = 'server.example.test'

describe('e2e / admission of machines', function () {
  this.timeout(120_000)
  let homes: Homes
  let cluster: TestCluster
  let invitation = ''
  const on = (machine: string, ...args: readonly string[]) =>
    cluster.shoal(...args, '--data-dir', cluster.dataDirectory(machine))

  /** What the name server would say. */
  async function resolveName(): Promise<void> {
    for (const machine of cluster.names) {
      await cluster.inside(
        machine,
        'sh',
        '-ec',
        `echo '${homes.publicAddress(server)} ${name}' > /run/hosts; mountpoint -q /etc/hosts && [ /etc/hosts -ef /run/hosts ] || mount --bind /run/hosts /etc/hosts`,
      )
    }
  }

  before(async () => {
    homes = await Homes.up(['public', 'restricted', 'restricted'], '--apart')
    cluster = homes.cluster
    await resolveName()
  })
  after(() => homes?.purge())

  it('init refuses a range that overlaps a network of the machine, and names a free one', async () => {
    await cluster.inside(server, 'ip', 'addr', 'add', '10.244.0.77/24', 'dev', 'eth0')
    const { status, stderr } = await on(server, 'init')
    await cluster.inside(server, 'ip', 'addr', 'del', '10.244.0.77/24', 'dev', 'eth0')
    match(`${status} ${stderr}`, /^[12] .*10\.244\.0\.77\/24 on eth0 overlaps 10\.244\.0\.0\/14.*--pod-range \d/)
    equal((await cluster.local.daemonState(server)).state, 'fresh')
  })

  it('invitations, kubeconfigs and certificates carry the DNS name that a daemon was given', async () => {
    await cluster.whileDown(server, async () => {
      const daemon = [
        process.execPath,
        join(import.meta.dirname, '../../../node/main.ts'),
        'init',
        '--name',
        server,
        '--address',
        name,
        '--cni-dir',
        '/var/lib/shoal/cni',
      ]
      await cluster.inside(server, 'sh', '-c', 'setsid "$@" >> /var/log/daemon.log 2>&1 < /dev/null &', 'sh', ...daemon)
      await cluster.member(server)
    })
    invitation = (await on(server, 'token', 'create', '--uses', '2')).stdout.trim()
    match(parseInvitation(invitation).addresses[0] ?? '', /^\/dns4\/server\.example\.test\/tcp\/7447\/p2p\//)
    const kubeconfig = (await on(server, 'kubeconfig')).stdout
    match(kubeconfig, /server: https:\/\/server\.example\.test:6443/)
    const addresses = () =>
      cluster.inside(
        home,
        cluster.kubectlPath,
        '--kubeconfig',
        cluster.file('named', kubeconfig),
        '--cache-dir',
        '/run/cache',
        'get',
        'nodes',
        '-o',
        'jsonpath={..addresses}',
      )
    await eventually(
      'the Node with its name',
      async () => (await addresses()).includes(`"address":"${name}","type":"ExternalDNS"`),
      30_000,
    )
  })

  it('join refuses a machine whose network overlaps a range, and does not use the invitation up', async () => {
    await cluster.inside(home, 'ip', 'addr', 'add', '10.96.0.77/24', 'dev', 'eth0')
    const { stderr } = await on(home, 'join', invitation)
    await cluster.inside(home, 'ip', 'addr', 'del', '10.96.0.77/24', 'dev', 'eth0')
    match(stderr, /10\.96\.0\.77\/24 on eth0 overlaps 10\.96\.0\.0\/16/)
    match((await on(server, 'token', 'list')).stdout, /\s2\s/)
    equal((await on(home, 'join', invitation)).status, 0)
    await pathsBecome(cluster, { 'peer-1 peer-2': 'direct' })
  })

  it('a home finds the server by its name after that has got another address', async () => {
    await homes.move(server)
    await resolveName()
    await eventually(
      'the new endpoint',
      async () =>
        (await cluster.inside(home, 'wg', 'show', 'shoal.wg', 'endpoints')).includes(`${homes.publicAddress(server)}:`),
      60_000,
    )
    await pathsBecome(cluster, { 'peer-1 peer-2': 'direct' })
  })

  it('a copy of a machine stays out of the tunnel, and status names it', async () => {
    await cluster.whileDown(clone, () => {
      for (const file of ['peer.key', 'cluster.json', 'certificates', 'log'])
        cpSync(join(cluster.dataDirectory(home), file), join(cluster.dataDirectory(clone), file), { recursive: true })
    })
    await eventually(
      'status to name the copy',
      async () => /another machine \(203\.0\.113\.2\) showed the key/.test((await on(server, 'status')).stdout),
      90_000,
    )
    await pathsBecome(cluster, { 'peer-1 peer-2': 'direct' })
    match(
      await cluster.inside(server, 'wg', 'show', 'shoal.wg', 'endpoints'),
      new RegExp(`${homes.publicAddress(home)}:`),
    )
    deepEqual(await cluster.inside(clone, 'wg', 'show', 'shoal.wg', 'peers'), '')
  })
})
