// Ingresses and Gateways claim the same hosts, and certificates follow the hosts.
import { deepEqual } from 'node:assert/strict'
import type { Gateway, HttpRoute } from '../../../../../node/ingress/model/gateway/types.ts'
import { viewListeners } from '../../../../../node/ingress/model/gateway/listeners.ts'
import { viewRoute } from '../../../../../node/ingress/model/gateway/routes.ts'
import type { Ingress } from '../../../../../node/objects/generated/networking-v1.ts'
import { hostClaims, ownCertificates } from '../../../../../node/ingress/model/hosts/all-claims.ts'
import type { HostWorld } from '../../../../../node/ingress/model/hosts/all-claims.ts'
import { withoutTaken } from '../../../../../node/ingress/model/hosts/route-claims.ts'

const at = (day: number): string => `2026-01-0${day}T00:00:00Z`
const gateway = (namespace: string): Gateway => ({
  metadata: { name: 'door', namespace, creationTimestamp: at(1) },
  spec: {
    gatewayClassName: 'shoal',
    listeners: [{ name: 'web', port: 80, protocol: 'HTTP', allowedRoutes: { namespaces: { from: 'All' } } }],
  },
})
const route = (namespace: string, door: string, path: string, day: number): HttpRoute => ({
  metadata: { name: 'r', namespace, creationTimestamp: at(day) },
  spec: {
    parentRefs: [{ name: 'door', namespace: door }],
    hostnames: ['x.test'],
    rules: [{ matches: [{ path: { type: 'PathPrefix', value: path } }] }],
  },
})
const ingress = (namespace: string, path: string, day: number): Ingress => ({
  metadata: { name: 'i', namespace, creationTimestamp: at(day) },
  spec: {
    ingressClassName: 'shoal',
    rules: [{ host: 'x.test', http: { paths: [{ path, pathType: 'Prefix', backend: {} }] } }],
  },
})
const world = (ingresses: readonly Ingress[], httpRoutes: readonly HttpRoute[]): HostWorld => ({
  ingresses,
  httpRoutes,
  ingressClasses: [{ metadata: { name: 'shoal' }, spec: { controller: 'shoal.dev/ingress' } }],
  gatewayClasses: [{ metadata: { name: 'shoal' }, spec: { controllerName: 'shoal.dev/gateway' } }],
  gateways: [gateway('a'), gateway('b')],
  grants: [],
  secret: () => undefined,
  labelsOfNamespace: () => undefined,
})

/** Why each route holds nowhere. */
function refused(all: HostWorld): readonly (string | undefined)[] {
  const claims = hostClaims(all)
  const listeners = viewListeners({ ...all, classes: all.gatewayClasses })
  return all.httpRoutes.map(
    (one) =>
      withoutTaken(viewRoute(one, { ...all, listeners, service: () => undefined, isPattern: () => true }), claims)
        .parents[0]?.refused?.reason,
  )
}

describe('ingress / model / hosts / all claims', () => {
  it('a route gets no host that an Ingress of another namespace had before, and the other way round', () => {
    deepEqual(refused(world([ingress('a', '/', 1)], [route('b', 'b', '/login', 2)])), ['HostnameConflict'])
    deepEqual(refused(world([ingress('a', '/', 1)], [route('a', 'a', '/login', 2)])), [undefined])
    const later = world([ingress('a', '/', 2)], [route('b', 'b', '/', 1)])
    deepEqual(
      [
        refused(later),
        hostClaims(later).keeperOf({ host: 'x.test', path: '/', match: 'prefix', port: 0, namespace: 'a' })?.by,
      ],
      [[undefined], 'HTTPRoute b/r'],
    )
  })

  it('routes of one Gateway share its hosts, whatever their namespaces; those of another one do not', () => {
    deepEqual(
      refused(world([], [route('a', 'a', '/', 1), route('c', 'a', '/login', 2), route('b', 'b', '/login', 3)])),
      [undefined, undefined, 'HostnameConflict'],
    )
  })

  it("nobody shows a certificate for a host whose owner has one, or hides the owner's wildcard", () => {
    const claims = hostClaims(world([ingress('a', '/', 1)], []))
    const certificate = (
      namespace: string,
      ...hosts: readonly string[]
    ): { readonly hosts: readonly string[]; readonly ingress: string } => ({ hosts, ingress: `${namespace}/i` })
    const shown = (...all: readonly ReturnType<typeof certificate>[]): readonly string[] =>
      ownCertificates(all, claims).map((one) => `${one.ingress} ${one.hosts.join()}`)
    deepEqual(shown(certificate('a', 'x.test'), certificate('b', 'x.test', 'y.test')), ['a/i x.test', 'b/i y.test'])
    deepEqual(shown(certificate('a', '*.test'), certificate('b', 'x.test')), ['a/i *.test'])
    deepEqual(shown(certificate('b', 'x.test')), ['b/i x.test'])
  })
})
