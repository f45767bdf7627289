// What of several rules answers a request, by the order that the API reference demands; and what becomes of paths.
import { deepEqual, equal } from 'node:assert/strict'
import {
  editedTarget,
  findRule,
  goesBefore,
  indexRules,
  locationOf,
  shareOf,
} from '../../../../node/ingress/proxy/gateway-rules.ts'
import type { GatewayRoute, RuleMatch } from '../../../../node/ingress/proxy/gateway-table.ts'
import type { Route } from '../../../../node/ingress/proxy/routing.ts'

const match = (change: Partial<RuleMatch> = {}): RuleMatch => ({
  path: '/',
  kind: 'prefix',
  method: undefined,
  headers: [],
  parameters: [],
  ...change,
})
const at = (hosts: readonly string[], listener = '', port = 80, gateway = 'default/g') => [
  { gateway, port, listener, hosts },
]
/** A route with one rule a match; each is known by its name. */
const route = (
  hosts: readonly string[],
  matches: { readonly [name: string]: Partial<RuleMatch> },
  listener = '',
  port = 80,
  gateway = 'default/g',
): GatewayRoute => ({
  at: at(hosts, listener, port, gateway),
  rules: Object.entries(matches).map(([fault, one]) => ({ matches: [match(one)], shares: [{ weight: 1, fault }] })),
})
const listener = (host: string, port = 80, gateway = 'default/g') => ({ port, isEncrypted: false, host, gateway })

function finder(routes: readonly GatewayRoute[], listeners = [listener('')]) {
  const index = indexRules({ listeners, routes })
  return (
    host: string,
    target: string,
    { method = 'GET', headers = [] as readonly string[], port = 80 } = {},
  ): string => findRule(index, port, host, { method, target, headers })?.rule.shares[0]?.fault ?? 'none'
}

describe('ingress / proxy / gateway rules', () => {
  it('matches a parameter in UTF-8, encoded or not', () => {
    const find = finder([route([''], { named: { parameters: [{ name: 'q', value: 'ä', isPattern: false }] } })])
    deepEqual([find('a.test', '/?q=%C3%A4'), find('a.test', '/?q=\xc3\xa4')], ['named', 'named'])
  })

  it('exact paths go before patterns, these before prefixes, longer ones first, then method, headers, parameters and age', () => {
    const find = finder([
      route([''], {
        root: {},
        long: { path: '/a/b' },
        exact: { path: '/a/b', kind: 'exact' },
        pattern: { path: '/[ax]/.*', kind: 'pattern' },
      }),
      route([''], {
        younger: {},
        post: { method: 'POST' },
        one: { headers: [{ name: 'x-a', value: '1', isPattern: false }] },
        two: {
          headers: [
            { name: 'x-a', value: '1', isPattern: false },
            { name: 'x-b', value: 'b+', isPattern: true },
          ],
        },
        asked: { parameters: [{ name: 'q', value: 'a b', isPattern: false }] },
      }),
    ])
    deepEqual(
      ['/a/b', '/a/b/c', '/b', '/x/y'].map((path) => find('h', path)),
      ['exact', 'pattern', 'root', 'pattern'],
    )
    equal(find('h', '/', { method: 'POST', headers: ['X-A', '1'] }), 'post')
    deepEqual(
      [
        ['X-A', '1'],
        ['X-A', '1', 'x-B', 'bbb'],
        ['X-A', '1', 'x-B', 'bbbc'],
        ['X-A', '2'],
      ].map((headers) => find('h', '/', { headers })),
      ['one', 'two', 'one', 'root'],
    )
    deepEqual(
      ['/?q=a%20b', '/?q=a+b#x', '/?q=a', '/?q=x&q=a b'].map((target) => find('h', target)),
      ['asked', 'asked', 'root', 'root'],
    )
  })
  it('a wildcard is one label or more; longer hosts go first, and shorter ones have what those leave', () => {
    const find = finder([
      route([''], { all: {} }),
      route(['.test'], { wide: {} }),
      route(['.b.test'], { wild: {} }),
      route(['a.b.test'], { own: { path: '/own' } }),
    ])
    deepEqual(
      ['a.b.test', 'x.b.test', 'x.y.b.test', 'b.test', 'test', ''].map((host) => find(host, '/')),
      ['wild', 'wild', 'wild', 'wide', 'all', 'all'],
    )
    equal(find('a.b.test', '/own/x'), 'own')
  })
  it('the listener with the most specific host has the request, with a route or without', () => {
    const find = finder(
      [route(['.test'], { wild: {} }, '.test'), route([''], { other: {} }, '', 8080)],
      [listener('.test'), listener('a.test'), listener('', 8080)],
    )
    deepEqual(
      [
        find('b.test', '/'),
        find('a.test', '/'),
        find('a.test', '/', { port: 8080 }),
        find('b.test', '/', { port: 81 }),
        find('c.example', '/'),
      ],
      ['wild', 'none', 'other', 'none', 'none'],
    )
  })
  it('a Gateway takes nothing from another one but by more specific rules', () => {
    const find = finder(
      [
        route([''], { old: {}, long: { path: '/a/b' } }, '', 80),
        route(['a.test'], { new: { path: '/a' } }, 'a.test', 80, 'far/g'),
        route([''], { younger: {} }, '', 80, 'far/g'),
      ],
      [listener(''), listener('a.test', 80, 'far/g'), listener('b.test', 80, 'far/g'), listener('', 80, 'far/g')],
    )
    deepEqual(
      [
        ['a.test', '/'],
        ['a.test', '/a/b'],
        ['b.test', '/'],
        ['c.test', '/'],
      ].map(([host = '', path = '']) => find(host, path)),
      ['old', 'new', 'old', 'old'],
    )
  })
  it('a text that is no pattern keeps what it may mean from wider rules', () => {
    const asked = (path: string) =>
      ['/admin/x', '/admi', '/shop'].map((one) =>
        finder([route([''], { wide: {}, broken: { path, kind: 'pattern' } })])('h', one),
      )
    deepEqual(asked('^/admin(?!/open).*'), ['broken', 'wide', 'wide'])
    deepEqual(asked('/admin?(?!/open).*'), ['broken', 'broken', 'wide'])
    deepEqual(asked('/admin(?!/open)|/x'), ['broken', 'broken', 'broken'])
  })
  it('shares requests by weight', () => {
    const rule = {
      matches: [match()],
      shares: [
        { weight: 1, fault: 'a' },
        { weight: 0, fault: 'b' },
        { weight: 3, fault: 'c' },
      ],
    }
    deepEqual(
      [0, 0.24, 0.26, 0.99].map((chance) => shareOf(rule, chance)?.fault),
      ['a', 'a', 'c', 'c'],
    )
    equal(shareOf({ ...rule, shares: [{ weight: 0, fault: 'b' }] }, 0.5), undefined)
  })

  // Gateway API reference, HTTPPathModifier, `replacePrefixMatch`: path of the request, prefix, replacement, path after
  // it.
  const prefixes: readonly (readonly [path: string, prefix: string, to: string, after: string])[] = [
    ['/foo/bar', '/foo', '/xyz', '/xyz/bar'],
    ['/foo/bar', '/foo', '/xyz/', '/xyz/bar'],
    ['/foo/bar', '/foo/', '/xyz', '/xyz/bar'],
    ['/foo/bar', '/foo/', '/xyz/', '/xyz/bar'],
    ['/foo', '/foo', '/xyz', '/xyz'],
    ['/foo/', '/foo', '/xyz', '/xyz/'],
    ['/foo/bar', '/foo', '', '/bar'],
    ['/foo/', '/foo', '', '/'],
    ['/foo', '/foo', '', '/'],
    ['/foo/', '/foo', '/', '/'],
    ['/foo', '/foo', '/', '/'],
  ]
  for (const [path, prefix, to, after] of prefixes)
    it(`${path} with ${to || 'nothing'} for ${prefix}`, () =>
      equal(editedTarget(`${path}?q=/`, { kind: 'prefix', to }, match({ path: prefix })), `${after}?q=/`))

  it('a redirect keeps what it does not name, and no port that the scheme has anyway', () => {
    const asked = { target: '/a?b', host: 'web.test', port: 8080, isEncrypted: false }
    const to = (change: object, from = asked): string =>
      locationOf(
        { scheme: undefined, host: undefined, port: undefined, path: undefined, status: 302, ...change },
        from,
        match(),
      )
    deepEqual(
      [
        to({}),
        to({ scheme: 'https' }),
        to({ port: 80 }),
        to({ scheme: 'https', port: 8443 }),
        to({ host: 'new.test', path: { kind: 'whole', to: '/x' } }),
        to({}, { ...asked, port: 443, isEncrypted: true }),
      ],
      [
        'http://web.test:8080/a?b',
        'https://web.test/a?b',
        'http://web.test/a?b',
        'https://web.test:8443/a?b',
        'http://new.test:8080/x?b',
        'https://web.test/a?b',
      ],
    )
    const behindProxy = { ...asked, scheme: 'https' } as const
    equal(to({}, behindProxy), 'https://web.test/a?b')
  })
  it('the more specific of an Ingress and a route answers, and among equals the Ingress', () => {
    const candidate = (host: string, change: Partial<RuleMatch> = {}) => ({
      host,
      match: match(change),
      rule: { matches: [], shares: [] },
      fits: () => true,
      age: 0,
    })
    const ingress = (host: string, path = '/', change: Partial<Route> = {}): Route => ({
      host,
      path,
      match: 'prefix',
      isDefault: false,
      isHttp2: false,
      service: '',
      backends: [],
      ...change,
    })
    deepEqual(
      [
        goesBefore(candidate(''), ingress('web.test')),
        goesBefore(candidate('web.test'), ingress('*.test')),
        goesBefore(candidate('.test'), ingress('*.test')),
        goesBefore(candidate('web.test', { path: '/api' }), ingress('web.test')),
        goesBefore(candidate('web.test', { path: '/api' }), ingress('web.test', '/api', { match: 'exact' })),
        goesBefore(candidate(''), ingress('', '/', { isDefault: true })),
      ],
      [false, true, false, true, false, true],
    )
  })
})
