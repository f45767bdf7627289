// Whom the rules believe about a client's address, and what they drop. guests.test.ts shows the effect in a kernel.
import { deepEqual, equal } from 'node:assert/strict'
import { type ClientNode, clientNodeOf, clientRules, clientsFeature } from '../../../../node/network/clients/rules.ts'
import { guestLabel } from '../../../../node/objects/guest-nodes.ts'
import { required } from '../../../../protocol/base/assert.ts'

function nodeOf(number: number, labels = {}, declaredFeatures = [clientsFeature]): ClientNode {
  const node = { metadata: { labels }, spec: { podCIDR: `10.244.${number}.0/24` }, status: { declaredFeatures } }
  return required(clientNodeOf(node), 'a node')
}

const linesOf = (self: ClientNode, others: readonly ClientNode[], pattern: RegExp): readonly string[] =>
  clientRules([{ family: 'IPv4', podCidr: self.podCidr, clusterCidr: '10.244.0.0/16' }], self, others)
    .split('\n')
    .flatMap((line) => (pattern.test(line) ? line.trim() : []))

describe('network / clients / rules', () => {
  let own: ClientNode, peer: ClientNode, guest: ClientNode, older: ClientNode
  beforeEach(() => {
    own = nodeOf(1)
    peer = nodeOf(2)
    guest = nodeOf(3, { [guestLabel]: 'true' })
    older = nodeOf(4, {}, [])
  })

  it('believes a peer, and no guest', () => {
    const mark = 0x54_00_f4_02
    deepEqual(linesOf(own, [peer, guest], /set trusted/), [`set trusted { type mark; elements = { ${mark} }; }`])
  })

  it('sends addresses only from a trusted node with the device, to those that have it', () => {
    const targets = (self: ClientNode) => linesOf(self, [peer, older], /map targets/)[0]?.match(/10\.244\.\d/g) ?? []
    deepEqual([own, guest, older].map(targets), [['10.244.2'], [], []])
    equal(clientNodeOf({ metadata: {} }), undefined)
  })

  it('uses no map as a set, which Linux 6.1 refuses', () => {
    const maps = linesOf(own, [peer], /^ *map /).map((line) => line.split(' ')[1])
    deepEqual(linesOf(own, [peer], new RegExp(`(?<!map )@(${maps.join('|')})\\b`)), [])
    deepEqual(linesOf(own, [peer], /set gateways/), ['set gateways { type ipv4_addr; elements = { 10.244.2.1 }; }'])
  })

  it('drops what comes from anybody else, from outside the tunnel, or for the node itself', () => {
    deepEqual(linesOf(own, [peer], /drop|saddr != /), [
      `ip saddr != 10.244.0.0/16 ip daddr 10.244.1.0/24 ct mark set meta mark meta mark set ${0x54_00_00_00} accept`,
      'meta mark != @trusted drop',
      'fib daddr type != unicast drop',
      'drop',
      'udp dport 7449 iifname != "shoal.*" ip saddr @gateways drop',
      'udp dport 7449 drop',
      'drop',
      'oifname "shoal.in" drop',
      `ct direction reply ct mark & ${0xff_ff_00_00} == ${0x54_00_00_00} drop`,
    ])
  })
})
