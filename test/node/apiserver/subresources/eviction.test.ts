// Evictions of a Pod that the client knows at a version.
import { ok, rejects, strictEqual } from 'node:assert/strict'
import { ApiError } from '../../../../node/client/errors.ts'
import type { Transport } from '../../../../node/client/types.ts'
import { numberIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const pod = '/api/v1/namespaces/default/pods/p'
const budget = '/apis/policy/v1/namespaces/default/poddisruptionbudgets/b'

describe('apiserver / subresources / eviction', () => {
  let fixture: ApiFixture
  let api: Transport

  before(async () => {
    fixture = await ApiFixture.start()
    api = fixture.transport()
  })
  after(() => fixture.stop())

  const make = async (path: string, body: object, status: object): Promise<JsonObject> => {
    await api.send({ method: 'POST', path: path.slice(0, path.lastIndexOf('/')), body })
    return await api.send({ method: 'PATCH', path: `${path}/status`, contentType: 'application/merge-patch+json', body: { status } }) as JsonObject
  }
  const evict = (resourceVersion: string): Promise<unknown> =>
    api.send({ method: 'POST', path: `${pod}/eviction`, body: { metadata: { name: 'p' }, deleteOptions: { preconditions: { resourceVersion } } } })
  const allowed = async (): Promise<unknown> => numberIn(await api.send({ method: 'GET', path: budget }) as JsonObject, 'status', 'disruptionsAllowed')

  it('at that version it goes; at another it stays, and so does the permission', async () => {
    const labels = { app: 'p' }
    const one = { disruptionsAllowed: 1, observedGeneration: 1, currentHealthy: 1, desiredHealthy: 0, expectedPods: 1 }
    await make(budget, { metadata: { name: 'b' }, spec: { selector: { matchLabels: labels }, minAvailable: 0 } }, one)
    const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
    const running = await make(pod, { metadata: { name: 'p', labels }, spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }] } }, ready)
    await rejects(evict('1'), (error) => error instanceof ApiError && error.code === 409)
    strictEqual(await allowed(), 1)
    await evict(stringIn(running, 'metadata', 'resourceVersion'))
    strictEqual(await allowed(), 0)
    const gone = await api.send({ method: 'GET', path: pod }) as JsonObject
    ok(stringIn(gone, 'metadata', 'deletionTimestamp') !== '')
  })
})
