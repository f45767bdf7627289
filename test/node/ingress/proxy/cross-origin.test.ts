// What browsers are told of pages of other origins, before they ask and with the answer.
import { deepEqual, equal } from 'node:assert/strict'
import { crossOriginHeaders, isPreflight } from '../../../../node/ingress/proxy/cross-origin.ts'
import { edited } from '../../../../node/ingress/proxy/forwarding.ts'
import type { CrossOrigin, Share } from '../../../../node/ingress/proxy/gateway-table.ts'
import { findWay, indexWays } from '../../../../node/ingress/proxy/ways.ts'

const rule = (change: Partial<CrossOrigin> = {}): CrossOrigin => ({
  origins: ['https://a.test', 'https://*.b.test', 'http://c.test:8080'],
  withCredentials: false,
  methods: [],
  headers: [],
  exposed: [],
  maxAgeSeconds: 5,
  ...change,
})
const from = (origin: string, ...more: readonly string[]): readonly string[] => ['Origin', origin, ...more]
const told = (one: CrossOrigin, method: string, headers: readonly string[]): { readonly [name: string]: string } =>
  Object.fromEntries(crossOriginHeaders(one, method, headers))

describe('ingress / proxy / cross origin', () => {
  it('allows an origin with its port, hosts below a name at any depth, and nobody else', () => {
    const origins = [
      'https://a.test',
      'https://a.test:443',
      'https://x.b.test',
      'https://x.y.b.test',
      'http://c.test:8080',
      'http://a.test',
      'https://a.test:8443',
      'https://b.test',
      'https://.b.test',
      'https://evilb.test',
      'null',
    ]
    deepEqual(
      origins.filter((origin) => told(rule(), 'GET', from(origin))['Access-Control-Allow-Origin'] === origin),
      origins.slice(0, 5),
    )
  })
  it('a preflight learns methods, headers and how long that holds; with credentials no star is said', () => {
    const asked = from(
      'https://a.test',
      'Access-Control-Request-Method',
      'PUT',
      'Access-Control-Request-Headers',
      'x-a',
    )
    const open = { origins: ['*'], methods: ['*'], headers: ['*'], exposed: ['*'] }
    deepEqual(told(rule({ methods: ['GET', 'PUT'], headers: ['X-A', 'X-B'], exposed: ['X-C'] }), 'OPTIONS', asked), {
      Vary: 'Origin',
      'Access-Control-Allow-Origin': 'https://a.test',
      'Access-Control-Expose-Headers': 'X-C',
      'Access-Control-Allow-Methods': 'GET, PUT',
      'Access-Control-Allow-Headers': 'X-A, X-B',
      'Access-Control-Max-Age': '5',
    })
    const stars = [
      'Access-Control-Allow-Methods',
      'Access-Control-Allow-Headers',
      'Access-Control-Expose-Headers',
      'Access-Control-Allow-Credentials',
    ]
    deepEqual(
      stars.map((name) => told(rule(open), 'OPTIONS', asked)[name]),
      ['*', '*', '*', undefined],
    )
    deepEqual(
      stars.map((name) => told(rule({ ...open, withCredentials: true }), 'OPTIONS', asked)[name]),
      ['PUT', 'x-a', undefined, 'true'],
    )
    deepEqual(
      [isPreflight('OPTIONS', asked), isPreflight('PUT', asked), isPreflight('OPTIONS', from('https://a.test'))],
      [true, false, false],
    )
  })
  it('answers a preflight itself, and replaces what the program says of origins', () => {
    const share: Share = { weight: 1, crossOrigin: rule(), target: { service: 's', isHttp2: false, backends: [] } }
    const index = indexWays({
      routes: [],
      certificates: [],
      gateways: {
        listeners: [{ port: 80, isEncrypted: false, host: '', gateway: 'g' }],
        routes: [
          {
            at: [{ gateway: 'g', port: 80, listener: '', hosts: [''] }],
            rules: [
              {
                matches: [{ path: '/', kind: 'prefix', method: undefined, headers: [], parameters: [] }],
                shares: [share],
              },
            ],
          },
        ],
      },
    })
    const way = (method: string, headers: readonly string[]) =>
      findWay(
        index,
        { method, headers, target: '/', host: 'web.test', port: 80, isUsualPort: true, isEncrypted: false },
        () => 0,
      )
    const preflight = way('OPTIONS', from('https://a.test', 'Access-Control-Request-Method', 'PUT'))
    equal(preflight.kind === 'answer' && preflight.status, 204)
    const answer = (origin: string): readonly string[] => {
      const found = way('GET', from(origin))
      return found.kind === 'target'
        ? edited(['X', 'kept', 'access-control-allow-origin', '*'], found.target.answerEdits ?? [])
        : []
    }
    deepEqual(
      [answer('https://a.test'), answer('https://evil.test')],
      [
        ['X', 'kept', 'Vary', 'Origin', 'Access-Control-Allow-Origin', 'https://a.test'],
        ['X', 'kept', 'Vary', 'Origin'],
      ],
    )
  })
})
