// What of the ConfigMap coredns-custom takes effect, and that all the rest is warned of.
import { deepEqual } from 'node:assert/strict'
import { readCustomDns } from '../../../../node/objects/services/custom-dns.ts'
import { configMaps } from '../../../../node/resources/config-map.ts'

/** Each effect and each ignored part as a line. */
function read(data: { readonly [key: string]: string }): readonly string[] {
  const { hosts, forwarders, ignored } = readCustomDns(data)
  const forwarded = [...forwarders].map(([zone, servers]) => {
    const to = servers === 'node' ? servers : servers.map(({ address, port }) => `${address}#${port}`).join(' ')
    return `${zone}. -> ${to}`
  })
  return [
    ...hosts.map(({ name, address }) => `${name} = ${address}`),
    ...forwarded,
    ...ignored.map(({ key, text }) => `not ${text || key}`),
  ]
}

const cases: readonly (readonly [title: string, key: string, text: string, expected: readonly string[]])[] = [
  [
    'hosts, beside which the zone has no names',
    'a.server',
    'House.test:53 { # home\r\n hosts {\r\n 192.0.2.7 Printer.house.test. nas.other\r\n }\r\n}',
    ['printer.house.test = 192.0.2.7', 'house.test. -> ', 'not nas.other'],
  ],
  [
    'hosts before forward, for two zones',
    'a.server',
    'a, b. {\n forward . 192.0.2.1 dns://192.0.2.2:5353 [fd00::1]:54\n hosts {\n fd00::7 x.b\n fallthrough\n }\n}',
    ['x.b = fd00::7', ...['a', 'b'].map((zone) => `${zone}. -> 192.0.2.1#53 192.0.2.2#5353 fd00::1#54`)],
  ],
  [
    'an override, whose hosts never end other lookups',
    'a.override',
    'hosts { 192.0.2.7 nas }\nforward lan /etc/resolv.conf\nforward . 192.0.2.1',
    ['nas = 192.0.2.7', 'lan. -> node', '. -> 192.0.2.1#53'],
  ],
  [
    'other plugins and options',
    'a.server',
    'a {\n cache 30\n template IN A {\n answer "{{ .Name }} # }"\n }\n forward . 192.0.2.1 {\n force_tcp\n }\n}',
    ['a. -> 192.0.2.1#53', 'not cache 30', 'not template IN A', 'not force_tcp'],
  ],
  [
    'servers that cannot be asked',
    'a.override',
    'forward . tls://192.0.2.1\nforward a 127.0.0.1:5301\nforward b 192.0.2.1:0\nforward',
    ['not forward . tls://192.0.2.1', 'not forward a 127.0.0.1:5301', 'not forward b 192.0.2.1:0', 'not forward'],
  ],
  [
    'zones that are not served',
    'a.server',
    'a:5301 10.0.0.0/24 svc.cluster.local {\n forward . 192.0.2.1\n}\nb {\n forward c 192.0.2.1\n}\nlog',
    ['not a:5301', 'not 10.0.0.0/24', 'not svc.cluster.local', 'not c', 'not log'],
  ],
  [
    'a forward that is never reached',
    'a.server',
    'a {\n hosts\n forward . 192.0.2.1\n}',
    ['a. -> ', 'not forward . 192.0.2.1'],
  ],
  ['a missing brace', 'a.server', 'a {\n forward . 192.0.2.1', ['not a.server']],
  ['a brace too many', 'a.override', 'forward . 192.0.2.1\n}', ['not a.override']],
  ['a key that CoreDNS does not import', 'Corefile', 'a {\n forward . 192.0.2.1\n}', ['not Corefile']],
]

describe('objects / services / custom DNS', () => {
  for (const [title, key, text, expected] of cases) it(title, () => deepEqual(read({ [key]: text }), expected))

  it('reads a hosts file that is another key, and no file of the machine', () => {
    const data = { 'a.override': 'hosts /etc/coredns/custom/lan\nhosts /etc/hosts', lan: '192.0.2.7 nas # the box' }
    deepEqual(read(data), ['nas = 192.0.2.7', 'not /etc/hosts'])
  })

  it("warns whoever writes k3s's ConfigMaps, and nobody else", () => {
    const warnings = (namespace: string, name: string): unknown =>
      configMaps.warnings?.({ metadata: { namespace, name }, data: { 'a.override': 'log', NodeHosts: '' } }, undefined)
    deepEqual(warnings('kube-system', 'coredns-custom'), [
      'data[a.override]: `log` has no effect in Shoal: only the plugins hosts and forward are supported',
      'data[NodeHosts] has no effect in Shoal: only keys that end in .server or .override are read',
    ])
    deepEqual(warnings('kube-system', 'coredns'), [
      "k3s's ConfigMap coredns has no effect in Shoal: put hosts and forwarders into coredns-custom",
    ])
    deepEqual([warnings('default', 'coredns-custom'), warnings('kube-system', 'other')], [[], []])
  })
})
