// Quotas of a namespace, decided with the write: what is too much is refused in the reference's words, and however many ask at once, on
// however many peers, no more gets in than there is room for.
import { equal, match, rejects } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const pods = '/api/v1/namespaces/default/pods'

describe('apiserver / quota', () => {
  let fixture: ApiFixture
  before(async () => { fixture = await ApiFixture.start() })
  after(() => fixture.stop())
  afterEach(async () => {
    await fixture.transport().send({ method: 'DELETE', path: '/api/v1/namespaces/default/resourcequotas' })
    await fixture.transport().send({ method: 'DELETE', path: pods, query: { gracePeriodSeconds: '0' } })
  })

  const limit = (hard: JsonObject): Promise<unknown> => fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces/default/resourcequotas', body: { metadata: { name: 'q' }, spec: { hard } } })
  const create = (name: string, requests: JsonObject = {}): Promise<unknown> =>
    fixture.transport().send({ method: 'POST', path: pods, body: { metadata: { name }, spec: { containers: [{ name: 'c', image: 'i', resources: { requests } }] } } })

  it('refuses what is too much, and takes it when something went', async () => {
    await limit({ pods: '2', 'requests.cpu': '1' })
    await create('a', { cpu: '600m' })
    await rejects(create('b'), /pods "b" is forbidden: failed quota: q: must specify requests.cpu for: c$/)
    await rejects(create('b', { cpu: '500m' }), /pods "b" is forbidden: exceeded quota: q, requested: requests.cpu=500m, used: requests.cpu=600m, limited: requests.cpu=1$/)
    await create('b', { cpu: '400m' })
    await rejects(create('c', { cpu: '0' }), /exceeded quota: q, requested: pods=1, used: pods=2, limited: pods=2/)
    await fixture.transport().send({ method: 'DELETE', path: `${pods}/a`, query: { gracePeriodSeconds: '0' } })
    await create('c', { cpu: '600m' })
  })

  it('asks every container for cpu and memory, and none for storage', async () => {
    await limit({ 'limits.memory': '1Gi', 'requests.ephemeral-storage': '1Gi', 'requests.cpu': '1' })
    const make = (resources: JsonObject): Promise<unknown> => fixture.transport().send({
      method: 'POST', path: pods, body: { metadata: { name: 'two' }, spec: { containers: [{ name: 'main', image: 'i', resources: { requests: { cpu: '1m' }, limits: { memory: '1Mi' } } }], initContainers: [{ name: 'first', image: 'i', resources }] } },
    })
    await rejects(make({}), /failed quota: q: must specify limits.memory for: first; requests.cpu for: first$/)
    await rejects(make({ requests: { cpu: '1m', 'ephemeral-storage': '2Gi' }, limits: { memory: '1Mi' } }), /exceeded quota: q, requested: requests.ephemeral-storage=2Gi/)
    await make({ requests: { cpu: '1m' }, limits: { memory: '1Mi' } })
  })

  it('holds however many ask at once', async () => {
    await limit({ 'count/pods': '5' })
    const outcomes = await Promise.allSettled(Array.from({ length: 20 }, (_, i) => create(`p${i}`)))
    equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 5)
    for (const outcome of outcomes) if (outcome.status === 'rejected') match(String(outcome.reason), /exceeded quota/)
  })

  it('does not give up if other peers are quicker again and again, and counts what they made', async () => {
    await limit({ pods: '21' })
    const { agreed } = fixture
    const commit = agreed.commit.bind(agreed)
    let others = 0
    const overtakenUpTo = (most: number): void => {
      agreed.commit = async (transaction) => {
        const made = transaction.writes.filter(({ key }) => key.startsWith('/registry/core/pods/')).map((write) => ({ ...write, key: `${write.key}-${others}` }))
        const writes = [...made, { kind: 'put' as const, key: '/shoal/quotas/default', value: Buffer.from('{}'), terminating: false }]
        if (others < most) await commit({ conditions: [], writes }).then(() => others++)
        return commit(transaction)
      }
    }
    try {
      overtakenUpTo(19)
      await create('patient')
      overtakenUpTo(20)
      await rejects(create('late'), /exceeded quota: q, requested: pods=1, used: pods=21, limited: pods=21/)
    } finally {
      agreed.commit = commit
    }
  })

  it('counts what an update asks for in addition', async () => {
    await limit({ 'services.nodeports': '1' })
    const services = '/api/v1/namespaces/default/services'
    const create = (name: string, type: string): Promise<unknown> => fixture.transport().send({ method: 'POST', path: services, body: { metadata: { name }, spec: { type, ports: [{ port: 80 }] } } })
    await create('open', 'NodePort')
    await create('closed', 'ClusterIP')
    const open = fixture.transport().send({ method: 'PATCH', path: `${services}/closed`, contentType: 'application/merge-patch+json', body: { spec: { type: 'NodePort' } } })
    await rejects(open, /exceeded quota: q, requested: services.nodeports=1, used: services.nodeports=1, limited: services.nodeports=1/)
    await fixture.transport().send({ method: 'PATCH', path: `${services}/open`, contentType: 'application/merge-patch+json', body: { metadata: { labels: { a: 'b' } } } })
  })
})
