// A table that was told of changed endpoints leads where a new table would.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { endpointNews, Endpoints } from '../../../../node/ingress/proxy/endpoints.ts'
import { gatewayParts } from '../../../../node/ingress/proxy/gateway-model.ts'
import { routeTable } from '../../../../node/ingress/proxy/model.ts'
import { findWay, indexWays } from '../../../../node/ingress/proxy/ways.ts'

const names = ['a', 'b', 'c'] as const
type Name = (typeof names)[number]
type Hosts = Record<Name, readonly number[]>

const metadata = (name: string) => ({ name, namespace: 'default' })
const ports = [
  { port: 80, name: 'http' },
  { port: 81, name: 'other' },
]
const service = (key: string) => ({ metadata: metadata(key.slice(-1)), spec: { ports } })
const path = (name: Name, number: number) => ({
  path: `/${name}${number}`,
  pathType: 'Prefix',
  backend: { service: { name, port: { number } } },
})
const mirror = { type: 'RequestMirror', requestMirror: { backendRef: { name: 'c', port: 81 } } }

const serving = (hosts: Hosts) => ({
  members: [],
  self: 'self',
  nodeByAddress: new Map(),
  slicesOf: (key: string) => [
    {
      metadata: {},
      addressType: 'IPv4',
      ports: ports.map(({ name, port }) => ({ name, port: 8000 + port })),
      endpoints: hosts[key.slice(-1) as Name].map((host) => ({ addresses: [`10.0.0.${host}`] })),
    },
  ],
})

function tableOf(hosts: Hosts) {
  const world = { ...serving(hosts), service, secret: () => undefined }
  const ingresses = [
    {
      metadata: metadata('i'),
      spec: { ingressClassName: 'shoal', rules: [{ http: { paths: [path('a', 80), path('a', 81), path('a', 82)] } }] },
    },
  ]
  const parts = gatewayParts({
    ...world,
    grants: [],
    labelsOfNamespace: () => undefined,
    gatewayClasses: [{ metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } }],
    gateways: [
      {
        metadata: metadata('g'),
        spec: { gatewayClassName: 'shoal', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
      },
    ],
    httpRoutes: [
      {
        metadata: metadata('r'),
        spec: { parentRefs: [{ name: 'g' }], rules: [{ filters: [mirror], backendRefs: [{ name: 'b', port: 80 }] }] },
      },
    ],
  })
  return {
    ...routeTable({
      ...world,
      ingresses,
      classes: [{ metadata: { name: 'shoal' }, spec: { controller: 'shoal.dev/ingress' } }],
    }),
    ...(parts === undefined ? {} : { gateways: parts.gateways }),
  }
}

/** Who would get each request and its copy, and all who are in service. */
function outcome(table: ReturnType<typeof tableOf>, endpoints: Endpoints) {
  const targets = ['/a80', '/a81', '/a82', '/b'].map((target) => {
    const way = findWay(
      indexWays(table),
      { method: 'GET', target, headers: [], host: 'web.test', port: 80, isUsualPort: true, isEncrypted: false },
      () => 0,
    )
    if (way.kind === 'answer') throw new Error(way.why)
    return endpoints.current(way.target)
  })
  return { targets, inService: endpoints.inService() }
}

describe('ingress / proxy / endpoints', () => {
  it('after any changes, routes, rules and copies have the backends of a new table', async () => {
    const some = fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { maxLength: 3 })
    await fc.assert(
      fc.property(
        fc.record({ a: some, b: some, c: some }),
        fc.array(fc.tuple(fc.constantFrom(...names), some)),
        (first, changes) => {
          const table = tableOf(first)
          const endpoints = new Endpoints(table)
          let hosts: Hosts = first
          for (const [name, others] of changes) {
            hosts = { ...hosts, [name]: others }
            endpoints.change(endpointNews([`default/${name}`], service, serving(hosts)))
          }
          const fresh = tableOf(hosts)
          deepEqual(outcome(table, endpoints), outcome(fresh, new Endpoints(fresh)))
        },
      ),
      { seed: 21 },
    )
  })
  it('a Service that is gone has no backends, before the next table too', () => {
    const hosts = { a: [1], b: [2], c: [3] }
    const endpoints = new Endpoints(tableOf(hosts))
    endpoints.change(endpointNews(['default/a'], () => undefined, serving(hosts)))
    deepEqual([...endpoints.inService()], ['10.0.0.2:8080', '10.0.0.3:8081'])
  })
})
