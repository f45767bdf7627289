// What people rely on in a trusted machine works on a follower, and over the whole round: lost, replaced, back as a
// follower, a holder again.
import { deepEqual, match, notEqual, ok } from 'node:assert/strict'
import { join } from 'node:path'
import { controlRequest } from '../../../node/cli/control-client.ts'
import { isCreated, type TestCluster } from '../../support/clusters/cluster.ts'
import { claimWithPod, CopiedClaim } from '../../support/copies/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { named, pageOn, servesAs, shoalOn, upWithFollowers } from './followers.ts'

describe('e2e / holders and followers, at length', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let first: string
  let second: string

  before(async () => {
    cluster = await upWithFollowers()
    ;[first = '', second = ''] = await named(cluster, 'peer-1', 'follower')
    await cluster.apply(pageOn(first))
  })
  after(() => cluster?.purge())

  const servesPage = (name: string): Promise<unknown> =>
    eventually(
      `the page at ${name}`,
      async () => (await cluster.local.fetch(cluster.address(name), 80)).body === 'followed\n',
      90_000,
    )
  const exists = async (name: string): Promise<boolean> =>
    (await cluster.kubectl.run(['get', 'configmap', name])).status === 0

  it('undo, backup and restore, doctor and the dashboard work on a follower', async () => {
    const file = join(cluster.home, 'backup')
    await cluster.kubectl.ok(['create', 'configmap', 'dear', '--from-literal=a=b'])
    await shoalOn(cluster, first, 'backup', file)
    await cluster.kubectl.ok(['delete', 'configmap', 'dear'])
    await shoalOn(cluster, first, 'undo', '--yes')
    ok(await exists('dear'))
    await cluster.kubectl.ok(['delete', 'configmap', 'dear'])
    await shoalOn(cluster, second, 'restore', file, '--namespace', 'default', '--yes')
    ok(await exists('dear'))
    await eventually(
      'a doctor who finds nothing',
      async () => (await cluster.shoal('doctor', '--data-dir', cluster.dataDirectory(first))).status === 0,
      60_000,
    )
    match(await shoalOn(cluster, first, 'dashboard'), new RegExp(`https://${cluster.address(first)}:6443/dashboard`))
  })

  it('its volumes are copied, and it keeps copies of others', async () => {
    await eventually(
      'the class with copies',
      async () => (await cluster.kubectl.run(['get', 'storageclass', 'copied'])).status === 0,
      30_000,
    )
    await cluster.apply(claimWithPod('notes', first, 'local-path'))
    const notes = new CopiedClaim(cluster, 'notes')
    await notes.shell('echo kept > /data/file')
    await notes.annotate('shoal.dev/copies=4')
    await notes.copiesAt(cluster.others(first), 'kept'.length)
    match(await shoalOn(cluster, first, 'volume', 'list'), /default\/notes/)
  })

  it('the keys are rotated from a follower, which gets new certificates', async () => {
    const renewals = (): number => cluster.log(first).split('certificates were renewed').length
    const before = renewals()
    // The command would wait for the end of the old keys.
    await controlRequest(cluster.local.machine(first).socket, { method: 'POST', path: '/keys/rotation' })
    await eventually('its renewal', () => renewals() > before, 120_000)
    await shoalOn(cluster, first, 'token', 'list')
    await servesPage(first)
  })

  it('without its trust it is a guest, and with it a follower again', async () => {
    await shoalOn(cluster, first, 'peer', 'trust', second, '--revoke')
    await servesAs(cluster, second, 'guest')
    match((await cluster.shoal('token', 'list', '--data-dir', cluster.dataDirectory(second))).stderr, /is a guest/)
    await shoalOn(cluster, first, 'peer', 'trust', second)
    await servesAs(cluster, second, 'follower')
    await servesPage(second)
  })

  it('a lost voter comes back as a follower, and holds the state again when a place is free', async () => {
    const [lost = ''] = await named(cluster, first, 'voter')
    await cluster.local.killMachine(lost)
    await eventually(
      'it to have lost its place',
      async () => (await named(cluster, first, 'follower').catch((): readonly string[] => [])).includes(lost),
      240_000,
    )
    await cluster.local.startMachine(lost)
    await servesAs(cluster, lost, 'follower')
    await servesPage(lost)
    const [other = ''] = (await named(cluster, lost, 'follower')).filter((name) => name !== lost)
    notEqual(other, '')
    await shoalOn(cluster, other, 'leave', '--force')
    const [voter = ''] = await named(cluster, lost, 'voter')
    await shoalOn(cluster, voter, 'leave', '--force')
    await servesAs(cluster, lost, 'peer')
    await eventually(
      'kubectl at its address',
      async () => (await cluster.kubectlOn(lost, ['get', 'configmap', 'dear'])).status === 0,
      60_000,
    )
    deepEqual(cluster.crashes(), [])
  })
})

describe('e2e / holders and followers, without a majority', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let followers: readonly string[]

  before(async () => {
    cluster = await upWithFollowers()
    followers = await named(cluster, 'peer-1', 'follower')
  })
  after(() => cluster?.purge())

  it('a follower loads an image, and runs one that only a holder has', async () => {
    const [follower = ''] = followers
    await shoalOn(cluster, follower, 'image', 'load', join(cluster.home, 'images', 'busybox.tar'))
    const [holder = ''] = await named(cluster, follower, 'leader')
    const ctr = ['ctr', '--address', '/run/containerd/containerd.sock', '--namespace', 'k8s.io']
    await cluster.inside(holder, ...ctr, 'images', 'tag', 'docker.io/library/busybox:latest', 'example.test/by-hand:1')
    const overrides = JSON.stringify({ spec: { nodeName: follower } })
    await cluster.kubectl.ok([
      'run',
      'by-hand',
      '--image=example.test/by-hand:1',
      `--overrides=${overrides}`,
      '--',
      'sleep',
      'infinity',
    ])
    await eventually('its Pod', async () => (await cluster.readyPods('run=by-hand')).length === 1, 120_000)
  })

  it('the cluster is recovered from a follower, and followers take the places of the lost', async () => {
    const [follower = ''] = followers
    for (const lost of await named(cluster, follower, 'voter')) await cluster.local.killMachine(lost)
    await eventually(
      'a preview',
      async () => (await cluster.shoal('recover', '--data-dir', cluster.dataDirectory(follower))).status === 0,
      60_000,
    )
    await shoalOn(cluster, follower, 'recover', '--alone', '--yes')
    for (const name of followers) await servesAs(cluster, name, 'peer', 180_000)
    await eventually(
      'a write',
      async () => isCreated(await cluster.kubectlOn(follower, ['create', 'configmap', 'later'])),
      60_000,
    )
    deepEqual(cluster.crashes(), [])
  })
})
