// Requests at their priority levels: who is held to which, that flows take turns, and what becomes of those for whom there is no room.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { FlowControl } from '../../../../node/apiserver/flow/flow-control.ts'
import { flowOf } from '../../../../node/apiserver/flow/matching.ts'
import { requestInfo } from '../../../../node/apiserver/request-info.ts'
import type { RequestInfo } from '../../../../node/apiserver/request-info.ts'
import { catchAllSchema, exemptLevel } from '../../../../node/controllers/flow-schema/defaults.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'

const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }
const schema = (name: string, level: string, subjects: readonly JsonObject[], more: JsonObject = {}): JsonObject => ({
  apiVersion: 'flowcontrol.apiserver.k8s.io/v1', kind: 'FlowSchema', metadata: { name },
  spec: { matchingPrecedence: 100, priorityLevelConfiguration: { name: level }, distinguisherMethod: { type: 'ByUser' }, rules: [{ subjects, resourceRules: [everything] }], ...more },
})
const level = (name: string, limited: JsonObject): JsonObject => ({ apiVersion: 'flowcontrol.apiserver.k8s.io/v1', kind: 'PriorityLevelConfiguration', metadata: { name }, spec: { type: 'Limited', limited } })
const user = (name: string): JsonObject => ({ kind: 'User', user: { name } })
const get = (path: string): RequestInfo => requestInfo('GET', path, new URLSearchParams())
const pods = get('/api/v1/namespaces/shop/pods')
const jane = { name: 'jane', groups: ['dev'] }
const joe = { name: 'joe', groups: ['dev'] }

describe('apiserver / flow / flow control', () => {
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
  })
  after(() => fixture.stop())

  it('the first schema by precedence decides, for who asks and for what', () => {
    const schemas = [schema('all', 'low', [{ kind: 'Group', group: { name: 'dev' } }], { matchingPrecedence: 200 }), schema('jane', 'high', [user('jane')]), schema('a-jane', 'first', [user('jane')])]
    deepEqual(flowOf(schemas, jane, pods), { level: 'first', key: 'a-jane/jane' })
    deepEqual(flowOf(schemas, joe, pods), { level: 'low', key: 'all/joe' })
    equal(flowOf(schemas, { name: 'eve', groups: [] }, pods), undefined)
    equal(flowOf(schemas, jane, get('/version')), undefined)
    const account = schema('robots', 'low', [{ kind: 'ServiceAccount', serviceAccount: { namespace: 'shop', name: '*' } }], { distinguisherMethod: { type: 'ByNamespace' } })
    deepEqual(flowOf([account], { name: 'system:serviceaccount:shop:bot', groups: [] }, pods), { level: 'low', key: 'robots/shop' })
  })

  it('holds whom a schema names to the level, over HTTP, and nobody else', async () => {
    await fixture.kubectl.ok(['create', 'clusterrolebinding', 'dev', '--clusterrole=view', '--group=dev'])
    await fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [level('none', { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } }), schema('jane', 'none', [user('jane')])] }))
    const ask = async (name: string): Promise<number> => (await fixture.http('GET', '/api/v1/namespaces/default/pods', { as: await fixture.user(name, ['dev']) })).status
    deepEqual([await ask('jane'), await ask('joe')], [429, 200])
    await fixture.kubectl.ok(['delete', 'flowschema', 'jane'])
    equal(await ask('jane'), 200)
    match(await fixture.kubectl.ok(['get', 'prioritylevelconfigurations']), /none +Limited +0 +<none> +<none> +<none>/)
  })

  it("names a request's schema and level in the answer, also in a refusal", async () => {
    const apiVersion = 'flowcontrol.apiserver.k8s.io/v1'
    const create = (object: object): Promise<string> =>
      fixture.kubectl.ok(['create', '-f', '-', '-o', 'jsonpath={.metadata.uid}'], JSON.stringify(object))
    const ask = async (name: string): Promise<readonly unknown[]> => {
      const { status, headers } = await fixture.http('GET', '/api/v1/nodes', { as: await fixture.user(name, ['ops']) })
      return [status, headers['x-kubernetes-pf-flowschema-uid'], headers['x-kubernetes-pf-prioritylevel-uid']]
    }
    await fixture.kubectl.ok(['create', 'clusterrolebinding', 'ops', '--clusterrole=cluster-admin', '--group=ops'])
    const exempt = await create({ apiVersion, kind: 'PriorityLevelConfiguration', ...exemptLevel })
    const catchAll = await create({ apiVersion, kind: 'FlowSchema', ...catchAllSchema })
    const closed = await create(level('closed', { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } }))
    const last = await create(schema('last', 'closed', [user('eve')], { matchingPrecedence: 10_000 }))
    deepEqual(await ask('eve'), [429, last, closed])
    deepEqual(await ask('bob'), [200, catchAll, exempt])
  })

  it('flows take turns at a full level; who waits too long, or finds no room, is refused', async () => {
    // Of 600 requests one.
    const one = { nominalConcurrencyShares: 1, limitResponse: { type: 'Queue', queuing: { queues: 2, handSize: 1, queueLengthLimit: 2 } } }
    await fixture.kubectl.ok(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [level('narrow', one), level('wide', { nominalConcurrencyShares: 100_000, limitResponse: { type: 'Reject' } }), schema('dev', 'narrow', [{ kind: 'Group', group: { name: 'dev' } }])] }))
    const clock = new ManualClock()
    const flows = new FlowControl(restOver(fixture.server.storage, clock), clock)
    equal(flows.nominalSeats().samples.find(({ labels }) => labels['priority_level'] === 'narrow')?.value, 1)
    const order: string[] = []
    const enter = async (who: typeof jane, name: string): Promise<() => void> => {
      const leave = await flows.enter(who, pods)
      order.push(name)
      return leave ?? (() => undefined)
    }
    const first = await enter(jane, 'jane 1')
    const waiting = [enter(jane, 'jane 2'), enter(jane, 'jane 3'), enter(joe, 'joe 1')]
    throws(() => flows.enter(jane, pods), /[Tt]oo many requests/)
    first()
    const second = await waiting[0]
    second?.()
    const third = await waiting[2]
    deepEqual(order, ['jane 1', 'jane 2', 'joe 1'])
    const late = waiting[1]?.then(() => 'let in', () => 'refused')
    clock.advance(15_000)
    equal(await late, 'refused')
    third?.()
    equal(typeof flows.enter(joe, pods), 'function')
  })
})
