// Validating policies: their refusals as recorded from the reference server, what they may look at, and mistakes in them.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const root = '/apis/admissionregistration.k8s.io/v1'
const configMaps = '/api/v1/namespaces/default/configmaps'
const resourceRules = [{ operations: ['CREATE', 'UPDATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }]

describe('apiserver / admission / policies', () => {
  let fixture: ApiFixture
  before(async () => { fixture = await ApiFixture.start() })
  after(() => fixture.stop())
  afterEach(async () => {
    for (const resource of ['validatingadmissionpolicies', 'validatingadmissionpolicybindings']) await fixture.transport().send({ method: 'DELETE', path: `${root}/${resource}` })
  })

  const hold = async (spec: JsonObject, binding: JsonObject = {}): Promise<void> => {
    await fixture.transport().send({ method: 'POST', path: `${root}/validatingadmissionpolicies`, body: { metadata: { name: 'live' }, spec: { matchConstraints: { resourceRules }, ...spec } } })
    await fixture.transport().send({ method: 'POST', path: `${root}/validatingadmissionpolicybindings`, body: { metadata: { name: 'live' }, spec: { policyName: 'live', validationActions: ['Deny'], ...binding } } })
  }
  const create = (name: string, data: JsonObject = { a: '1' }): Promise<unknown> => fixture.transport().send({ method: 'POST', path: configMaps, body: { metadata: { name }, data } })
  const answer = async (name: string): Promise<readonly [number, string]> => {
    const { status, text } = await fixture.http('POST', configMaps, { body: JSON.stringify({ metadata: { name } }), headers: { 'content-type': 'application/json' } })
    const { message }: { readonly message: string } = JSON.parse(text)
    return [status, message]
  }

  it('refuse in the words of the reference, with the code of their reason', async () => {
    await hold({ validations: [
      { expression: "object.metadata.name != 'vapbad'" }, { expression: "object.metadata.name != 'vapmsg'", message: 'not that name', reason: 'Forbidden' },
      { expression: "object.metadata.name != 'vapexpr'", messageExpression: "'refused ' + object.metadata.name" }, { expression: "object.metadata.name != 'vaperr' || object.data.nope == 'x'" },
    ] })
    const text = (name: string, why: string): string => `configmaps "${name}" is forbidden: ValidatingAdmissionPolicy 'live' with binding 'live' denied request: ${why}`
    deepEqual(await answer('vapbad'), [422, text('vapbad', "failed expression: object.metadata.name != 'vapbad'")])
    deepEqual(await answer('vapmsg'), [403, text('vapmsg', 'not that name')])
    deepEqual(await answer('vapexpr'), [422, text('vapexpr', 'refused vapexpr')])
    equal((await answer('vaperr'))[0], 422)
    await create('fine')
  })

  it('look at variables, at the namespace, at what was there and at parameters', async () => {
    await create('limits', { most: '2' })
    await hold({
      paramKind: { apiVersion: 'v1', kind: 'ConfigMap' }, matchConditions: [{ name: 'others', expression: "object.metadata.name != 'limits'" }],
      variables: [{ name: 'keys', expression: 'size(object.data)' }],
      validations: [{ expression: "variables.keys <= int(params.data.most) && namespaceObject.metadata.name == 'default' && (oldObject == null || size(oldObject.data) <= variables.keys)", message: 'too many, or fewer than before' }],
    }, { paramRef: { name: 'limits', parameterNotFoundAction: 'Deny' } })
    await rejects(create('three', { a: '1', b: '2', c: '3' }), /too many/)
    await create('two', { a: '1', b: '2' })
    await rejects(fixture.transport().send({ method: 'PATCH', path: `${configMaps}/two`, contentType: 'application/merge-patch+json', body: { data: { b: null } } }), /fewer than before/)
  })

  it('cost a request no more than the reference lets them, whatever they ask', async () => {
    const spent = 'validation failed due to running out of cost budget, no further validation rules will be run'
    const squares = (count: number): string => `${'[1,2,3,4,5,6,7,8,9,10]'.concat('.all(a, [1,2,3,4,5,6,7,8,9,10]'.repeat(count))}.all(a, true)${')'.repeat(count)}`
    // Each is made of the one before it, twice.
    const variables = Array.from({ length: 60 }, (_, at) => ({ name: `v${at}`, expression: at === 0 ? '1' : `variables.v${at - 1} > 0 && variables.v${at - 1} > 0 ? 1 : 0` }))
    await hold({ variables, validations: [{ expression: 'variables.v59 == 1' }] })
    await create('doubled')
    await fixture.transport().send({ method: 'DELETE', path: `${root}/validatingadmissionpolicies` })
    await fixture.transport().send({ method: 'DELETE', path: `${root}/validatingadmissionpolicybindings` })
    await hold({ validations: [{ expression: squares(5) }] })
    const [code, one] = await answer('one')
    deepEqual([code, one.includes('operation cancelled: actual cost limit exceeded')], [422, true])
    await fixture.transport().send({ method: 'DELETE', path: `${root}/validatingadmissionpolicies` })
    await fixture.transport().send({ method: 'DELETE', path: `${root}/validatingadmissionpolicybindings` })
    await hold({ validations: Array.from({ length: 40 }, (_, at) => ({ expression: `${at} >= 0 && ${squares(4)}` })) })
    deepEqual(await answer('many'), [422, `configmaps "many" is forbidden: ValidatingAdmissionPolicy 'live' with binding 'live' denied request: ${spent}`])
  }).timeout(60_000)

  it('ask the authorizer, and look up names that no field could have', async () => {
    await hold({ validations: [
      { expression: "authorizer.requestResource.check('delete').allowed() && authorizer.group('apps').resource('deployments').namespace('default').check('create').allowed()" },
      { expression: "!authorizer.serviceAccount('default', 'nobody').group('').resource('pods').check('list').allowed()" },
      { expression: "object.metadata.?annotations['a.b/c-d'].orValue('') == 'x'", message: 'mark it' },
    ] })
    await rejects(create('plain'), /mark it/)
    await fixture.transport().send({ method: 'POST', path: configMaps, body: { metadata: { name: 'marked', annotations: { 'a.b/c-d': 'x' } } } })
  })

  it('may only warn', async () => {
    await hold({ validations: [{ expression: 'false', message: 'old' }] }, { validationActions: ['Warn'] })
    const { status, headers } = await fixture.http('POST', configMaps, { body: '{"metadata":{"name":"warned"}}', headers: { 'content-type': 'application/json' } })
    deepEqual([status, headers.warning], [201, "299 - \"Validation failed for ValidatingAdmissionPolicy 'live' with binding 'live': old\""])
  })

  it('are refused themselves when an expression is none or of the wrong type', async () => {
    await rejects(hold({ validations: [{ expression: 'object.frob(' }] }), /spec.validations\[0\].expression: Invalid value: "object.frob\(": compilation failed/)
    await rejects(hold({ validations: [{ expression: '1' }] }), /must evaluate to bool but got int/)
    await rejects(hold({ validations: [{ expression: 'frob' }] }), /compilation failed/)
  })
})
