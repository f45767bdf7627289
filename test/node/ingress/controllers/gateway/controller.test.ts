// What Gateways, their class and their routes say of themselves, as kubectl would show it, and that it is said once.
import { deepEqual } from 'node:assert/strict'
import type { Condition } from '../../../../../node/objects/generated/meta-v1.ts'
import type { Gateway, GatewayClass, HttpRoute } from '../../../../../node/ingress/model/gateway/types.ts'
import { ControlPlane } from '../../../../support/controllers/control-plane.ts'

const root = '/apis/gateway.networking.k8s.io/v1'
const text = (conditions: readonly Condition[] = []): readonly string[] =>
  conditions.map(({ type, status, reason }) => `${type}=${status} ${reason}`)

describe('ingress / controllers / gateway / controller', () => {
  let plane: ControlPlane
  const put = (path: string, object: object): void => void plane.api.put(path, object as never)
  const gateway = (): Gateway | undefined => plane.api.get<Gateway>(`${root}/namespaces/default/gateways/web`)
  const route = (): HttpRoute | undefined => plane.api.get<HttpRoute>(`${root}/namespaces/default/httproutes/web`)

  beforeEach(async () => {
    plane = new ControlPlane()
    for (const [name, controllerName] of [
      ['shoal', 'shoal.dev/gateway'],
      ['other', 'example.test/other'],
    ])
      put(`${root}/gatewayclasses`, { metadata: { name }, spec: { controllerName } })
    put(`${root}/namespaces/default/gateways`, {
      metadata: { name: 'web' },
      spec: {
        gatewayClassName: 'shoal',
        listeners: [
          { name: 'http', port: 80, protocol: 'HTTP' },
          { name: 'sctp', port: 81, protocol: 'SCTP' },
        ],
      },
    })
    put(`${root}/namespaces/default/httproutes`, {
      metadata: { name: 'web' },
      spec: {
        parentRefs: [{ name: 'web' }, { name: 'theirs' }],
        rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
      },
      status: { parents: [{ parentRef: { name: 'theirs' }, controllerName: 'example.test/other', conditions: [] }] },
    })
    put('/api/v1/nodes', {
      metadata: { name: 'a' },
      status: {
        addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
        conditions: [{ type: 'Ready', status: 'True' }],
      },
    })
    await plane.start()
    await plane.run()
  })
  afterEach(() => plane.stop())

  it('a class, a Gateway with its listeners, and a route at its parents', async () => {
    const classes = ['shoal', 'other'].map(
      (name) => plane.api.get<GatewayClass>(`${root}/gatewayclasses/${name}`)?.status?.conditions,
    )
    deepEqual(
      [text(classes[0]), classes[0]?.[0]?.observedGeneration, classes[1]],
      [['Accepted=True Accepted'], 1, undefined],
    )
    const { status } = gateway() ?? {}
    deepEqual(text(status?.conditions), [
      'Accepted=True ListenersNotValid',
      'Programmed=True Programmed',
      'ResolvedRefs=True ResolvedRefs',
    ])
    deepEqual(status?.addresses, [{ type: 'IPAddress', value: '10.0.0.1' }])
    deepEqual(
      status?.listeners?.map((one) => [
        one.name,
        one.attachedRoutes,
        one.supportedKinds.length,
        ...text(one.conditions),
      ]),
      [
        [
          'http',
          1,
          2,
          'Accepted=True Accepted',
          'ResolvedRefs=True ResolvedRefs',
          'Programmed=True Programmed',
          'Conflicted=False NoConflicts',
        ],
        [
          'sctp',
          0,
          0,
          'Accepted=False UnsupportedProtocol',
          'ResolvedRefs=True ResolvedRefs',
          'Programmed=False Invalid',
          'Conflicted=False NoConflicts',
        ],
      ],
    )
    deepEqual(
      route()?.status?.parents?.map((one) => [one.controllerName, one.parentRef.name, ...text(one.conditions)]),
      [
        ['example.test/other', 'theirs'],
        ['shoal.dev/gateway', 'web', 'Accepted=True Accepted', 'ResolvedRefs=False BackendNotFound'],
      ],
    )
  })
  it('follows what it names, keeps times of what stays, and writes nothing twice', async () => {
    const since = route()?.status?.parents?.[1]?.conditions[0]?.lastTransitionTime
    await plane.run()
    put('/api/v1/namespaces/default/services', { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } })
    await plane.run()
    const conditions = route()?.status?.parents?.[1]?.conditions
    deepEqual(
      [text(conditions), conditions?.[0]?.lastTransitionTime],
      [['Accepted=True Accepted', 'ResolvedRefs=True ResolvedRefs'], since],
    )
    const versions = (): readonly unknown[] => [gateway()?.metadata.resourceVersion, route()?.metadata.resourceVersion]
    const before = versions()
    put('/api/v1/namespaces/default/services', { metadata: { name: 'more' }, spec: { ports: [{ port: 80 }] } })
    await plane.run()
    deepEqual(versions(), before)
  })
  it('a route that leaves the Gateway says nothing of it any more', async () => {
    plane.api.change(`${root}/namespaces/default/httproutes/web`, (old: object) => ({ ...old, spec: {} }))
    await plane.run()
    deepEqual(
      [
        route()?.status?.parents?.map(({ controllerName }) => controllerName),
        gateway()?.status?.listeners?.[0]?.attachedRoutes,
      ],
      [['example.test/other'], 0],
    )
  })
})
