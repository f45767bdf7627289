// Who gets a token of which account: the uid that a request names, Pods and Nodes that it is bound to, and the
// audiences of a node.
import { deepEqual, equal, match } from 'node:assert/strict'
import { objectIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { TeamBench } from '../../../support/identity/team.ts'

const place = '/api/v1/namespaces/default'
const tokenPath = `${place}/serviceaccounts/default/token`

describe('apiserver / subresources / token', () => {
  let bench: TeamBench

  before(async () => {
    bench = await TeamBench.start()
  })
  after(() => bench.stop())

  async function made(path: string, body: JsonObject): Promise<JsonObject> {
    const { status, text } = await bench.send('POST', path, body)
    equal(status, 201, text)
    const object: JsonObject = JSON.parse(text)
    return object
  }

  it('is of the account that the request means', async () => {
    const uid = stringIn(await made(tokenPath, {}), 'metadata', 'uid')
    const answers = await Promise.all(
      [{ uid }, { uid: 'older' }, { name: 'other' }, { namespace: 'other' }].map((metadata) =>
        bench.send('POST', tokenPath, { metadata }),
      ),
    )
    deepEqual(
      answers.map(({ status }) => status),
      [201, 409, 422, 400],
    )
  })

  it('one that is bound to a Node ends with it', async () => {
    await made('/api/v1/nodes', { metadata: { name: 'gone' } })
    const token = stringIn(
      await made(tokenPath, { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Node', name: 'gone' } } }),
      'status',
      'token',
    )
    deepEqual(objectIn(await bench.whoIs(token), 'extra')['authentication.kubernetes.io/node-name'], ['gone'])
    await bench.api.http('DELETE', '/api/v1/nodes/gone')
    equal((await bench.whoIs(token))['status'], 401)
  })

  it("a node gets the audiences of its Pods' volumes, and those that RBAC gives it", async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1'
    await made('/apis/storage.k8s.io/v1/csidrivers', {
      metadata: { name: 'disks' },
      spec: { tokenRequests: [{ audience: 'storage' }] },
    })
    const size = { accessModes: ['ReadWriteOnce'] }
    await made('/api/v1/persistentvolumes', {
      metadata: { name: 'disk' },
      spec: { ...size, capacity: { storage: '1' }, csi: { driver: 'disks', volumeHandle: '1' } },
    })
    await made(`${place}/persistentvolumeclaims`, {
      metadata: { name: 'data' },
      spec: { ...size, resources: { requests: { storage: '1' } }, volumeName: 'disk' },
    })
    const volumes = [
      { name: 'a', projected: { sources: [{ serviceAccountToken: { path: 't', audience: 'vault' } }] } },
      { name: 'b', persistentVolumeClaim: { claimName: 'data' } },
    ]
    const pod = await made(`${place}/pods`, {
      metadata: { name: 'web' },
      spec: { nodeName: 'n1', volumes, containers: [{ name: 'web', image: 'web' }] },
    })
    await made(`${rbac}/clusterroles`, {
      metadata: { name: 'pull' },
      rules: [{ apiGroups: [''], resources: ['registry'], verbs: ['request-serviceaccounts-token-audience'] }],
    })
    await made(`${rbac}/clusterrolebindings`, {
      metadata: { name: 'pull' },
      roleRef: { kind: 'ClusterRole', name: 'pull' },
      subjects: [{ kind: 'Group', name: 'system:nodes' }],
    })
    const as = await bench.api.user('system:node:n1', ['system:nodes'])
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'web', uid: stringIn(pod, 'metadata', 'uid') }
    const answers = await Promise.all(
      [[], ['vault'], ['storage'], ['registry'], ['bank'], ['vault', 'storage']].map((audiences) =>
        bench.api.http('POST', tokenPath, { as, body: JSON.stringify({ spec: { audiences, boundObjectRef } }) }),
      ),
    )
    deepEqual(
      answers.map(({ status }) => status),
      [201, 201, 201, 201, 403, 403],
    )
    await made(`${place}/serviceaccounts`, { metadata: { name: 'other' } })
    match(
      (await bench.send('POST', `${place}/serviceaccounts/other/token`, { spec: { boundObjectRef } })).text,
      /pod running with different serviceaccount name/,
    )
  })

  it("a guest gets those of a driver's inline and ephemeral volumes, the empty one too", async () => {
    const drivers = { inline: [{ audience: 'vault' }, { audience: '' }], scratch: [{ audience: 'storage' }] }
    for (const [name, tokenRequests] of Object.entries(drivers))
      await made('/apis/storage.k8s.io/v1/csidrivers', { metadata: { name }, spec: { tokenRequests } })
    const claimed = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } }
    const csi = { driver: 'scratch', volumeHandle: '2' }
    await made('/api/v1/persistentvolumes', {
      metadata: { name: 'scratch' },
      spec: { accessModes: claimed.accessModes, capacity: { storage: '1' }, csi },
    })
    await made(`${place}/persistentvolumeclaims`, {
      metadata: { name: 'job-b' },
      spec: { ...claimed, volumeName: 'scratch' },
    })
    const volumes = [
      { name: 'a', csi: { driver: 'inline' } },
      { name: 'b', ephemeral: { volumeClaimTemplate: { spec: claimed } } },
    ]
    const spec = {
      nodeName: 'g1',
      automountServiceAccountToken: false,
      volumes,
      containers: [{ name: 'job', image: 'job' }],
    }
    const pod = await made(`${place}/pods`, { metadata: { name: 'job' }, spec })
    bench.api.guests.add('g1')
    const as = await bench.api.user('system:node:g1', ['system:nodes'])
    const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'job', uid: stringIn(pod, 'metadata', 'uid') }
    const answers = await Promise.all(
      [[], ['vault'], ['storage'], ['bank']].map((audiences) =>
        bench.api.http('POST', tokenPath, { as, body: JSON.stringify({ spec: { audiences, boundObjectRef } }) }),
      ),
    )
    deepEqual(
      answers.map(({ status }) => status),
      [201, 201, 201, 403],
    )
  })
})
