// Mistakes that Shoal 0.2.0 stored and the definitions refuse, each beside its nearest valid object.
import { deepEqual, match } from 'node:assert/strict'
import { invalidSpec } from '../../../../../node/ingress/controllers/gateway/invalid-spec.ts'

type Sample = readonly [kind: string, spec: object]

const rules = (...all: readonly object[]): Sample => ['HTTPRoute', { rules: all }]
const path = (value: string): Sample => rules({ matches: [{ path: { value } }] })
const cors = (fields: object): Sample => rules({ filters: [{ type: 'CORS', cors: fields }] })
const origin = (...allowOrigins: readonly string[]): Sample => cors({ allowOrigins })
const timeout = (request: string): Sample => rules({ timeouts: { request, backendRequest: '2s' } })
const matches = (...counts: readonly number[]): Sample =>
  rules(...counts.map((length) => ({ matches: Array.from({ length }, () => ({})) })))
const parents = (second: object): Sample => ['GRPCRoute', { parentRefs: [{ name: 'a' }, { name: 'a', ...second }] }]
const gateway = (listener: object, more = {}): Sample => [
  'Gateway',
  { gatewayClassName: 'shoal', listeners: [{ name: 'a', port: 1, protocol: 'HTTP', ...listener }], ...more },
]
const addresses = (...values: readonly string[]): Sample =>
  gateway({}, { addresses: values.map((value) => ({ value })) })
const labels = (all: object): Sample => gateway({}, { infrastructure: { labels: all } })
const passing = gateway({ protocol: 'TLS', tls: { mode: 'Passthrough' } })

const cases: readonly (readonly [said: RegExp, invalid: Sample, valid: Sample])[] = [
  [/allowOrigins.0.: .*[*]shop/, origin('https://*shop.test'), origin('https://*.shop.test')],
  [/allowOrigins.0.: .*a.test/, origin('https://a.test/'), origin('https://a.test:8443')],
  [/allowOrigins: .*other values/, origin('*', 'https://a.test'), origin('*')],
  [/allowMethods: .*other values/, cors({ allowMethods: ['*', 'GET'] }), cors({ allowMethods: [] })],
  [/path: .*URL characters/, path('/u/{id}'), path("/u/%7B'@")],
  [/longer than request/, timeout('1s'), timeout('0s')],
  [/at most 128/, matches(64, 64, 1), matches(64, 64)],
  [/at least 1 items/, rules(), rules({})],
  [/named twice/, parents({ sectionName: 'b' }), parents({ namespace: 'b' })],
  [/no hostname/, gateway({ protocol: 'TCP', hostname: 'a.test' }), gateway({ hostname: 'a.test' })],
  [/needs tls.mode/, gateway({ protocol: 'TLS' }), passing],
  [/needs certificateRefs/, gateway({ protocol: 'TLS', tls: {} }), passing],
  [/needs the protocol TLS/, gateway({ protocol: 'HTTPS', tls: { mode: 'Passthrough' } }), passing],
  [/not an IPv4/, addresses('shop.test'), addresses('2001:db8::1')],
  [/listed twice/, addresses('192.0.2.1', '192.0.2.1'), addresses('192.0.2.1', '192.0.2.2')],
  [/a key has the form/, labels({ 'a b': '' }), labels({ 'a.test/b': '' })],
]

const saidOf = ([kind, spec]: Sample): readonly string[] => invalidSpec(kind, { spec }).map(({ message }) => message)

describe('ingress / controllers / gateway / invalid spec', () => {
  for (const [said, invalid, valid] of cases) {
    it(`says ${said.source}`, () => {
      match(saidOf(invalid).join(), said)
      deepEqual(saidOf(valid), [])
    })
  }
})
