// What followers and guests say of the quorum: they pass on the answers of a full peer.
import { equal, match } from 'node:assert/strict'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { zoneOf } from '../../../node/objects/node-address.ts'
import type { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { named, upWithFollowers } from './followers.ts'

describe('e2e / no quorum, through followers and guests', function () {
  this.timeout(400_000)
  let cluster: TestCluster

  async function isOneSite(): Promise<boolean> {
    const { items } = await cluster.get<{ items: Node[] }>('nodes')
    const zones = new Set(items.map(zoneOf))
    return zones.size === 1 && !zones.has(undefined)
  }

  before(async () => {
    cluster = await upWithFollowers('--peers', '4', '--guests', '1')
    // A node whose first paths were relayed has a site of its own until it has found the others in its LAN.
    await eventually('all nodes to be in one site', isOneSite, 30_000)
  })
  after(() => cluster?.purge())

  it('doctor on a follower has the single points of failure, and kubectl warns through both', async () => {
    const [follower = ''] = await named(cluster, 'peer-1', 'follower')
    const [guest = ''] = await named(cluster, 'peer-1', 'guest')
    const doctor = await cluster.shoal('doctor', '--data-dir', cluster.dataDirectory(follower))
    match(doctor.stdout, /if one node or line fails:\n {2}site .*: survives any one/)
    const warningThrough = async (name: string): Promise<string> => {
      const server = ['--server', `https://${cluster.address(name)}:6443`, '--tls-server-name', 'kubernetes']
      return (await cluster.kubectlOn(follower, ['get', 'nodes', ...server])).stderr
    }
    equal(await warningThrough(follower), '')
    const voters = await named(cluster, 'peer-1', 'leader', 'voter')
    await Promise.all(voters.slice(1).map((name) => cluster.local.killMachine(name)))
    for (const name of [follower, guest]) {
      await eventually(`a warning through ${name}`, async () => /no quorum/.test(await warningThrough(name)), 90_000)
    }
  })
})
