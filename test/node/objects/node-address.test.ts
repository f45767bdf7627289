// Which addresses of Nodes people are given, and which Nodes can announce an address.
import { deepEqual } from 'node:assert/strict'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { readyAddresses, strangersTo } from '../../../node/objects/node-address.ts'

function node(name: string, internal: string, network?: string, ready = 'True'): Node {
  const external = network === undefined ? [] : [{ type: 'ExternalIP', address: network.split('/')[0] ?? '' }]
  return {
    metadata: { name, annotations: network === undefined ? {} : { 'shoal.dev/networks': network } },
    status: {
      addresses: [{ type: 'InternalIP', address: internal }, ...external],
      conditions: [{ type: 'Ready', status: ready }],
    },
  }
}

const homes = [
  node('a', '10.248.0.2', '192.168.1.2/24'),
  node('b', '10.248.0.3', '192.168.1.2/24'),
  node('c', '10.248.0.4', '192.168.7.2/24'),
]

describe('objects / node address', () => {
  it('with VXLAN people are given all InternalIPs', () =>
    deepEqual(readyAddresses([node('a', '198.51.100.1'), node('b', '10.0.0.1')]), ['10.0.0.1', '198.51.100.1']))

  it('followers fill the list up to 32 addresses, and push out nobody who holds the state', () => {
    const many = (length: number, net: number): readonly Node[] =>
      Array.from({ length }, (_, number) => node(`n${net}-${number}`, `10.${net}.0.${number}`))
    const followers = many(100, 1).map((one) => ({
      ...one,
      metadata: { ...one.metadata, labels: { 'shoal.dev/follower': 'true' } },
    }))
    const counts = (holders: number): readonly number[] => {
      const listed = readyAddresses([...followers, ...many(holders, 2)])
      return ['10.2.', '10.1.'].map((prefix) => listed.filter((address) => address.startsWith(prefix)).length)
    }
    deepEqual(
      [counts(3), counts(40)],
      [
        [3, 29],
        [40, 0],
      ],
    )
  })

  it('in the tunnel the public ExternalIPs, or those of the LANs if there is no public one', () => {
    deepEqual(readyAddresses([node('s', '10.248.0.1', '198.51.100.1/32'), ...homes]), ['198.51.100.1'])
    deepEqual(readyAddresses(homes), ['192.168.1.2', '192.168.7.2'])
  })

  it('no address of a home stands in for a server that is down', () =>
    deepEqual(readyAddresses([node('s', '10.248.0.1', '198.51.100.1/32', 'Unknown'), ...homes]), []))

  it("an address is announced in its own network, and by anybody if it is in nobody's", () => {
    deepEqual(
      ['192.168.7.200', '203.0.113.9', 'fd00::1'].map((address) => strangersTo(address, homes)),
      [['a', 'b'], [], []],
    )
  })
})
