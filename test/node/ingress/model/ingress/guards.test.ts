// A guard that an Ingress asks for reaches its route as it was written, or closes the route.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readAnnotations } from '../../../../../node/ingress/model/ingress/annotations.ts'
import {
  hashKindOf,
  mostBcryptCost,
  mostShaRounds,
  usersIn,
} from '../../../../../node/ingress/model/ingress/htpasswd.ts'
import { objectionsTo } from '../../../../../node/ingress/model/ingress/objections.ts'
import { readTarget } from '../../../../../node/ingress/model/ingress/paths.ts'
import { trustedProxies, trustedProxiesAnnotation } from '../../../../../node/ingress/model/ingress/trusted-proxies.ts'
import { clientOn } from '../../../../../node/ingress/proxy/doors/clients.ts'
import { classOf, ingressOf, secretOf } from '../../../../support/ingress/ingress-site.ts'
import { IngressRoutes } from '../../../../../node/ingress/proxy/annotated/policies.ts'

type Texts = { readonly [name: string]: string }

const classes = [classOf()]
const settingsOf = (annotations: Texts) => readAnnotations(ingressOf(annotations), classes).settings
const users = secretOf({ auth: 'ann:{PLAIN}x' })
const authority = secretOf({ 'ca.crt': '-----BEGIN CERTIFICATE-----' })
const secret = (name: string) => (name === 'gone' ? undefined : name === 'ca' ? authority : users)
const isClosed = (annotations: Texts, host = 'web.test'): boolean =>
  objectionsTo(ingressOf(annotations, { host }), { classes, secret }).some(({ closes }) => closes !== 'nothing')

describe('ingress / model / ingress / guards', () => {
  it("closes a route with half of basic authentication, or another namespace's Secret", () => {
    for (const name of ['auth-type', 'auth-secret'])
      match(
        JSON.stringify(objectionsTo(ingressOf({ [name]: 'basic' }), { classes })),
        /"why":"must (be|name).*"closes":"paths"/,
      )
    deepEqual(
      ['default/users', 'other/users'].map((name) => isClosed({ 'auth-type': 'basic', 'auth-secret': name })),
      [false, true],
    )
    equal(settingsOf({ 'auth-type': 'digest', 'auth-secret': 'users' }).basicAuth, undefined)
  })

  it('asks the external server that is named', () => {
    const addressOf = (url: string): unknown[] => {
      const { host, port, target } = settingsOf({ 'auth-url': url }).externalAuth ?? {}
      return [host, port, target]
    }
    deepEqual(['https://Auth.test/a', 'http://$host?b'].map(addressOf), [
      ['auth.test', 443, '/a'],
      [undefined, 80, '/?b'],
    ])
    deepEqual(
      [0, 65_535, 65_536].map((port) => isClosed({ 'auth-url': `http://auth.test:${port}` }, '')),
      [true, false, true],
    )
  })

  it('lets no client choose that server through a default backend', () => {
    const { metadata, spec } = ingressOf({ 'auth-url': 'https://$host/auth' })
    equal(objectionsTo({ metadata, spec: { ...spec, defaultBackend: {} } }, { classes })[0]?.closes, 'paths')
  })

  it('adds the way back to a sign-in page that lacks it', () => {
    const pages = ['/in?rd=x', '/in?a&rd=x', '/in'].map(
      (page) => settingsOf({ 'auth-url': 'http://auth.test', 'auth-signin': page }).externalAuth?.signIn,
    )
    deepEqual(pages, ['/in?rd=x', '/in?a&rd=x', '/in?rd=$scheme://$http_host$escaped_request_uri'])
  })

  it('keeps each limit on its own', () => {
    equal(settingsOf({ 'limit-rps': '0' }).request.limits, undefined)
    deepEqual(settingsOf({ 'limit-rps': '2' }).request.limits?.rates, [{ requests: 2, periodMs: 1000, burst: 10 }])
    equal(settingsOf({ 'limit-connections': '3' }).request.limits?.concurrent, 3)
  })

  it('closes a route whose backend cannot be verified', () => {
    const verifying = (name: string, verify = 'on'): Texts => ({
      'backend-protocol': 'HTTPS',
      'proxy-ssl-secret': name,
      'proxy-ssl-verify': verify,
    })
    deepEqual(
      [verifying('ca'), verifying('users', 'off'), verifying('users'), verifying('gone')].map((one) => isClosed(one)),
      [false, false, true, true],
    )
    deepEqual(
      objectionsTo(ingressOf({ ...verifying('gone'), 'auth-type': 'basic', 'auth-secret': 'gone' }), { classes }),
      [],
      'without access to Secrets',
    )
  })

  it('takes no user who is commented out, and no hash that takes too long', () => {
    deepEqual([...usersIn(secretOf({ auth: '#bob:x\nann:y' }), false)], [['ann', 'y']])
    deepEqual([...usersIn(secretOf({ ann: 'y\n' }), true)], [['ann', 'y']])
    deepEqual(
      ['03', '04', mostBcryptCost, mostBcryptCost + 1].map((cost) => hashKindOf(`$2y$${cost}$${'a'.repeat(53)}`)),
      [undefined, 'bcrypt', 'bcrypt', undefined],
    )
    equal(hashKindOf(`$5$rounds=${mostShaRounds}$a$${'a'.repeat(43)}`), 'shaCrypt')
  })

  it('resolves a single dot in a path, and knows the target of OPTIONS *', () => {
    deepEqual(
      ['/./admin', '*'].map((target) => readTarget(target)?.path),
      ['/admin', '*'],
    )
  })

  it("trusts only the proxies of Shoal's own class, and only for a scheme that exists", () => {
    const own = classOf({ [trustedProxiesAnnotation]: '192.0.2.1' })
    ok(trustedProxies([own]))
    equal(
      trustedProxies([
        { ...own, spec: {} },
        { ...own, metadata: { ...own.metadata, name: 'other' } },
      ]),
      undefined,
    )
    const connection = { address: '192.0.2.1', isEncrypted: true, port: 443, proxies: [] }
    deepEqual(
      ['http', 'ftp'].map((scheme) => clientOn(connection, 'web.test', ['X-Forwarded-Proto', scheme]).scheme),
      ['http', undefined],
    )
  })

  it('gives each route of the Ingress its guards', () => {
    function policiesOf(annotations: Texts) {
      const { metadata, spec } = ingressOf(annotations)
      const world = {
        classes,
        secret: () => users,
        service: () => undefined,
        slicesOf: () => [],
        members: [],
        self: 'a',
        zone: undefined,
        nodeByAddress: new Map(),
      }
      const routes = new IngressRoutes({ metadata, spec: { ...spec, defaultBackend: {} } }, world)
      const all = [...routes.paths.map((path) => routes.routeOf(path)), ...routes.defaults()]
      return all.map(
        ({ policy }) => policy && (policy.isClosed ?? policy.realm?.users.get('ann') ?? policy.external?.server.host),
      )
    }
    for (const [annotations, expected] of [
      [{ 'unknown-setting': 'x' }, undefined],
      [{ 'configuration-snippet': 'deny all;' }, true],
      [{ 'auth-type': 'basic', 'auth-secret': 'users' }, '{PLAIN}x'],
      [{ 'auth-url': 'http://auth.test' }, 'auth.test'],
    ] as const) {
      deepEqual(policiesOf(annotations), [expected, expected, expected])
    }
  })
})
