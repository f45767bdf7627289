// Images without a registry, in a cluster of three full peers and a guest: built by buildah, sent through the API, kept
// on two machines whichever dies or leaves, given to machines that come later, and collected when nothing names them.
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Transport } from '../../../node/client/types.ts'
import { httpTransport } from '../../../node/client/http-transport.ts'
import { transportOptionsOf } from '../../../node/cli/kube-client.ts'
import { readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import { mayNotUpload } from '../../../node/deploy/images/errors.ts'
import { imageSender } from '../../../node/deploy/images/sender.ts'
import type { ImageBuild, SentImage } from '../../../node/deploy/images/types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { buildahIn, writeWebProject } from '../../support/images/builds.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const fullPeers = ['peer-1', 'peer-2', 'peer-3']
const guest = 'peer-4'
const waitMs = 120_000

/** Long enough for a busy machine to get from an upload to the object that names it. */
const unusedSeconds = 20

describe('e2e / sites / images', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-images-'))
  let cluster: TestCluster
  let first: SentImage
  let second: SentImage
  let unnamed: SentImage

  before(async () => {
    // The daemons of `shoal up` have the environment of the command.
    process.env['SHOAL_UNUSED_IMAGE_SECONDS'] = String(unusedSeconds)
    cluster = await TestCluster.up('--peers', '3', '--guests', '1').finally(
      () => delete process.env['SHOAL_UNUSED_IMAGE_SECONDS'],
    )
  })
  after(async () => {
    await cluster.purge()
    rmSync(folder, { recursive: true, force: true })
  })

  function send(
    page: string,
    from: { readonly laptop?: string; readonly transport?: Transport } = {},
  ): Promise<SentImage> {
    const { laptop = 'laptop', transport = cluster.local.client().transport } = from
    const build: ImageBuild = { context: writeWebProject(join(folder, `${laptop}-project`), page) }
    if (laptop !== 'laptop') for (const file of ['busybox', 'page']) utimesSync(join(build.context, file), 1_000, 1_000)
    const deps = {
      transport,
      environment: buildahIn(join(folder, laptop)),
      progress: () => undefined,
      warn: () => undefined,
    }
    return imageSender(deps, 'default').build('web', build)
  }

  const ctr = (machine: string, ...args: readonly string[]): Promise<string> =>
    cluster.inside(machine, 'ctr', '-n', 'k8s.io', ...args)
  const has = async (machine: string, image: string): Promise<boolean> =>
    (await ctr(machine, 'images', 'list', '-q')).split('\n').includes(image)

  async function holders(image: string, among: readonly string[]): Promise<readonly string[]> {
    const having = await Promise.all(among.map((machine) => has(machine, image)))
    return among.filter((_, at) => having[at])
  }

  async function deploy(image: string, node: string, replicas = 1): Promise<void> {
    const metadata = { labels: { app: 'web' } }
    const template = {
      metadata,
      spec: { nodeName: node, terminationGracePeriodSeconds: 1, containers: [{ name: 'web', image }] },
    }
    await cluster.apply(
      JSON.stringify({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec: { replicas, selector: { matchLabels: metadata.labels }, template },
      }),
    )
  }

  async function pageOf(image: string, node: string): Promise<string> {
    const isIt = ({ spec }: Pod): boolean => spec?.nodeName === node && spec.containers[0]?.image === image
    const pod = await eventually(
      `a Pod on ${node}`,
      async () => (await cluster.readyPods('app=web')).find(isIt),
      waitMs,
    )
    return cluster.kubectl.ok(['exec', pod.metadata.name ?? '', '--', '/bin/busybox', 'cat', '/www/index.html'])
  }

  it('keeps a built image on two full peers, and a guest runs it', async () => {
    first = await send('one')
    await deploy(first.reference, guest)
    match(first.reference, /^shoal\.internal\/default\/web@sha256:[0-9a-f]{64}$/)
    deepEqual([first.layers, first.sentLayers, first.ports], [2, 2, [8080]])
    deepEqual(await holders(first.reference, fullPeers), first.holders.toSorted())
    equal(first.holders.length, 2)
    equal(await pageOf(first.reference, guest), 'one')
  })

  it('gives the same reference without a change, also on a laptop with other time stamps and no cache', async () => {
    for (const again of [await send('one'), await send('one', { laptop: 'other' })])
      deepEqual([again.reference, again.sentBytes], [first.reference, 0])
  })

  it('sends only the layer that has changed, and the guest gets nothing that its Pods do not name', async () => {
    second = await send('two')
    await deploy(second.reference, 'peer-1', 0)
    notEqual(second.reference, first.reference)
    equal(second.sentLayers, 1)
    ok(second.sentBytes < first.sentBytes / 100)
    equal(await has(guest, second.reference), false)
  })

  it('takes images only from those who may edit the namespace', async () => {
    await cluster.kubectl.ok(['create', 'serviceaccount', 'ci'])
    const token = (await cluster.kubectl.ok(['create', 'token', 'ci'])).trim()
    const { servers, ca } = transportOptionsOf(await readKubeconfig(cluster.kubeconfig))
    const transport = httpTransport({ servers, ca, token })
    try {
      await rejects(send('three', { transport }), mayNotUpload.is)
      await cluster.kubectl.ok(['create', 'rolebinding', 'ci', '--clusterrole=edit', '--serviceaccount=default:ci'])
      unnamed = await send('three', { transport })
    } finally {
      await transport.close()
    }
  })

  it('makes the second copy anew when a holder dies, of a revision and of an image that was loaded by hand too', async () => {
    const [dying = '', staying = ''] = first.holders.toReversed()
    const byHand = 'docker.io/library/by-hand:1'
    await ctr(staying, 'images', 'tag', 'docker.io/library/busybox:latest', byHand)
    await cluster.kubectl.ok(['create', 'deployment', 'by-hand', '--image=by-hand:1', '--replicas=0'])
    await cluster.local.killMachine(dying)
    const living = fullPeers.filter((name) => name !== dying)
    for (const image of [first.reference, second.reference, byHand]) {
      await eventually(`two copies of ${image}`, async () => (await holders(image, living)).length === 2, waitMs)
    }
    await cluster.local.startMachine(dying)
    await cluster.member(dying)
  })

  it('reaches a machine that joins later, which runs a revision that was rolled back to', async () => {
    equal((await cluster.shoal('up', '--peers', '4', '--guests', '1')).status, 0)
    await deploy(first.reference, 'peer-5')
    equal(await pageOf(first.reference, 'peer-5'), 'one')
  })

  it('collects what nothing names, with its layers, and keeps a revision to roll back to', async () => {
    await eventually(
      'the end of the unnamed image',
      async () => (await holders(unnamed.reference, fullPeers)).length === 0,
      waitMs,
    )
    await eventually('the end of what the guest ran', async () => !(await has(guest, first.reference)), waitMs)
    ok((await holders(second.reference, fullPeers)).length >= 2)
    equal((await send('three')).sentLayers, 1)
  })

  it('has a peer that leaves hand its copies over first', async () => {
    // A node does not leave while a Deployment is pinned to it.
    await deploy(first.reference, 'peer-5', 0)
    await eventually('the end of its Pod', async () => (await cluster.readyPods('app=web')).length === 0, waitMs)
    const all = [...fullPeers, 'peer-5']
    const [leaving = '', ...others] = await holders(second.reference, all)
    for (const other of others) await ctr(other, 'images', 'remove', second.reference)
    const { status, stderr } = await cluster.shoal('leave', '--data-dir', cluster.dataDirectory(leaving))
    equal(status, 0, stderr)
    ok(
      (
        await holders(
          second.reference,
          all.filter((name) => name !== leaving),
        )
      ).length >= 2,
    )
  })
})
