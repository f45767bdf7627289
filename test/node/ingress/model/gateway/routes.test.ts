// Which listener serves, which route holds where, and the reason of the API reference for what does not.
import { deepEqual, equal } from 'node:assert/strict'
import { commonHosts } from '../../../../../node/ingress/model/gateway/hostnames.ts'
import { isServed, viewListeners } from '../../../../../node/ingress/model/gateway/listeners.ts'
import { isGranted } from '../../../../../node/ingress/model/gateway/names.ts'
import { patternOf } from '../../../../../node/ingress/model/gateway/patterns.ts'
import { viewRoute } from '../../../../../node/ingress/model/gateway/routes.ts'
import type {
  Gateway,
  GatewayClass,
  HttpRoute,
  HttpRule,
  Listener,
  ParentReference,
  ReferenceGrant,
} from '../../../../../node/ingress/model/gateway/types.ts'

const classes: readonly GatewayClass[] = [
  { metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } },
  { metadata: { name: 'other' }, spec: { controllerName: 'example.test/other' } },
]
const http = (change: Partial<Listener> = {}): Listener => ({ name: 'http', port: 80, protocol: 'HTTP', ...change })
const gateway = (listeners: readonly Listener[], name = 'web', spec: object = {}, namespace = 'default'): Gateway => ({
  metadata: { name, namespace, creationTimestamp: `2030-01-01T00:00:0${name.length}Z` },
  spec: { gatewayClassName: 'shoal', listeners, ...spec },
})
const pem = Buffer.from('-----BEGIN X-----').toString('base64')
const secrets: { readonly [key: string]: object } = {
  'default/pair': { data: { 'tls.crt': pem, 'tls.key': pem } },
  'default/empty': { data: {} },
  'far/pair': { data: { 'tls.crt': pem, 'tls.key': pem } },
}
const secret = (key: string) => secrets[key] as never
const grant = (kind: string, to: object, from = 'default'): ReferenceGrant => ({
  metadata: { name: 'g', namespace: 'far' },
  spec: {
    from: [{ group: 'gateway.networking.k8s.io', kind, namespace: from }],
    to: [{ group: '', kind: 'Secret', ...to }],
  },
})

describe('ingress / model / gateway / listeners', () => {
  const see = (gateways: readonly Gateway[], grants: readonly ReferenceGrant[] = []) =>
    viewListeners({ classes, gateways, grants, secret }).map((view) => [
      view.unacceptable?.reason ?? view.conflict?.reason ?? view.unresolved?.reason,
      isServed(view),
    ])
  const https = (tls: Listener['tls'], change: Partial<Listener> = {}): Listener =>
    http({ protocol: 'HTTPS', port: 443, tls, ...change })

  it('protocols that are not served, and ports that are not free', () =>
    deepEqual(
      see([
        gateway([
          http(),
          http({ protocol: 'SCTP', port: 81 }),
          http({ port: 6443 }),
          http({ port: 30_001 }),
          http({ port: 443 }),
          http({ port: 8080 }),
        ]),
      ]),
      [
        [undefined, true],
        ['UnsupportedProtocol', false],
        ['PortUnavailable', false],
        ['PortUnavailable', false],
        ['PortUnavailable', false],
        [undefined, true],
      ],
    ))

  it('the node ports that are kept are those of the cluster', () => {
    const gateways = [gateway([http({ port: 30_001 }), http({ port: 20_000 })])]
    const views = viewListeners({ classes, gateways, grants: [], secret, nodePorts: { first: 20_000, last: 20_099 } })
    deepEqual(views.map(isServed), [true, false])
  })

  it('a port is for one protocol, and the older Gateway chooses', () => {
    const secure = https({ certificateRefs: [{ name: 'pair' }] }, { port: 8080 })
    deepEqual(see([gateway([secure], 'younger'), gateway([http({ port: 8080 })], 'old')]), [
      [undefined, true],
      ['ProtocolConflict', false],
    ])
  })
  it('certificates: there, missing, broken, of another namespace without and with its leave', () => {
    const names = [
      { name: 'pair' },
      { name: 'none' },
      { name: 'empty' },
      { name: 'x', kind: 'ConfigMap' },
      { name: 'pair', namespace: 'far' },
    ]
    const all = gateway([
      ...names.map((ref) => https({ certificateRefs: [ref] })),
      https({ mode: 'Passthrough' }),
      https({ certificateRefs: [] }),
      https({ certificateRefs: names.slice(0, 2) }),
    ])
    const broken = ['InvalidCertificateRef', false]
    deepEqual(see([all]), [
      [undefined, true],
      broken,
      broken,
      broken,
      ['RefNotPermitted', false],
      ['UnsupportedValue', false],
      broken,
      ['InvalidCertificateRef', true],
    ])
    deepEqual(see([all], [grant('Gateway', {})])[4], [undefined, true])
  })
  it('whoever asks for certificates of clients is not served without them', () => {
    const tls = { frontend: { default: {}, perPort: [{ port: 443, tls: { validation: {} } }] } }
    deepEqual(
      see([
        gateway(
          [
            https({ certificateRefs: [{ name: 'pair' }] }),
            https({ certificateRefs: [{ name: 'pair' }] }, { port: 8443 }),
          ],
          'web',
          { tls },
        ),
      ]),
      [
        ['NoValidCACertificate', false],
        [undefined, true],
      ],
    )
  })
  it('kinds of routes that nobody serves are named; other classes are left alone', () => {
    deepEqual(see([gateway([http({ allowedRoutes: { kinds: [{ kind: 'TCPRoute' }, { kind: 'HTTPRoute' }] } })])]), [
      ['InvalidRouteKinds', true],
    ])
    deepEqual(
      see([
        gateway([http()], 'web', { gatewayClassName: 'other' }),
        gateway([http()], 'web', { gatewayClassName: 'none' }),
      ]),
      [],
    )
  })
})

describe('ingress / model / gateway / routes', () => {
  const service = { metadata: { name: 'web', namespace: 'default' }, spec: { ports: [{ port: 80 }] } }
  const annotations = { 'traefik.ingress.kubernetes.io/service.middlewares': 'password@file' }
  const services: { readonly [key: string]: object } = {
    'default/web': service,
    'far/web': service,
    'default/guarded': { ...service, metadata: { ...service.metadata, annotations } },
    'default/nas': { ...service, spec: { ...service.spec, type: 'ExternalName' } },
  }
  const labels: { readonly [name: string]: { readonly [key: string]: string } } = { far: { team: 'a' } }
  const gateways = [
    gateway([
      http({ hostname: '*.a.test' }),
      http({ name: 'open', port: 81, allowedRoutes: { namespaces: { from: 'All' } } }),
      http({
        name: 'team',
        port: 82,
        allowedRoutes: { namespaces: { from: 'Selector', selector: { matchLabels: { team: 'a' } } } },
      }),
      http({ name: 'tcp', port: 83, allowedRoutes: { kinds: [{ kind: 'TCPRoute' }] } }),
    ]),
    gateway([http()], 'theirs', { gatewayClassName: 'other' }),
  ]
  const view = (spec: HttpRoute['spec'], namespace = 'default', grants: readonly ReferenceGrant[] = []) =>
    viewRoute(
      { metadata: { name: 'r', namespace }, spec },
      {
        listeners: viewListeners({ classes, gateways, grants, secret }),
        grants,
        labelsOfNamespace: (name) => labels[name],
        service: (key) => services[key] as never,
        isPattern: (text) => patternOf(text) !== undefined,
      },
    )
  const backends = (rules: readonly HttpRule[], grants: readonly ReferenceGrant[] = []) =>
    view({ rules }, 'default', grants).rules.flatMap((rule) =>
      rule.backends.map(({ fault, port }) => fault?.reason ?? port?.port),
    )

  it('refuses a Service with a guard that is not honoured, and an ExternalName', () => {
    const backendRefs = ['web', 'guarded', 'nas'].map((name) => ({ name, port: 80 }))
    deepEqual(backends([{ backendRefs }]), [80, 'RefNotPermitted', 'InvalidKind'])
  })

  it('closes a route for such a guard on it or on its Gateway', () => {
    const faults = (ofRoute: typeof annotations | undefined, ofGateway: typeof annotations | undefined) => {
      const own = gateway([http()])
      const guarded = { ...own, metadata: { ...own.metadata, annotations: ofGateway } }
      const spec = { parentRefs: [{ name: 'web' }], rules: [{ backendRefs: [{ name: 'web', port: 80 }] }] }
      const {
        parents: [parent],
        rules: [rule],
      } = viewRoute(
        { metadata: { name: 'r', namespace: 'default', annotations: ofRoute }, spec },
        {
          listeners: viewListeners({ classes, gateways: [guarded], grants: [], secret }),
          grants: [],
          labelsOfNamespace: () => undefined,
          service: () => service,
          isPattern: () => true,
        },
      )
      return [parent?.refused?.message.split(':')[0], rule?.backends[0]?.port?.port]
    }
    deepEqual(faults(undefined, undefined), [undefined, 80])
    deepEqual(faults(annotations, undefined), ['HTTPRoute default/r', undefined])
    deepEqual(faults(undefined, annotations), ['Gateway default/web', undefined])
  })

  const parents: readonly (readonly [
    what: string,
    reference: Partial<ParentReference>,
    namespace: string,
    hostnames: readonly string[] | undefined,
    expected: unknown,
  ])[] = [
    [
      'all listeners that are for its hosts',
      {},
      'default',
      ['x.a.test', 'b.test'],
      ['http x.a.test', 'open x.a.test,b.test'],
    ],
    ['every host of the listener', { sectionName: 'http' }, 'default', undefined, ['http *.a.test']],
    ['one listener by its port', { port: 81 }, 'default', undefined, ['open ']],
    ['no such listener', { sectionName: 'none' }, 'default', undefined, 'NoMatchingParent'],
    ['a listener on another port', { sectionName: 'http', port: 81 }, 'default', undefined, 'NoMatchingParent'],
    [
      'another namespace, by its labels and where all may',
      { namespace: 'default' },
      'far',
      undefined,
      ['open ', 'team '],
    ],
    [
      'a namespace that may not',
      { namespace: 'default', sectionName: 'team' },
      'other',
      undefined,
      'NotAllowedByListeners',
    ],
    ['a listener for other kinds', { sectionName: 'tcp' }, 'default', undefined, 'NotAllowedByListeners'],
    ['no host in common', { sectionName: 'http' }, 'default', ['a.test'], 'NoMatchingListenerHostname'],
    ['a Gateway of another class', { name: 'theirs' }, 'default', undefined, undefined],
    ['another kind of parent', { kind: 'Service', group: '' }, 'default', undefined, undefined],
  ]
  for (const [what, reference, namespace, hostnames, expected] of parents) {
    it(`attaches to ${what}`, () => {
      const [parent] = view({ parentRefs: [{ name: 'web', ...reference }], hostnames }, namespace).parents
      deepEqual(
        parent === undefined
          ? undefined
          : (parent.refused?.reason ??
              parent.attachments.map(({ at, hosts }) => `${at.listener.name} ${hosts.join()}`)),
        expected,
      )
    })
  }

  it('leads to ports of Services, and says why not', () => {
    const refs = [
      { name: 'web', port: 80 },
      { name: 'web', port: 81 },
      { name: 'none', port: 80 },
      { name: 'web', kind: 'Bucket' },
      { name: 'web', namespace: 'far', port: 80 },
    ]
    deepEqual(backends([{ backendRefs: refs }]), [
      80,
      'BackendNotFound',
      'BackendNotFound',
      'InvalidKind',
      'RefNotPermitted',
    ])
    deepEqual(backends([{ backendRefs: refs.slice(4) }], [grant('HTTPRoute', { kind: 'Service', name: 'web' })]), [80])
  })
  it('names rules that it cannot follow; without any other the route is refused', () => {
    const unknown = { filters: [{ type: 'ExtensionRef' }] }
    const broken = { matches: [{ path: { type: 'RegularExpression', value: '(' } }] }
    const mixed = view({
      parentRefs: [{ name: 'web' }],
      rules: [unknown, broken, { matches: [{ path: { type: 'Exact', value: '(' } }] }],
    })
    deepEqual(
      [mixed.rules.map(({ dropped }) => dropped?.reason), mixed.parents[0]?.refused],
      [['UnsupportedValue', 'UnsupportedValue', undefined], undefined],
    )
    equal(view({ parentRefs: [{ name: 'web' }], rules: [unknown] }).parents[0]?.refused?.reason, 'UnsupportedValue')
  })
  it('a grant is for the kinds, the name and the namespace that it names', () => {
    const from = { kind: 'Gateway', namespace: 'default' } as const
    const asked = (given: ReferenceGrant, name = 'pair') =>
      isGranted(from, { kind: 'Secret', namespace: 'far', name }, [given])
    deepEqual(
      [
        asked(grant('Gateway', {})),
        asked(grant('Gateway', { name: 'pair' })),
        asked(grant('Gateway', { name: 'other' })),
        asked(grant('HTTPRoute', {})),
        asked(grant('Gateway', {}, 'x')),
        asked(grant('Gateway', { kind: 'Service' })),
      ],
      [true, true, false, false, false, false],
    )
  })
  it('hosts in common are the narrower ones', () => {
    const cases: readonly (readonly [string | undefined, readonly string[] | undefined])[] = [
      [undefined, undefined],
      ['a.test', ['*.test']],
      ['*.test', ['A.test', 'x.y.test', 'test', '*.y.test']],
      ['a.test', ['b.test']],
      [undefined, ['a.test']],
    ]
    deepEqual(
      cases.map(([listener, route]) => commonHosts(listener, route)),
      [[''], ['a.test'], ['a.test', 'x.y.test', '*.y.test'], [], ['a.test']],
    )
  })
})
