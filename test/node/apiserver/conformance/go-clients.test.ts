// Details of the API that programs written in Go rely on: exact bytes, hashes, the order of refusals and descriptions.
import { deepEqual, equal, match } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import { controllerRevisions, daemonSets, statefulSets } from '../../../../node/client/resource-types.ts'
import { planRevision } from '../../../../node/controllers/revisions.ts'
import { objectsIn } from '../../../../node/objects/access.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { establish } from '../../../support/api/custom-resources.ts'

describe('apiserver / conformance / Go clients', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
    const schema = { openAPIV3Schema: { type: 'object' } }
    const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v2', schema }))
    const spec = { group: 'example.org', scope: 'Cluster', names: { plural: 'cups', kind: 'Cup' }, versions }
    await establish(fixture, { metadata: { name: 'cups.example.org' }, spec })
  })
  after(() => fixture.stop())

  for (const kind of ['DaemonSet', 'StatefulSet']) {
    it(`kubectl recognises the current revision of a ${kind} by its bytes`, async () => {
      const client = createClient(fixture.transport())
      const labels = { app: kind, 9: 'nine', 10: 'ten' }
      const containers = [{ name: 'main', image: 'web', command: ['a <in >out && b \u2028 é'] }]
      const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
      const sets = kind === 'DaemonSet' ? client.resource(daemonSets) : client.resource(statefulSets)
      const set = await sets.create({
        metadata: { name: 'web', namespace: 'default' },
        spec: { ...spec, serviceName: 'web' },
      })
      const revision = await client.resource(controllerRevisions).create(planRevision(set, kind, [], 0).update)
      match(await fixture.kubectl.ok(['rollout', 'undo', `${kind}/web`, '--to-revision=1']), /skipped rollback/)
      const path = `/apis/apps/v1/namespaces/default/controllerrevisions/${revision.metadata.name}`
      const { text } = await fixture.http('GET', path)
      equal(planRevision(set, kind, [JSON.parse(text)], 0).kind, 'found')
      equal((await fixture.http('PUT', path, { body: text })).text, text)
    })
  }

  it('discovery has a hash of the version in which a kind is stored', async () => {
    const hashOf = async (path: string, resource: string): Promise<unknown> => {
      const list = JSON.parse((await fixture.http('GET', path)).text)
      return objectsIn(list, 'resources').find(({ name }) => name === resource)?.storageVersionHash
    }
    equal(await hashOf('/api/v1', 'configmaps'), 'qFsyl6wFWjQ=')
    deepEqual([await hashOf('/api/v1', 'bindings'), await hashOf('/api/v1', 'pods/status')], [undefined, undefined])
    equal(await hashOf('/apis/example.org/v1', 'cups'), 'WQi831O2zpI=')
    equal(await hashOf('/apis/example.org/v2', 'cups'), 'WQi831O2zpI=')
  })

  it('refuses a timeout that is no duration', async () => {
    const answers = await Promise.all(
      ['soon', '5', '0s', '3m'].map((text) => fixture.http('GET', `/version?timeout=${text}`)),
    )
    deepEqual(
      answers.map(({ status }) => status),
      [400, 400, 200, 200],
    )
  })

  it('validates a new object before it objects to its resourceVersion', async () => {
    const create = async (key: string): Promise<string> => {
      const body = JSON.stringify({ metadata: { name: 'a', resourceVersion: '5' }, data: { [key]: '' } })
      return (await fixture.http('POST', '/api/v1/namespaces/default/configmaps', { body })).text
    }
    match(await create('a b'), /a valid config key/)
    match(await create('ab'), /resourceVersion should not be set/)
  })

  it('explains common fields with the opening words that programs search for', async () => {
    match(await fixture.kubectl.ok(['explain', 'cups']), /APIVersion defines/)
    match(
      await fixture.kubectl.ok(['explain', 'cups.metadata']),
      /Standard object's metadata.*CreationTimestamp is a timestamp/s,
    )
  })
})
