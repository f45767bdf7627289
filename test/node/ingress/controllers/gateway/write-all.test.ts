// What ListenerSets, the further kinds of routes and policies say of themselves, and their Gateways of them, by the
// reasons that the conformance tests of Gateway API expect.
import { deepEqual, equal, match } from 'node:assert/strict'
import { supportedFeatures } from '../../../../../node/ingress/model/gateway/features.ts'
import type {
  AnyRoute,
  BackendTlsPolicy,
  Gateway,
  GatewayClass,
  ListenerSet,
} from '../../../../../node/ingress/model/gateway/types.ts'
import type { Condition } from '../../../../../node/objects/generated/meta-v1.ts'
import { ControlPlane } from '../../../../support/controllers/control-plane.ts'

const root = '/apis/gateway.networking.k8s.io/v1'
const pem = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n'

/** The conditions that say more than that all is well. */
const amiss = (conditions: readonly Condition[] = []): string =>
  conditions
    .filter(({ type, reason }) => reason !== type && reason !== 'NoConflicts')
    .map(({ type, status, reason }) => `${type}=${status} ${reason}`)
    .join(', ')

describe('ingress / controllers / gateway / write all', () => {
  let plane: ControlPlane
  const pathOf = (plural: string, key: string): string =>
    `${root}/namespaces/${key.includes('/') ? key.replace('/', `/${plural}/`) : `default/${plural}/${key}`}`
  const create = (path: string, fields: object): void => {
    const at = path.lastIndexOf('/')
    plane.api.put(path.slice(0, at), { metadata: { name: path.slice(at + 1) }, ...fields })
  }
  const put = (plural: string, key: string, spec: object, kind?: string): void =>
    create(pathOf(plural, key), { kind, spec })
  const gateway = (listeners: readonly object[], more: object = {}, name = 'web'): void =>
    put('gateways', name, { gatewayClassName: 'shoal', listeners, ...more })
  const route = (kind: string, name: string, spec: object = {}): void =>
    put(
      `${kind.toLowerCase()}s`,
      name,
      { parentRefs: [{ name: 'web' }], rules: [{ backendRefs: [{ name: 'web', port: 80 }] }], ...spec },
      kind,
    )
  const gatewayStatus = (name = 'web'): Gateway['status'] => plane.api.get<Gateway>(pathOf('gateways', name))?.status
  const routeConditions = (plural: string, name: string): readonly Condition[] | undefined =>
    plane.api.get<AnyRoute>(pathOf(plural, name))?.status?.parents?.[0]?.conditions
  const http = (name: string, hostname?: string): object => ({ name, port: 80, protocol: 'HTTP', hostname })
  const https = (name: string, port: number, hostname?: string): object => ({
    name,
    port,
    hostname,
    protocol: 'HTTPS',
    tls: { certificateRefs: [{ name: 'pair' }] },
  })

  beforeEach(async () => {
    plane = new ControlPlane()
    create(`${root}/gatewayclasses/shoal`, { spec: { controllerName: 'shoal.dev/gateway' } })
    create('/api/v1/nodes/a', {
      status: {
        addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
        conditions: [{ type: 'Ready', status: 'True' }],
      },
    })
    create('/api/v1/namespaces/default/services/web', {
      spec: {
        ports: [
          { name: 'main', port: 80 },
          { name: 'dns', port: 53, protocol: 'UDP' },
        ],
      },
    })
    create('/api/v1/namespaces/default/secrets/pair', {
      data: { 'tls.crt': btoa(`subject=CN = a\n${pem}`), 'tls.key': btoa(pem) },
    })
    await plane.start()
  })
  afterEach(() => plane.stop())

  it('the class lists its features in order', async () => {
    await plane.run()
    const listed = plane.api
      .get<GatewayClass>(`${root}/gatewayclasses/shoal`)
      ?.status?.supportedFeatures?.map(({ name }) => name)
    deepEqual(listed, supportedFeatures.toSorted())
  })

  it('each kind of route attaches to its own protocol, and needs a port of it', async () => {
    const tls = { name: 'tls', port: 443, protocol: 'TLS', hostname: 'a.test', tls: { mode: 'Passthrough' } }
    gateway([
      https('https', 443, 'b.test'),
      tls,
      { name: 'tcp', port: 5000, protocol: 'TCP' },
      { name: 'udp', port: 5000, protocol: 'UDP' },
    ])
    gateway(
      [
        { name: 'tcp', port: 5000, protocol: 'TCP' },
        { name: 'dns', port: 7453, protocol: 'UDP' },
      ],
      {},
      'younger',
    )
    for (const kind of ['GRPCRoute', 'TCPRoute', 'UDPRoute']) route(kind, 'one')
    route('TLSRoute', 'one', { hostnames: ['a.test'] })
    route('TCPRoute', 'wrong', { parentRefs: [{ name: 'web', sectionName: 'udp' }] })
    await plane.run()
    deepEqual(
      gatewayStatus()?.listeners?.map((one) => [
        one.supportedKinds.map(({ kind }) => kind).join(),
        one.attachedRoutes,
        amiss(one.conditions),
      ]),
      [
        ['HTTPRoute,GRPCRoute', 1, ''],
        ['TLSRoute', 1, ''],
        ['TCPRoute', 1, ''],
        ['UDPRoute', 1, ''],
      ],
    )
    deepEqual(
      gatewayStatus('younger')?.listeners?.map(({ conditions }) => conditions[0]?.reason),
      ['ProtocolConflict', 'PortUnavailable'],
    )
    deepEqual(
      ['grpcroutes', 'tlsroutes', 'tcproutes'].map((plural) =>
        routeConditions(plural, 'one')
          ?.map(({ status }) => status)
          .join(),
      ),
      ['True,True', 'True,True', 'True,True'],
    )
    equal(amiss(routeConditions('udproutes', 'one')), 'ResolvedRefs=False UnsupportedProtocol')
    equal(amiss(routeConditions('tcproutes', 'wrong')), 'Accepted=False NotAllowedByListeners')
  })

  it('of an HTTPRoute and a GRPCRoute for one host the older is accepted', async () => {
    gateway([http('http')])
    route('HTTPRoute', 'a', { hostnames: ['*.a.test'] })
    route('GRPCRoute', 'b', { hostnames: ['x.a.test'] })
    route('GRPCRoute', 'c', { hostnames: ['b.test'] })
    await plane.run()
    deepEqual(
      [amiss(routeConditions('grpcroutes', 'b')), gatewayStatus()?.listeners?.[0]?.attachedRoutes],
      ['Accepted=False HostnameConflict', 2],
    )
  })

  it('a route says which rules it refuses, and which fields have no effect', async () => {
    gateway([http('http')])
    const extension = { type: 'ExtensionRef', extensionRef: { group: 'a.test', kind: 'Login', name: 'staff' } }
    route('HTTPRoute', 'some', { rules: [{ retry: { attempts: 2 } }, { filters: [extension] }] })
    route('HTTPRoute', 'all', { rules: [{ filters: [{ type: 'ExternalAuth' }] }] })
    await plane.run()
    const some = routeConditions('httproutes', 'some')
    equal(amiss(some), 'ResolvedRefs=False InvalidKind, PartiallyInvalid=True UnsupportedValue')
    match(some?.map(({ message }) => message).join('\n') ?? '', /no effect in Shoal: retry[^]*\nDropped Rule 1: /)
    deepEqual(
      [amiss(routeConditions('httproutes', 'all')), gatewayStatus()?.listeners?.[0]?.attachedRoutes],
      ['Accepted=False UnsupportedValue, shoal.dev/InvalidSpec=True UnsupportedValue', 1],
    )
  })

  it('ListenerSets need the leave of their Gateway, and yield to it and to older ones', async () => {
    gateway([http('own', 'own.test')], { allowedListeners: { namespaces: { from: 'Same' } } })
    const sets = {
      a: [http('one', 'a.test'), http('two', 'own.test')],
      b: [http('one', 'a.test'), { name: 'tcp', port: 80, protocol: 'TCP' }],
      'far/c': [http('one', 'c.test')],
    }
    for (const [key, listeners] of Object.entries(sets))
      put('listenersets', key, { parentRef: { name: 'web', namespace: 'default' }, listeners })
    route('HTTPRoute', 'own')
    route('HTTPRoute', 'set', { parentRefs: [{ kind: 'ListenerSet', name: 'a', sectionName: 'one' }] })
    await plane.run()
    const statuses = Object.keys(sets).map((key) => plane.api.get<ListenerSet>(pathOf('listenersets', key))?.status)
    deepEqual(
      statuses.map((status) => [
        amiss(status?.conditions),
        ...(status?.listeners?.map((one) => `${one.conditions[2]?.reason} ${one.attachedRoutes}`) ?? []),
      ]),
      [
        ['Accepted=True ListenersNotValid', 'Programmed 1', 'HostnameConflict 0'],
        [
          'Accepted=False ListenersNotValid, Programmed=False ListenersNotValid',
          'HostnameConflict 0',
          'ProtocolConflict 0',
        ],
        ['Accepted=False NotAllowed, Programmed=False NotAllowed'],
      ],
    )
    const { attachedListenerSets, listeners, conditions } = gatewayStatus() ?? {}
    deepEqual(
      [attachedListenerSets, listeners?.map(({ attachedRoutes }) => attachedRoutes), amiss(conditions)],
      [1, [1], ''],
    )
    plane.api.remove(pathOf('gateways', 'web'))
    await plane.run()
    equal(
      amiss(plane.api.get<ListenerSet>(pathOf('listenersets', 'a'))?.status?.conditions),
      'Accepted=False ParentNotAccepted, Programmed=False ParentNotAccepted',
    )
  })

  it('a Gateway says which of its certificates for clients and backends it lacks, until they come', async () => {
    const validation = (kind: string, more: object = {}): object => ({
      validation: { mode: 'AllowInsecureFallback', caCertificateRefs: [{ group: '', kind, name: 'ca', ...more }] },
    })
    const perPort = [
      { port: 1443, tls: validation('Service') },
      { port: 2443, tls: validation('ConfigMap', { namespace: 'far' }) },
      { port: 3443, tls: {} },
    ]
    const tls = {
      frontend: { default: validation('ConfigMap'), perPort },
      backend: { clientCertificateRef: { name: 'none' } },
    }
    gateway([https('a', 443), https('b', 1443), https('c', 2443), https('d', 3443), https('e', 3443, 'e.test')], {
      tls,
    })
    await plane.run()
    const lacks = (reason: string): string =>
      `Accepted=False NoValidCACertificate, ResolvedRefs=False ${reason}, Programmed=False Invalid`
    const overlaps = 'OverlappingTLSConfig=True OverlappingHostnames'
    deepEqual(
      gatewayStatus()?.listeners?.map(({ conditions }) => amiss(conditions)),
      [
        lacks('InvalidCACertificateRef'),
        lacks('InvalidCACertificateKind'),
        lacks('RefNotPermitted'),
        overlaps,
        overlaps,
      ],
    )
    match(
      amiss(gatewayStatus()?.conditions),
      /ResolvedRefs=False InvalidClientCertificateRef, InsecureFrontendValidationMode=True ConfigurationChanged/,
    )
    create('/api/v1/namespaces/default/configmaps/ca', { data: { 'ca.crt': pem } })
    await plane.run()
    equal(amiss(gatewayStatus()?.listeners?.[0]?.conditions), '')
  })

  it('a policy reports to the Gateways that reach its Service, as long as they do', async () => {
    gateway([http('http')])
    route('HTTPRoute', 'web')
    create('/api/v1/namespaces/default/configmaps/ca', { data: { 'ca.crt': pem } })
    const policies = {
      a: [{}, 'ca'],
      b: [{}, 'ca'],
      c: [{ sectionName: 'main' }, 'none'],
      d: [{ sectionName: 'other' }, 'ca'],
      e: [{ name: 'unused' }, 'ca'],
    } as const
    for (const [name, [target, authority]] of Object.entries(policies)) {
      const validation = { hostname: 'a.test', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: authority }] }
      put('backendtlspolicies', name, {
        targetRefs: [{ group: '', kind: 'Service', name: 'web', ...target }],
        validation,
      })
    }
    const said = (): readonly unknown[] =>
      Object.keys(policies).map((name) =>
        plane.api
          .get<BackendTlsPolicy>(pathOf('backendtlspolicies', name))
          ?.status?.ancestors?.map(({ ancestorRef, conditions }) => `${ancestorRef.name}: ${amiss(conditions)}`),
      )
    await plane.run()
    deepEqual(said(), [
      ['web: '],
      ['web: Accepted=False Conflicted'],
      ['web: Accepted=False NoValidCACertificate, ResolvedRefs=False InvalidCACertificateRef'],
      ['web: Accepted=False TargetNotFound'],
      undefined,
    ])
    plane.api.remove(pathOf('httproutes', 'web'))
    await plane.run()
    deepEqual(said(), [[], [], [], [], undefined])
  })
})
