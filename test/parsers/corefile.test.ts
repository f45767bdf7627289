// Properties of the reading of CoreDNS's configuration in the ConfigMap coredns-custom.
import { ok } from 'node:assert/strict'
import { isIP } from 'node:net'
import { readCustomDns } from '../../node/objects/services/custom-dns.ts'
import { choice, forMutations, sequence, several } from './inputs.ts'
import { itHolds } from './properties.ts'

const plugin = choice(
  sequence('forward . ', several(choice('192.0.2.1', '192.0.2.2:5353', '[fd00::1]:53'), ' ')),
  sequence('hosts {\n', several(choice('192.0.2.7 a.lan', 'fd00::7 b.lan c.lan', 'fallthrough'), '\n'), '\n}'),
  'cache 30',
)
const grammar = {
  valid: several(sequence(choice('lan', 'lan:53', '.'), ' {\n', several(plugin, '\n'), '\n}'), '\n'),
  tokens: [' ', '\n', ' { ', ' } ', '"', '#', '.', ':', '1', ' a.lan'],
}

describe('parsers / Corefile', () => {
  itHolds({
    'ends with hosts and servers that have addresses': forMutations(grammar, (text) => {
      const { hosts, forwarders } = readCustomDns({ 'a.server': text, 'b.override': text })
      const servers = [...forwarders.values()].flatMap((list) => (list === 'node' ? [] : list))
      for (const { address } of [...hosts, ...servers]) ok(isIP(address) !== 0, address)
      for (const { port } of servers) ok(port >= 1 && port <= 65_535)
    }),
  })
})
