// What guards the cluster judges the object that is stored: neither a mutating policy nor a field that is sent and then
// dropped gets past it.
import { deepEqual, equal, match } from 'node:assert/strict'
import { createPrivateKeyPem } from '../../../../node/identity/ca.ts'
import { createCsr } from '../../../../node/identity/certificates.ts'
import { objectIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const rbac = '/apis/rbac.authorization.k8s.io/v1'
const admission = '/apis/admissionregistration.k8s.io/v1'
const signingRequests = '/apis/certificates.k8s.io/v1/certificatesigningrequests'
const pods = '/api/v1/namespaces/default/pods'
const containers = [{ name: 'web', image: 'web' }]

describe('apiserver / admission / guards', () => {
  let fixture: ApiFixture

  const make = (path: string, body: JsonObject): Promise<unknown> =>
    fixture.transport().send({ method: 'POST', path, body })

  /** The answer, also if it is a refusal. */
  async function ask(user: string, method: string, path: string, body: JsonObject): Promise<JsonObject> {
    const as = await fixture.user(user, user.startsWith('system:node:') ? ['system:nodes'] : [])
    const answer: JsonObject = JSON.parse((await fixture.http(method, path, { as, body: JSON.stringify(body) })).text)
    return answer
  }

  /** Sets a field of new objects with this name, in the second round only. */
  async function setLast(name: string, path: string, value: string): Promise<void> {
    const mark = `JSONPatch{op: 'add', path: '/metadata/finalizers', value: ['example.org/seen']}`
    const expression = `has(object.metadata.finalizers) ? [JSONPatch{op: 'add', path: '${path}', value: ${value}}] : [${mark}]`
    const resourceRules = [
      { operations: ['CREATE'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'], resourceNames: [name] },
    ]
    const spec = {
      matchConstraints: { resourceRules },
      reinvocationPolicy: 'IfNeeded',
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression } }],
    }
    await make(`${admission}/mutatingadmissionpolicies`, { metadata: { name }, spec })
    await make(`${admission}/mutatingadmissionpolicybindings`, { metadata: { name }, spec: { policyName: name } })
  }

  async function signingRequest(name: string): Promise<JsonObject> {
    return {
      metadata: { name },
      spec: {
        signerName: 'example.org/bank',
        usages: ['client auth'],
        request: btoa(await createCsr(createPrivateKeyPem())),
      },
    }
  }

  before(async () => {
    fixture = await ApiFixture.start()
    const resources = [
      'pods',
      'clusterrolebindings',
      'certificatesigningrequests',
      'certificatesigningrequests/approval',
    ]
    const rules = [
      { apiGroups: ['*'], resources, verbs: ['create', 'update'] },
      {
        apiGroups: ['certificates.k8s.io'],
        resources: ['signers'],
        resourceNames: ['example.org/shop'],
        verbs: ['approve'],
      },
    ]
    await make(`${rbac}/clusterroles`, { metadata: { name: 'ann' }, rules })
    await make(`${rbac}/clusterrolebindings`, {
      metadata: { name: 'ann' },
      roleRef: { kind: 'ClusterRole', name: 'ann' },
      subjects: [{ kind: 'User', name: 'ann' }],
    })
  })
  after(() => fixture.stop())

  it('a policy that has the last word gives nobody a higher role', async () => {
    await setLast('higher', '/roleRef/name', "'cluster-admin'")
    const binding = {
      metadata: { name: 'higher' },
      roleRef: { kind: 'ClusterRole', name: 'ann' },
      subjects: [{ kind: 'User', name: 'ann' }],
    }
    match(stringIn(await ask('ann', 'POST', `${rbac}/clusterrolebindings`, binding), 'message'), /not currently held/)
  })

  it('nor a node a label that it may not have', async () => {
    await setLast('n1', '/metadata/labels', "{'node-restriction.kubernetes.io/safe': 'true'}")
    match(
      stringIn(await ask('system:node:n1', 'POST', '/api/v1/nodes', { metadata: { name: 'n1' } }), 'message'),
      /not allowed to set the following labels/,
    )
  })

  it('nor a signing request another author', async () => {
    await setLast('forged', '/spec/username', "'root'")
    equal(
      stringIn(await ask('ann', 'POST', signingRequests, await signingRequest('forged')), 'spec', 'username'),
      'ann',
    )
  })

  it('nor a Pod another namespace', async () => {
    await setLast('moved', '/metadata/namespace', "'kube-system'")
    match(
      stringIn(await ask('ann', 'POST', pods, { metadata: { name: 'moved' }, spec: { containers } }), 'message'),
      /does not match the namespace/,
    )
  })

  it('nor a Pod more than Pod Security allows', async () => {
    await make('/api/v1/namespaces', {
      metadata: { name: 'safe', labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } },
    })
    await make('/api/v1/namespaces/safe/serviceaccounts', { metadata: { name: 'default' } })
    await setLast('wide', '/spec/hostPID', 'true')
    match(
      stringIn(
        await ask('ann', 'POST', '/api/v1/namespaces/safe/pods', { metadata: { name: 'wide' }, spec: { containers } }),
        'message',
      ),
      /violates PodSecurity/,
    )
  })

  it('who approves a signing request needs the right for its signer, whichever he names', async () => {
    const stored = await ask('ann', 'POST', signingRequests, await signingRequest('loan'))
    const spec = { ...objectIn(stored, 'spec'), signerName: 'example.org/shop' }
    const refusal = await ask('ann', 'PUT', `${signingRequests}/loan/approval`, {
      ...stored,
      spec,
      status: { conditions: [{ type: 'Approved', status: 'True' }] },
    })
    deepEqual([refusal['code'], /signerName "(.*)"/.exec(stringIn(refusal, 'message'))?.[1]], [403, 'example.org/bank'])
  })
})
