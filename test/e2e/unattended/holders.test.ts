// Trusted machines beyond the holders follow: they do for people all that a peer does, and one of them holds the state
// when a holder is lost.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Node, Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import type { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { named, pageOn, servesAs, shoalOn, upWithFollowers } from './followers.ts'

describe('e2e / holders and followers', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let followers: readonly string[]
  let follower: string

  before(async () => {
    cluster = await upWithFollowers()
    followers = await named(cluster, 'peer-1', 'follower')
    follower = followers[0] ?? ''
    await cluster.apply(pageOn(follower))
  })
  after(() => cluster?.purge())

  const serves = (host: string, port: number): Promise<unknown> =>
    eventually(
      `the page at ${host}:${port}`,
      async () => (await cluster.local.fetch(host, port)).body === 'followed\n',
      60_000,
    )

  it('two of five follow, are no guests, and are no endpoints of the API', async () => {
    equal(followers.length, 2)
    const { labels } = (await cluster.get<Node>('node', follower)).metadata
    deepEqual([labels?.['shoal.dev/follower'], labels?.['shoal.dev/guest']], ['true', undefined])
    const endpoints = await cluster.kubectl.ok([
      'get',
      'endpoints',
      'kubernetes',
      '-o',
      'jsonpath={.subsets[*].addresses[*].ip}',
    ])
    equal(endpoints.split(' ').length, 3)
  })

  it('a follower serves Ingress, and answers for a load balancer address', async () => {
    for (const name of followers) await serves(cluster.address(name), 80)
    await serves(
      await eventually(
        'an address',
        async () => (await cluster.get<Service>('service', 'page')).status?.loadBalancer?.ingress?.[0]?.ip,
      ),
      8080,
    )
  })

  it('kubectl and the commands work on it', async () => {
    await eventually(
      'kubectl at its address',
      async () => (await cluster.kubectlOn(follower, ['get', 'pod', 'page'])).status === 0,
      60_000,
    )
    const { peers, leader } = await cluster.local.status(follower)
    deepEqual(
      peers.filter(({ pid }) => pid !== undefined).map(({ name, role }) => [name, role]),
      [[follower, 'follower']],
    )
    ok(leader !== '')
    match(await shoalOn(cluster, follower, 'token', 'create'), /shoal/)
    const file = join(cluster.home, 'backup')
    await shoalOn(cluster, follower, 'backup', file)
    ok(statSync(file).size > 0)
    const refused = await cluster.shoal('peer', 'remove', 'nobody', '--data-dir', cluster.dataDirectory(follower))
    match(refused.stderr, /SHOAL_PEER_UNKNOWN/)
  })

  it('when a holder is lost a follower holds the state, and no container restarts', async () => {
    const container = async (): Promise<unknown> =>
      (await cluster.get<Pod>('pod', 'page')).status?.containerStatuses?.[0]?.containerID
    const before = await container()
    const [leader = ''] = await named(cluster, follower, 'leader')
    await cluster.local.killMachine(leader)
    const promoted = await eventually(
      'a successor',
      () => followers.find((name) => cluster.log(name).includes('this peer serves')),
      90_000,
    )
    await servesAs(cluster, promoted, 'peer')
    // It has its certificate as a holder signed while it starts, and may have to ask twice.
    await eventually(
      'kubectl at its address',
      async () => (await cluster.kubectlOn(promoted, ['get', 'pod', 'page'])).status === 0,
      60_000,
    )
    const word = await cluster.kubectlOn(promoted, ['get', 'secret', 'word', '-o', 'jsonpath={.data.word}'])
    equal(atob(word.stdout), 'followed', word.stderr)
    for (const name of followers) await serves(cluster.address(name), 80)
    deepEqual(
      await named(cluster, promoted, 'follower'),
      followers.filter((name) => name !== promoted),
    )
    equal(await container(), before)
    deepEqual(cluster.crashes(), [])
  })
})
