// What the device and the routes are told, and what is read back from the device and from disk.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { createPeerKey } from '../../../node/identity/peer-key.ts'
import { isTunnelKey, tunnelKeyOf } from '../../../node/identity/tunnel-key.ts'
import { frameReader, frameWriter } from '../../../node/platform/datagram-frames.ts'
import { readDump } from '../../../node/tunnel/device.ts'
import { keptText, parseKept } from '../../../node/tunnel/kept.ts'
import { allowedIps, deviceChange, routeChange, routesOf } from '../../../node/tunnel/plan.ts'
import { Roster } from '../../../node/tunnel/roster.ts'
import { addressesInUse } from '../../../node/tunnel/rules.ts'

const own = { id: 1, range: '10.248.0.0/20', pods: '10.244.0.0/14', hasIpv6: false }
const relay = { id: 2, key: 'R', relay: 0, mtu: 1420, podCidr: '10.244.2.0/24' }
const far = { id: 3, key: 'F', relay: 0, mtu: 1184, podCidr: '10.244.3.0/24' }

describe('tunnel / plan', () => {
  it("a machine's addresses belong to its relay, and its link address to itself", () => {
    deepEqual(
      [...allowedIps(own, [relay, { ...far, relay: 2 }])],
      [
        ['R', ['10.244.2.0/24', '10.244.3.0/24', '10.248.0.2/32', '10.248.0.3/32', '10.248.8.2/32']],
        ['F', ['10.248.8.3/32']],
      ],
    )
  })

  it('the hub has the addresses of all machines without a path, but no link address of theirs', () => {
    const hub = { ...relay, isHub: true }
    deepEqual(allowedIps(own, [hub, far]).get('R'), [
      '10.244.0.0/14',
      '10.244.2.0/24',
      '10.248.0.0/21',
      '10.248.0.2/32',
      '10.248.8.2/32',
    ])
    deepEqual(
      [...routesOf(own, [hub])],
      [
        ['10.248.0.2/32', 1420],
        ['10.244.2.0/24', 1420],
        ['10.248.0.0/21', 1280],
        ['10.244.0.0/14', 1280],
      ],
    )
  })

  it('only what differs is set; a machine that is gone is removed, and a dialled one made anew', () => {
    const both = allowedIps(own, [relay, far])
    deepEqual(deviceChange(both, both, new Map()), [])
    equal(
      deviceChange(both, allowedIps(own, [relay]), new Map([['R', '192.0.2.1:7447']])).join(' '),
      'peer F remove peer R remove peer R allowed-ips 10.244.2.0/24,10.248.0.2/32,10.248.8.2/32 endpoint 192.0.2.1:7447',
    )
  })

  it('routes carry the MTU of their path, for IPv6 at least 1,280', () => {
    const dual = { ...own, hasIpv6: true }
    deepEqual(
      routeChange(
        dual,
        new Map([
          ['10.248.0.9/32', 1420],
          ['10.248.0.3/32', 1184],
        ]),
        routesOf(dual, [far]),
      ),
      [
        'route del 10.248.0.9/32 dev shoal.wg metric 2048',
        'route replace fd00:10:248::3/128 dev shoal.wg metric 2048 mtu 1280',
        'route replace 10.244.3.0/24 dev shoal.wg metric 2048 src 10.248.0.1 mtu 1184',
        'route replace fd00:10:244:3::/64 dev shoal.wg metric 2048 mtu 1280',
      ],
    )
  })
})

describe('tunnel / reading', () => {
  it('the dump of a device', () => {
    const dump =
      'private\tpublic\t7447\toff\nA\t(none)\t192.0.2.1:7447\t10.0.0.1/32,10.0.0.2/32\t1700000000\t92\t148\toff\nB\t(none)\t(none)\t(none)\t0\t0\t0\toff\n'
    deepEqual(readDump(dump), {
      publicKey: 'public',
      port: 7447,
      peers: [
        {
          key: 'A',
          endpoint: { host: '192.0.2.1', port: 7447 },
          allowed: ['10.0.0.1/32', '10.0.0.2/32'],
          hasHandshake: true,
          receivedBytes: 92,
        },
        { key: 'B', endpoint: undefined, allowed: [], hasHandshake: false, receivedBytes: 0 },
      ],
    })
  })

  it('the addresses to which traffic has gone, and whose they are', () => {
    const listed = `table inet shoal_tunnel {
      set punching { type ipv4_addr . inet_service\n flags timeout\n elements = { 10.248.0.4 . 7447 timeout 3s expires 1s } }
      set talking { type ipv4_addr\n size 65535\n timeout 5s\n elements = { 10.244.3.0 expires 4s996ms, 10.248.0.2 timeout 5s expires 2s,\n 10.244.9.0 expires 1s } }
      set talking6 { type ipv6_addr\n timeout 5s\n }
      chain note { ip daddr 10.244.0.0/14 update @talking { ip daddr & 255.255.255.0 } accept } }`
    const members = [2, 3].map((id) => ({
      name: `m${id}`,
      address: `10.248.0.${id}`,
      key: String(id),
      mayRelay: false,
      holdsState: false,
      endpoints: [],
    }))
    const roster = new Roster(own, members, new Map([['m3', '10.244.3.0/24']]))
    deepEqual(
      addressesInUse(listed).map((address) => roster.withAddress(address)),
      [3, 2, undefined],
    )
  })

  it('what was kept comes back, and what is broken counts as absent', () => {
    const kept = {
      paths: new Map([['A', { relay: 2, target: { host: 'a.example.org', port: 1, transport: 'tcp' as const } }]]),
      podCidrs: new Map([['a', '10.244.1.0/24']]),
      isCopy: true,
      hub: 2,
    }
    deepEqual(parseKept(keptText(kept)), kept)
    for (const text of ['', '\0\0', 'null', '[1]', '{"paths":3}', ' '.repeat(5_000_000)])
      deepEqual(parseKept(text), { paths: new Map(), podCidrs: new Map(), isCopy: false })
    deepEqual(
      [...parseKept('{"paths":{"A":{"relay":-1,"target":{"host":"--help","port":1,"transport":"udp"}}}}').paths],
      [['A', { relay: 0, target: undefined }]],
    )
  })

  it('datagrams come out of a connection as they went in, however its bytes are cut', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.uint8Array({ maxLength: 2_000 }), { minLength: 1 }),
        fc.integer({ min: 1, max: 700 }),
        async (datagrams, step) => {
          const bytes = await new Promise<Uint8Array>((write) =>
            datagrams.forEach(frameWriter({ write, waitingBytes: () => 0 })),
          )
          const came: Uint8Array[] = []
          const read = frameReader((datagram) => came.push(Uint8Array.from(datagram)))
          for (let at = 0; at < bytes.length; at += step) read(bytes.subarray(at, at + step))
          deepEqual(came, datagrams)
        },
      ),
      { seed: 41, numRuns: 50 },
    )
  })
})

describe('tunnel / key', () => {
  it("follows from the peer's key, and is another one", async () => {
    const key = await createPeerKey()
    const { privateKey, publicKey } = tunnelKeyOf(key)
    deepEqual(tunnelKeyOf(key), { privateKey, publicKey })
    ok(isTunnelKey(publicKey) && !Buffer.from(key.key.raw).includes(Buffer.from(privateKey, 'base64')))
  })

  it('no other text passes for one', () => {
    for (const text of ['', 'remove', `${'A'.repeat(42)}B=`, `${'A'.repeat(43)}=\n`, 5]) equal(isTunnelKey(text), false)
  })
})
