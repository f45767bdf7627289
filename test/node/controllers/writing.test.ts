// The copy after a write: what was deleted is gone from it at once, what still ends is shown as ending, and a namesake is let be.
import assert from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient, type Client } from '../../../node/client/client.ts'
import { ifNotFound, isConflict } from '../../../node/client/errors.ts'
import { Informer } from '../../../node/client/informer.ts'
import { pods as podType } from '../../../node/client/resource-types.ts'
import { deleteObject, patchStatus } from '../../../node/controllers/writing.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { FakeApi } from '../../support/api/fake-api.ts'

const path = '/api/v1/namespaces/default/pods'

describe('controllers / writing', () => {
  let api: FakeApi
  let client: Client
  let pods: Informer<Pod>

  beforeEach(() => {
    api = new FakeApi()
    client = createClient(api)
    // Never started: it knows only what it is told.
    pods = new Informer({ client, clock: api.clock, logger: silentLogger }, podType)
  })

  const known = (finalizers: string[] = []): Pod => {
    const pod = api.put<Pod>(path, { metadata: { name: 'a', finalizers } })
    pods.assume(pod)
    return pod
  }

  it('deletes an object once', async () => {
    const pod = known()
    assert.equal(await deleteObject(client, pods, pod, { gracePeriodSeconds: 0 }), true)
    assert.equal(pods.cache.size, 0)
    assert.equal(await deleteObject(client, pods, pod), false)
  })

  it('shows an object that waits for a finalizer as ending', async () => {
    await deleteObject(client, pods, known(['example.com/kept']), { gracePeriodSeconds: 0 })
    assert.notEqual(pods.cache.get('default/a')?.metadata.deletionTimestamp, undefined)
  })

  it('leaves another object of the same name alone', async () => {
    const pod = known()
    api.remove(`${path}/a`)
    api.put(path, { metadata: { name: 'a' } })
    await assert.rejects(deleteObject(client, pods, pod), isConflict)
  })

  it('writes a status into the copy, and says when there is no object for it', async () => {
    const pod = known()
    await patchStatus(client, pods, pod, { phase: 'Running' })
    assert.equal(pods.cache.get('default/a')?.status?.phase, 'Running')
    api.remove(`${path}/a`)
    assert.equal(await patchStatus(client, pods, pod, { phase: 'Failed' }).then(() => 'written', ifNotFound('gone')), 'gone')
  })
})
