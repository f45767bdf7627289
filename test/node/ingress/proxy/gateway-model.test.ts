// From HTTPRoutes to the proxy's table: what rules match, what they change, and where they lead. Which routes hold
// where is tested with node/ingress/model/gateway.
import { deepEqual, equal } from 'node:assert/strict'
import { type GatewayInput, gatewayParts } from '../../../../node/ingress/proxy/gateway-model.ts'
import type { Gateway, HttpRoute, HttpRule, Listener } from '../../../../node/ingress/model/gateway/types.ts'

const pem = (kind: string): string => Buffer.from(`-----BEGIN ${kind}-----`).toString('base64')
const secret = { metadata: { name: 'pair' }, data: { 'tls.crt': pem('CERTIFICATE'), 'tls.key': pem('PRIVATE KEY') } }
const service = {
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    ports: [
      { port: 80, targetPort: 8080 },
      { port: 81, appProtocol: 'kubernetes.io/h2c' },
    ],
  },
}
const slice = {
  metadata: { name: 'web-1' },
  addressType: 'IPv4',
  ports: [{ port: 8080 }],
  endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready: true } }],
}
const http: Listener = { name: 'http', port: 80, protocol: 'HTTP' }

function parts(
  rules: readonly HttpRule[],
  listeners: readonly Listener[] = [http],
  change: Partial<GatewayInput> = {},
) {
  const gateway: Gateway = {
    metadata: { name: 'g', namespace: 'default' },
    spec: { gatewayClassName: 'shoal', listeners },
  }
  const route: HttpRoute = {
    metadata: { name: 'r', namespace: 'default' },
    spec: { parentRefs: [{ name: 'g' }], hostnames: ['*.A.test'], rules },
  }
  return gatewayParts({
    gatewayClasses: [{ metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } }],
    gateways: [gateway],
    httpRoutes: [route],
    grants: [],
    labelsOfNamespace: () => undefined,
    service: (key) => (key === 'default/web' ? (service as never) : undefined),
    secret: (key) => (key === 'default/pair' ? (secret as never) : undefined),
    slicesOf: () => [slice as never],
    members: [],
    self: 'a',
    nodeByAddress: new Map(),
    ...change,
  })
}
const shares = (rule: HttpRule) => parts([rule])?.gateways.routes[0]?.rules[0]?.shares

describe('ingress / proxy / gateway model', () => {
  it('no Gateway of the own class is nothing at all', () => equal(parts([], [http], { gatewayClasses: [] }), undefined))
  it('a match by path, method, headers and parameters; of two for one name the first', () => {
    const matches = [
      {},
      {
        path: { type: 'Exact', value: '/x' },
        method: 'GET',
        headers: [
          { name: 'X-A', value: '1' },
          { name: 'x-a', value: '2' },
        ],
        queryParams: [{ name: 'Q', type: 'RegularExpression', value: '.' }],
      },
    ]
    deepEqual(parts([{ matches }])?.gateways.routes[0]?.rules[0]?.matches, [
      { path: '/', kind: 'prefix', method: undefined, headers: [], parameters: [] },
      {
        path: '/x',
        kind: 'exact',
        method: 'GET',
        headers: [{ name: 'x-a', value: '1', isPattern: false }],
        parameters: [{ name: 'Q', value: '.', isPattern: true }],
      },
    ])
  })
  it('backends by weight, with the changes of the rule and then their own, and 500 for one that is not there', () => {
    const set = (value: string) => ({
      type: 'RequestHeaderModifier',
      requestHeaderModifier: { set: [{ name: 'X', value }] },
    })
    const filters = [
      set('rule'),
      {
        type: 'URLRewrite',
        urlRewrite: { hostname: 'inner.test', path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/y' } },
      },
    ]
    const found = shares({
      filters,
      timeouts: { request: '1m30s', backendRequest: '500ms' },
      backendRefs: [
        { name: 'web', port: 80, weight: 3, filters: [set('own')] },
        { name: 'none', port: 80 },
        { name: 'web', port: 81, weight: 0 },
      ],
    })
    deepEqual(
      found?.map(({ weight, fault, path, target }) => [
        weight,
        fault,
        path,
        target?.isHttp2,
        target?.backends,
        target?.wholeMs,
        target?.edits?.flatMap((edits) => edits.set),
      ]),
      [
        [
          3,
          undefined,
          { kind: 'prefix', to: '/y' },
          false,
          [{ address: '10.0.0.1', port: 8080 }],
          500,
          [
            ['Host', 'inner.test'],
            ['X', 'rule'],
            ['X', 'own'],
          ],
        ],
        [
          1,
          'There is no Service default/none: its requests are answered 500.',
          undefined,
          undefined,
          undefined,
          undefined,
          undefined,
        ],
        [
          0,
          undefined,
          { kind: 'prefix', to: '/y' },
          true,
          found?.[2]?.target?.backends,
          500,
          [
            ['Host', 'inner.test'],
            ['X', 'rule'],
          ],
        ],
      ],
    )
  })
  it('copies of a part of the requests go to another Service', () => {
    const mirror = (name: string, more: object = {}) => ({
      type: 'RequestMirror',
      requestMirror: { backendRef: { name, port: 80 }, ...more },
    })
    const found = shares({
      filters: [
        mirror('web'),
        mirror('web', { percent: 20 }),
        mirror('web', { fraction: { numerator: 1, denominator: 4 } }),
        mirror('none'),
      ],
      backendRefs: [{ name: 'web', port: 80 }],
    })
    deepEqual(
      found?.[0]?.mirrors?.map(({ part, target }) => [part, target.service]),
      [
        [1, 'default/web'],
        [0.2, 'default/web'],
        [0.25, 'default/web'],
      ],
    )
  })
  it('a redirect needs no backend, and a rule with neither is answered 500', () => {
    deepEqual(shares({ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }), [
      { weight: 1, redirect: { scheme: 'https', host: undefined, port: undefined, path: undefined, status: 302 } },
    ])
    deepEqual(shares({}), [{ weight: 1, fault: 'The rule of the HTTPRoute names no backend.' }])
  })
  it('listeners that are sound, their certificates, and where the route holds', () => {
    const secure: Listener = {
      name: 'https',
      port: 443,
      protocol: 'HTTPS',
      hostname: '*.a.test',
      tls: { certificateRefs: [{ name: 'pair' }] },
    }
    const found = parts(
      [{}],
      [http, secure, { ...secure, name: 'more', port: 8443 }, { ...secure, name: 'bad', port: 8444, tls: {} }],
    )
    deepEqual(
      found?.gateways.listeners.map(({ port, isEncrypted, host }) => [port, isEncrypted, host]),
      [
        [80, false, ''],
        [443, true, '.a.test'],
        [8443, true, '.a.test'],
      ],
    )
    deepEqual(
      found?.certificates.map(({ hosts, secret: name, port, certificate }) => [hosts, name, port, certificate]),
      [
        [['.a.test'], 'default/pair', undefined, '-----BEGIN CERTIFICATE-----'],
        [['.a.test'], 'default/pair', 8443, '-----BEGIN CERTIFICATE-----'],
      ],
    )
    deepEqual(
      found?.gateways.routes[0]?.at.map(({ port, listener, hosts }) => [port, listener, ...hosts]),
      [
        [80, '', '.a.test'],
        [443, '.a.test', '.a.test'],
        [8443, '.a.test', '.a.test'],
        [8444, '.a.test', '.a.test'],
      ],
    )
    deepEqual(
      found?.gateways.unserved?.map(({ port }) => port),
      [8444],
    )
  })
})
