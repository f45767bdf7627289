// The same compose file with version 2 of docker-compose, which names containers otherwise and replaces them in another way: a
// cluster, more peers, new containers for all, and the end.
import { deepEqual, equal, match } from 'node:assert/strict'
import { report } from '../../support/clusters/cluster.ts'
import { ComposeCluster, todaysClient } from '../../support/compose/cluster.ts'
import { tryDocker } from '../../support/compose/docker.ts'

const three = ['peer-1', 'peer-2', 'peer-3']

describe('e2e / compose / client', function () {
  this.timeout(240_000)
  const cluster = new ComposeCluster('shoaltoday', todaysClient)
  let first = new Map<string, string>()

  after(() => cluster.purge())
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') process.stdout.write(await cluster.logs())
  })

  const identities = async (by: number): Promise<Map<string, string>> => new Map(((await cluster.status(by))?.peers ?? []).map((peer) => [peer.name, peer.peerId]))

  it('version 2 makes three peers of it, each on a port of its own', async () => {
    match((await cluster.compose('version', '--short')).stdout, /^2\./)
    const startMs = performance.now()
    await cluster.up(3)
    await cluster.ready(2, three)
    report('from nothing to three Ready peers', startMs)
    first = await identities(1)
    equal(new Set(await Promise.all([1, 2, 3].map((number) => cluster.published(number)))).size, 3)
    match(await (await cluster.kubectl(3)).ok(['get', 'nodes', '-o', 'name']), /node\/peer-1\nnode\/peer-2\nnode\/peer-3\n/)
  })

  it('a fourth joins', async () => {
    await cluster.up(4, '--no-recreate')
    await cluster.ready(1, [...three, 'peer-4'])
  })

  it('new containers for all are the same peers', async () => {
    await cluster.shoal(4, 'leave')
    const startMs = performance.now()
    await cluster.up(3, '--force-recreate')
    await cluster.ready(1, three)
    report('all containers replaced', startMs)
    deepEqual(await identities(2), first)
  })

  it('down --volumes leaves nothing', async () => {
    equal((await cluster.compose('down', '--volumes', '--timeout', '1')).status, 0)
    for (const what of [['volume', 'ls'], ['ps', '--all']]) equal((await tryDocker(...what, '--quiet', '--filter', `label=com.docker.compose.project=${cluster.project}`)).stdout, '')
  })
})
