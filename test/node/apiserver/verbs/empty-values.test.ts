// Values that are empty, or become so, and where that is not the same as none.
import { deepEqual, equal, match } from 'node:assert/strict'
import { objectsIn } from '../../../../node/objects/access.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { podNamespace, write } from '../../../support/api/api-writes.ts'

describe('apiserver / verbs / empty values', () => {
  let api: ApiFixture
  let pods: string
  const container = { name: 'a', image: 'i' }
  before(async () => {
    api = await ApiFixture.start()
    pods = `${await podNamespace(api, 'empty')}/pods`
    await write(api, 'POST', pods, { metadata: { name: 'p' }, spec: { containers: [container] } })
  })
  after(() => api.stop())

  it('refuses an empty list of ports in an ephemeral container', async () => {
    const added = await write(api, 'PATCH', `${pods}/p/ephemeralcontainers`, {
      spec: { ephemeralContainers: [{ name: 'b', image: 'i', ports: [] }] },
    })
    match(added.message, /ports: Forbidden: cannot be set for an Ephemeral Container/)
  })

  it('drops a lifecycle that held nothing but a stop signal', async () => {
    const initContainers = [{ name: 'b', image: 'i', lifecycle: { stopSignal: 'SIGINT' } }]
    const made = await write(api, 'POST', pods, {
      metadata: { name: 'q' },
      spec: { containers: [container], initContainers },
    })
    equal(made.message, '')
    deepEqual(
      objectsIn(made.object, 'spec', 'initContainers').map(({ lifecycle }) => lifecycle),
      [undefined],
    )
  })

  it('evicts nothing under an empty precondition', async () => {
    const evicted = await write(api, 'POST', `${pods}/p/eviction`, {
      metadata: { name: 'p' },
      deleteOptions: { preconditions: { uid: '' } },
    })
    match(evicted.message, /the UID in the precondition \(\) does not match/)
  })
})
