// The kinds of dynamic resource allocation through the API server: what the comparison with the real server cannot
// show, because it takes several objects or users, or is new in 1.36.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import {
  deviceClasses,
  namespaces,
  pods,
  resourceClaims,
  resourceQuotas,
  resourceSlices,
} from '../../../../node/client/resource-types.ts'
import type { User } from '../../../../node/identity/users.ts'
import { extendedClaimAnnotation } from '../../../../node/objects/devices/claims.ts'
import type { PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import type { ResourceClaim, ResourceClaimStatus } from '../../../../node/objects/generated/resource-v1.ts'
import { administrator, ApiFixture } from '../../../support/api/api-fixture.ts'
import {
  gpuClass,
  gpuDriver,
  gpus,
  makeDeviceClaim,
  makeSlice,
  request,
  selecting,
  wanted,
} from '../../../support/devices/device-fixtures.ts'

const onNode = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] }] }
const allocated = (device: string, more: object = {}): ResourceClaimStatus => ({
  allocation: {
    devices: { results: [{ request: 'gpu', driver: gpuDriver, pool: 'a', device, ...more }] },
    nodeSelector: onNode,
  },
})

describe('resources / devices', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  const as = (user: User = administrator) => createClient(api.server.transport(user))
  const claims = (user?: User) => as(user).resource(resourceClaims)
  const setStatus = (name: string, status: object, user?: User): Promise<ResourceClaim> =>
    claims(user).patch(name, 'default', { status }, { subresource: 'status' })
  const makePod = (name: string, spec: Partial<PodSpec>, namespace = 'default') =>
    as()
      .resource(pods)
      .create({ metadata: { name, namespace }, spec: { containers: [{ name: 'main', image: 'busybox' }], ...spec } })

  async function allow(user: User, ...rules: readonly object[]): Promise<void> {
    const metadata = { generateName: 'devices-' }
    const post = (resource: string, body: object): Promise<unknown> =>
      api.transport().send({ method: 'POST', path: `/apis/rbac.authorization.k8s.io/v1/${resource}`, body })
    const name = `${user.name}-${JSON.stringify(rules).length}`
    await post('clusterroles', {
      metadata: { name },
      rules: rules.map((rule) => ({ apiGroups: ['resource.k8s.io'], ...rule })),
    })
    await post('clusterrolebindings', {
      metadata,
      roleRef: { kind: 'ClusterRole', name },
      subjects: [{ kind: 'User', name: user.name }],
    })
  }

  it('refuses selectors that are wrong or may cost too much', async () => {
    const create = (expression: string): Promise<unknown> =>
      claims().create(makeDeviceClaim('selecting', [request('gpu', { selectors: selecting(expression) })]))
    await rejects(create('device.colour'), /compilation failed: .*undefined field 'colour'/)
    await rejects(create('device.driver'), /must evaluate to bool or the unknown type, not string/)
    const loops = 'abcd'.split('').reduce((inner, name) => `device.attributes.all(${name}, ${inner})`, 'true')
    await rejects(create(loops), /too complex, exceeds cost limit/)
    await create('device.attributes["gpu.example.com"].all(name, name.size() > 0) && device.attributes["a"].b')
  })

  it('lets one claim have a device, unless it is shared or only looked at', async () => {
    for (const name of ['first', 'second', 'third']) await claims().create(makeDeviceClaim(name))
    const outcomes = await Promise.allSettled(['first', 'second'].map((name) => setStatus(name, allocated('raced'))))
    deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
    await rejects(
      setStatus('third', allocated('raced')),
      /results\[0\].device: Invalid value: "raced": is already allocated to another claim/,
    )
    for (const name of ['first', 'second']) await setStatus(name, { allocation: null })
    await setStatus('third', allocated('raced'))
    await claims().delete('third', 'default')
    await setStatus('first', allocated('raced'))
    await setStatus('second', allocated('raced', { shareID: '6ba7b810-9dad-41d1-80b4-00c04fd430c8' }))
  })

  it('gives access as an administrator only in namespaces that are labelled for it', async () => {
    const looking = makeDeviceClaim('looking', [request('gpu', { adminAccess: true })])
    await rejects(claims().create(looking), /requires the `resource.kubernetes.io\/admin-access: true` label/)
    await claims().create(makeDeviceClaim('plain'))
    await rejects(setStatus('plain', allocated('x', { adminAccess: true })), /results\[0\].adminAccess: Forbidden/)
    await as()
      .resource(namespaces)
      .create({ metadata: { name: 'admins', labels: { 'resource.kubernetes.io/admin-access': 'true' } } })
    await claims().create({ ...looking, metadata: { name: 'looking', namespace: 'admins' } })
  })

  it('lets schedulers allocate, and each driver speak of its own devices', async () => {
    const scheduler = { name: 'scheduler', groups: [] }
    const driverOn = (node: string): User => ({
      name: 'system:serviceaccount:default:driver',
      groups: [],
      extra: { 'authentication.kubernetes.io/node-name': [node] },
    })
    for (const user of [scheduler, driverOn('a')])
      await allow(user, { resources: ['resourceclaims/status'], verbs: ['patch'] })
    await claims().create(makeDeviceClaim('guarded'))
    await rejects(setStatus('guarded', allocated('guarded'), scheduler), /requires resource="resourceclaims\/binding"/)
    await allow(scheduler, { resources: ['resourceclaims/binding'], verbs: ['patch'] })
    await setStatus('guarded', allocated('guarded'), scheduler)

    const said = { devices: [{ driver: gpuDriver, pool: 'a', device: 'guarded', data: { warm: true } }] }
    await rejects(setStatus('guarded', said, driverOn('a')), /requires resource="resourceclaims\/driver"/)
    await allow(driverOn('a'), {
      resources: ['resourceclaims/driver'],
      verbs: ['associated-node:patch'],
      resourceNames: [gpuDriver],
    })
    await rejects(setStatus('guarded', said, driverOn('b')), /verb="\[arbitrary-node:/)
    await rejects(setStatus('guarded', { allocation: null }, driverOn('a')), /resourceclaims\/binding/)
    await setStatus('guarded', said, driverOn('a'))
    deepEqual((await setStatus('guarded', { allocation: null }, scheduler)).status, {})
  })

  it('lets a Node read the claims of its Pods and manage its own slices, and a guest only remove them', async () => {
    const node = as({ name: 'system:node:a', groups: ['system:nodes'] })
    for (const name of ['used', 'unused']) await claims().create(makeDeviceClaim(name))
    await makePod('user', { nodeName: 'a', resourceClaims: [{ name: 'gpu', resourceClaimName: 'used' }] })
    await node.resource(resourceClaims).get('used', 'default')
    await rejects(node.resource(resourceClaims).get('unused', 'default'), /no relationship found/)
    const widened = { status: { extendedResourceClaimStatus: { resourceClaimName: 'unused', requestMappings: [] } } }
    await rejects(
      node.resource(pods).patch('user', 'default', widened, { subresource: 'status' }),
      /cannot update extended resource claim status/,
    )

    const slices = node.resource(resourceSlices)
    await slices.create(makeSlice('a', gpus(1)))
    await slices.create(makeSlice('a', gpus(1), { driver: 'other.example.com' }, 'other'))
    await rejects(slices.create(makeSlice('b', gpus(1))), /same NodeName as the requesting node/)
    await as()
      .resource(resourceSlices)
      .create(makeSlice('b', gpus(1)))
    await rejects(slices.delete('b'), /no relationship found/)
    await rejects(
      slices.deleteCollection({ fieldSelector: `spec.driver=${gpuDriver}` }),
      /with nodeName field selector/,
    )
    api.guests.add('a')
    await rejects(slices.create(makeSlice('a', gpus(1), {}, 'more')), /a guest can only read and delete/)
    await slices.deleteCollection({ fieldSelector: `spec.nodeName=a,spec.driver=${gpuDriver}` })
    deepEqual(
      (await as().resource(resourceSlices).list()).items.map(({ metadata }) => metadata.name),
      ['b', 'other'],
    )
  })

  it('counts the devices of a class against a quota, whichever way they are asked for', async () => {
    const namespace = 'limited'
    await as()
      .resource(namespaces)
      .create({ metadata: { name: namespace } })
    await api.transport().send({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/serviceaccounts`,
      body: { metadata: { name: 'default' } },
    })
    await as()
      .resource(deviceClasses)
      .create(gpuClass({ extendedResourceName: 'example.com/gpu' }))
    const hard = { 'requests.example.com/gpu': '4', 'fpga.deviceclass.resource.k8s.io/devices': '1' }
    await as()
      .resource(resourceQuotas)
      .create({ metadata: { name: 'devices', namespace }, spec: { hard } })
    const create = (
      name: string,
      requests: Parameters<typeof makeDeviceClaim>[1],
      annotations = {},
    ): Promise<unknown> =>
      claims().create({ ...makeDeviceClaim(name, requests), metadata: { name, namespace, annotations } })
    const wanting = (count: string): Partial<PodSpec> => ({
      containers: [{ name: 'main', image: 'busybox', resources: { limits: { 'example.com/gpu': count } } }],
    })

    await rejects(
      create('all', [request('x', { deviceClassName: 'fpga', allocationMode: 'All' })]),
      /requested: fpga.deviceclass.resource.k8s.io\/devices=32/,
    )
    await create('either', [
      {
        name: 'x',
        firstAvailable: [
          { name: 'two', ...wanted({ count: 2 }) },
          { name: 'one', ...wanted() },
        ],
      },
    ])
    await rejects(
      makePod('three', wanting('3'), namespace),
      /requested: requests.example.com\/gpu=3, used: requests.example.com\/gpu=2/,
    )
    await makePod('two', wanting('2'), namespace)
    const extended = { [extendedClaimAnnotation]: 'true' }
    await create('of-the-pod', [request('x', { count: 2 })], extended)
    await rejects(
      create('forged', [request('x')], extended),
      /requested: requests.example.com\/gpu=1, used: requests.example.com\/gpu=4/,
    )
  })

  it('shows the state of claims, and when a taint came', async () => {
    await claims().create(makeDeviceClaim('shown'))
    await setStatus('shown', { ...allocated('shown'), reservedFor: [{ resource: 'pods', name: 'p', uid: 'u' }] })
    match(await api.kubectl.ok(['get', 'resourceclaim', 'shown']), /^NAME +STATE +AGE\nshown +allocated,reserved /)
    const slice = await as()
      .resource(resourceSlices)
      .create(
        makeSlice(
          'tainted',
          gpus(1, () => ({ taints: [{ key: 'hot', effect: 'None' }] })),
        ),
      )
    equal(typeof slice.spec.devices?.[0]?.taints?.[0]?.timeAdded, 'string')
  })
})
