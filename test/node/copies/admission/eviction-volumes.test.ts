// What a drain does about volumes, and the one change of a claim's volume that the API lets through.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { nodes, persistentVolumeClaims, persistentVolumes, pods } from '../../../../node/client/resource-types.ts'
import { namesItsNode } from '../../../../node/objects/pods/pinned.ts'
import { bindCompleted } from '../../../../node/objects/volumes/annotations.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { notAsking, requestOf } from '../../../../node/copies/model/replacing/request.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { makeClaim, makeUser, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

describe('copies / admission / eviction of Pods with volumes', () => {
  let fixture: ApiFixture
  let client: Client
  before(async () => {
    fixture = await ApiFixture.start()
    client = createClient(fixture.transport())
  })
  after(() => fixture.stop())

  /** A Node, a volume, a claim and a Pod, all of this name. */
  async function make(
    name: string,
    { isCordoned = true, hasCopies = true, ofNode = {}, claimUid = '' } = {},
  ): Promise<void> {
    const anew = { name, uid: undefined, resourceVersion: undefined }
    const annotations = hasCopies
      ? { [assignmentAnnotation]: storedText({ key: '0123456789abcdef', everyMs: 10_000 }) }
      : {}
    await client
      .resource(nodes)
      .create({ metadata: { name, annotations: ofNode }, spec: { unschedulable: isCordoned } })
    const claim = await client
      .resource(persistentVolumeClaims)
      .create(makeClaim({ volumeName: name }, { ...anew, annotations: { [bindCompleted]: 'yes' } }))
    const claimRef = { namespace: 'default', name, uid: claimUid || claim.metadata.uid }
    await client
      .resource(persistentVolumes)
      .create(
        makeVolume(name, { claimRef, nodeAffinity: onNode(name), local: { path: '/v' } }, { ...anew, annotations }),
      )
    await client.resource(pods).create({ ...makeUser(name, name), metadata: { name, namespace: 'default' } })
  }
  const evict = (name: string, deleteOptions = {}): Promise<unknown> =>
    client.resource(pods).post(name, 'default', 'eviction', { metadata: { name }, deleteOptions })
  const request = async (name: string) => requestOf(await client.resource(persistentVolumeClaims).get(name, 'default'))
  const patchClaim = (name: string, patch: object) =>
    client.resource(persistentVolumeClaims).patch(name, 'default', patch)

  it('asks for the move, and waits until the volume is ready for its last pass', async () => {
    await make('moves')
    await evict('moves', { dryRun: ['All'] })
    equal(await request('moves'), undefined)
    for (const _ of ['first', 'again'])
      await rejects(evict('moves'), {
        code: 429,
        message: /The Pod runs on while its volumes move to another node \(claim moves/,
      })
    deepEqual(await request('moves'), { volume: 'moves', source: 'current', peer: undefined, because: 'drain' })
    await client
      .resource(persistentVolumes)
      .patch('moves', undefined, { metadata: { annotations: { 'shoal.dev/replaced-by': 'next' } } })
    await evict('moves')
  })

  it('goes on without the move if that has failed', async () => {
    await make('fails')
    await rejects(evict('fails'), { code: 429 })
    const at = (await client.resource(pods).get('fails', 'default')).metadata.creationTimestamp
    await patchClaim('fails', {
      metadata: {
        annotations: { ...notAsking, 'shoal.dev/replace-progress': storedText({ state: 'failed', attempt: '1', at }) },
      },
    })
    await evict('fails')
    equal(await request('fails'), undefined)
  })

  it('moves nothing without a cordon, without copies, or off a machine that is back soon', async () => {
    const cases = {
      open: { isCordoned: false },
      plain: { hasCopies: false },
      reboots: { ofNode: { 'shoal.dev/keep-volumes': 'true' } },
    }
    for (const [name, how] of Object.entries(cases)) {
      await make(name, how)
      await evict(name)
      equal(await request(name), undefined, name)
    }
  })

  it('waits for no move that nobody would begin: of a claim that is being deleted, or that names the volume of another', async () => {
    await make('deleted')
    await make('misbound', { claimUid: 'another' })
    await client.resource(persistentVolumeClaims).delete('deleted', 'default')
    for (const name of ['deleted', 'misbound']) {
      await evict(name)
      equal(await request(name), undefined, name)
    }
  })

  it('a Pod that was made with its Node is told from one that was bound to it', async () => {
    await make('pinned')
    await client.resource(pods).create({ ...makeUser('pinned'), metadata: { name: 'scheduled', namespace: 'default' } })
    await client
      .resource(pods)
      .post('scheduled', 'default', 'binding', { metadata: { name: 'scheduled' }, target: { name: 'pinned' } })
    const both = await Promise.all(['pinned', 'scheduled'].map((name) => client.resource(pods).get(name, 'default')))
    deepEqual(
      both.map((pod) => [pod.spec?.nodeName, namesItsNode(pod)]),
      [
        ['pinned', true],
        ['pinned', false],
      ],
    )
  })

  it('a request that names another volume than the claim has is warned of', async () => {
    await make('typo')
    const { headers } = await fixture.http('PATCH', '/api/v1/namespaces/default/persistentvolumeclaims/typo', {
      headers: { 'content-type': 'application/merge-patch+json' },
      body: JSON.stringify({ metadata: { annotations: { 'shoal.dev/replace-with': 'newest' } } }),
    })
    match(String(headers['warning']), /replace-volume must name the volume that the claim has, typo/)
  })

  it('a claim gets another volume only if it has asked for that and the volume names it, in a write that names the one before', async () => {
    await make('bound')
    const other = { metadata: { annotations: { 'shoal.dev/previous-volume': 'bound' } }, spec: { volumeName: 'other' } }
    await rejects(patchClaim('bound', other), /spec is immutable/)
    const {
      metadata: { uid },
    } = await patchClaim('bound', { metadata: { annotations: { 'shoal.dev/replace-volume': 'bound' } } })
    await client
      .resource(persistentVolumes)
      .create(
        makeVolume(
          'other',
          { nodeAffinity: onNode('bound'), local: { path: '/w' } },
          { uid: undefined, resourceVersion: undefined },
        ),
      )
    await rejects(patchClaim('bound', other), /there is no volume "other" that was made for this claim/)
    await client
      .resource(persistentVolumes)
      .patch('other', undefined, { spec: { claimRef: { namespace: 'default', name: 'bound', uid } } })
    await rejects(patchClaim('bound', { spec: other.spec }), /spec is immutable/)
    match((await patchClaim('bound', other)).spec?.volumeName ?? '', /other/)
  })
})
