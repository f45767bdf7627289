// The place in the tunnel that a joiner gets: no two get the same, even at different desks, and no old build joins a
// network that it does not know.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { defaultNetwork, defaultTunnelRange, earlierNetwork } from '../../../../node/base/cluster-network.ts'
import type { Application } from '../../../../node/peer/joining/join-messages.ts'
import { placeNewcomer } from '../../../../node/peer/joining/tunnel-places.ts'
import type { StateReader } from '../../../../node/store/types.ts'
import { addressOf } from '../../../../protocol/paths/addresses.ts'
import { firstFailing } from '../../../../protocol/state/conditions.ts'

const member = (peer: string, host: number) =>
  [
    `/shoal/peers/${peer}`,
    { peer, name: peer, tunnel: { address: `10.248.0.${host}`, key: `key of ${peer}` } },
  ] as const

function state(network: object | undefined, ...rows: readonly (readonly [string, object])[]) {
  const all = [['/shoal/cluster', { network }] as const, ...rows].map(([key, value]) => ({
    key,
    value: Buffer.from(JSON.stringify(value)),
  }))
  const under = (prefix: string) => all.filter(({ key }) => key.startsWith(prefix))
  const reader = {
    get: (wanted: string) => all.find(({ key }) => key === wanted),
    range: (prefix: string) => ({ items: under(prefix) }),
    count: (prefix: string) => under(prefix).length,
  }
  return reader as unknown as StateReader & Parameters<typeof firstFailing>[0]
}

const application = {
  addresses: ['/ip4/192.168.1.2/tcp/7000'],
  level: 5,
  tunnelKey: 'new key',
} as unknown as Application
const refusal = (store: StateReader, changed: Partial<Application> = {}): string =>
  Object(placeNewcomer(store, { ...application, ...changed })).why ?? ''

describe('peer / joining / places in the tunnel', () => {
  it('the next address, under the condition that nobody has joined meanwhile', () => {
    const placed = placeNewcomer(state(defaultNetwork, member('a', 1), member('b', 2)), application)
    ok('location' in placed)
    deepEqual(placed.location, {
      addresses: ['/ip4/10.248.0.3/tcp/7000'],
      endpoints: application.addresses,
      tunnel: { address: '10.248.0.3', key: 'new key' },
    })
    const holds = (...rows: readonly (readonly [string, object])[]): boolean => {
      const writes = [{ kind: 'put', key: '/shoal/peers/new', value: new Uint8Array(), terminating: false }] as const
      return firstFailing(state(defaultNetwork, ...rows), { conditions: placed.conditions, writes }) === undefined
    }
    equal(holds(member('a', 1), member('b', 2)), true)
    equal(holds(member('a', 1), member('b', 2), member('c', 3)), false)
    equal(holds(member('a', 1), ['/shoal/removed-peers/b', {}], member('c', 3)), false)
  })

  it("refuses an older build, another member's key, and anybody while the cluster moves", () => {
    match(refusal(state(defaultNetwork), { level: 4, tunnelKey: undefined }), /install a newer one/)
    match(
      refusal(state({ ...earlierNetwork, pods: '172.20.0.0/16' }), { level: 4, tunnelKey: undefined }),
      /install a newer one/,
    )
    match(
      refusal(state(defaultNetwork, member('a', 1)), { tunnelKey: 'key of a' }),
      /another member has this WireGuard key/,
    )
    match(refusal(state({ ...defaultNetwork, overlay: 'vxlan' })), /is moving/)
  })

  it('the default ranges have room for 1,024 machines', () => {
    const members = Array.from(
      { length: 1_024 },
      (_, at) =>
        [
          `/shoal/peers/m${at}`,
          {
            peer: `m${at}`,
            name: `m${at}`,
            tunnel: { address: addressOf(defaultTunnelRange, at + 1), key: `key ${at}` },
          },
        ] as const,
    )
    equal(refusal(state(defaultNetwork, ...members.slice(1))), '')
    match(refusal(state(defaultNetwork, ...members)), /10\.244\.0\.0\/14, has room for 1024 machines/)
  })

  it('a cluster whose range of Pods is full refuses a machine with what to do, and takes a witness', () => {
    const full = state(
      undefined,
      ...Array.from({ length: 256 }, (_, at) => [`/shoal/peers/m${at}`, { peer: `m${at}`, name: `m${at}` }] as const),
    )
    match(
      refusal(full),
      /10\.244\.0\.0\/16, has room for 256 machines, and is full.* a wider --pod-range and restore a backup/,
    )
    ok('location' in placeNewcomer(full, application, 'witness'))
  })

  it('an older build joins a cluster of the released kind as before', () => {
    deepEqual(placeNewcomer(state(undefined), { ...application, level: 4, tunnelKey: undefined }), {
      location: { addresses: application.addresses },
      conditions: [],
    })
  })
})
