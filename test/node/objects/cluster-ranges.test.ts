// The settings of a cluster's network: what is chosen, what is read back, and which networks of a machine are in the
// way.
import { deepEqual, equal, match, ok, throws } from 'node:assert/strict'
import { defaultNetwork, defaultTunnelRange, earlierNetwork } from '../../../node/base/cluster-network.ts'
import { reported } from '../../../node/base/findings/finding.ts'
import {
  chooseNetwork,
  freeTunnelRange,
  type MachineNetwork,
  type NetworkOptions,
  overlapError,
  overlapsOf,
  overlapFinding,
  readNetwork,
} from '../../../node/objects/cluster-ranges.ts'
import { networkSettingInvalid, rangeOverlaps, rangesCollide } from '../../../node/objects/errors.ts'
import { required } from '../../../protocol/base/assert.ts'
import { type Random, seededRandom } from '../../../protocol/base/random.ts'

const none: NetworkOptions = { overlay: '', podRange: '', serviceRange: '', nodePorts: '', tunnelRange: '' }
const choose = (given: Partial<NetworkOptions>) => chooseNetwork({ ...none, ...given })
const lan = (cidr: string): MachineNetwork => ({ device: 'eth0', cidr, isOnLink: true })
const route = (cidr: string): MachineNetwork => ({ device: 'tun0', cidr })

const overlapWords = (...args: Parameters<typeof overlapFinding>): string => reported([], overlapFinding(...args)).text

describe('objects / cluster ranges / choosing', () => {
  it('no option gives the defaults, and VXLAN has no tunnel', () => {
    deepEqual(choose({}), defaultNetwork)
    deepEqual(choose({ overlay: 'vxlan' }), { ...earlierNetwork, pods: defaultNetwork.pods })
  })

  it('forgives white space and case', () => {
    const given = {
      overlay: ' WireGuard\n',
      podRange: ' 10.0.0.0 / 8',
      serviceRange: '172.16.0.0/12 ',
      nodePorts: '20000 - 20099',
      tunnelRange: '\t100.64.0.0/24',
    }
    deepEqual(chooseNetwork(given), {
      overlay: 'wireguard',
      pods: '10.0.0.0/8',
      services: '172.16.0.0/12',
      nodePorts: { first: 20_000, last: 20_099 },
      tunnel: '100.64.0.0/24',
    })
  })

  it('refuses with the option and the reason', () => {
    const malformed = [
      '10.1.0.0',
      '10.1.0/16',
      '10.1.0.0/016',
      '10.1.0.0/33',
      '010.1.0.0/16',
      '10.1 0.0.0/16',
      'fd00::/16',
      '::ffff:10.1.0.0/16',
      '10.1.0.0-10.1.255.255',
    ]
    const cases: readonly (readonly [Partial<NetworkOptions>, RegExp])[] = [
      ...malformed.map((podRange) => [{ podRange }, /^--pod-range .* an IPv4 network such as/] as const),
      [{ overlay: 'flannel' }, /wireguard or vxlan/],
      [{ overlay: 'vxlan', tunnelRange: '10.1.0.0/20' }, /^--tunnel-range .* no tunnel/],
      [{ podRange: '10.0.0.0/7' }, /\/8 and \/22/],
      [{ podRange: '10.0.0.0/23' }, /\/8 and \/22/],
      [{ serviceRange: '10.0.0.0/11' }, /\/12 and \/24/],
      [{ serviceRange: '10.0.0.0/25' }, /\/12 and \/24/],
      [{ tunnelRange: '10.0.0.0/15' }, /\/16 and \/24/],
      [{ tunnelRange: '10.0.0.0/25' }, /\/16 and \/24/],
      [{ podRange: '10.33.0.0/14' }, /host bits .* 10\.32\.0\.0\/14/],
      [{ podRange: '127.1.0.0/16' }, /loopback/],
      [{ podRange: '169.0.0.0/8' }, /link-local/],
      [{ serviceRange: '239.1.0.0/16' }, /multicast/],
      [{ serviceRange: '0.0.0.0/16' }, /unspecified/],
      [{ serviceRange: '255.255.255.0/24' }, /reserved/],
      [{ nodePorts: '30000' }, /such as 30000-32767/],
      [{ nodePorts: '0-9' }, /1 to 65535/],
      [{ nodePorts: '60000-65536' }, /1 to 65535/],
      [{ nodePorts: '31000-30000' }, /lower port/],
      ...[22, 53, 80, 443, 6443, 7447, 7448, 10_250].map(
        (port) => [{ nodePorts: `${port}-${port}` }, new RegExp(`covers port ${port},`)] as const,
      ),
    ]
    for (const [given, message] of cases)
      throws(() => choose(given), { code: networkSettingInvalid.spec.code, message }, JSON.stringify(given))
  })

  it('refuses ranges that overlap each other, defaults too', () => {
    throws(() => choose({ podRange: '10.0.0.0/8' }), {
      code: rangesCollide.spec.code,
      message: '--pod-range 10.0.0.0/8 overlaps --service-range 10.96.0.0/16',
    })
    throws(() => choose({ serviceRange: '10.248.1.0/24' }), {
      message: '--service-range 10.248.1.0/24 overlaps --tunnel-range 10.248.0.0/20',
    })
  })
})

describe('objects / cluster ranges / reading', () => {
  it('takes what was written, and VXLAN with the range of an earlier tunnel', () => {
    for (const network of [defaultNetwork, earlierNetwork, { ...earlierNetwork, tunnel: defaultTunnelRange }])
      deepEqual(readNetwork(JSON.parse(JSON.stringify(network))), network)
    deepEqual(readNetwork({ ...defaultNetwork, later: true }), defaultNetwork)
  })

  it('answers undefined for what is broken', () => {
    const changes = [
      { overlay: 'VXLAN' },
      { tunnel: undefined },
      { tunnel: null },
      { overlay: 'vxlan', tunnel: 7 },
      { pods: ' 10.244.0.0/14' },
      { pods: '10.96.0.0/12' },
      { services: [] },
      { nodePorts: '1-2' },
      { nodePorts: { first: 1, last: 100 } },
      { nodePorts: { first: 30_000.5, last: 31_000 } },
      { nodePorts: { first: Number.NaN, last: 31_000 } },
    ]
    for (const value of [
      undefined,
      null,
      7,
      'text',
      [],
      {},
      ...changes.map((change) => ({ ...defaultNetwork, ...change })),
    ])
      equal(readNetwork(value), undefined, JSON.stringify(value))
  })
})

/** Near the default ranges, so that many overlap. */
function someNetwork(random: Random): MachineNetwork {
  const cidr = `10.${random.pick([96, 244, 246, 248, 252, 255, random.integer(256)])}.${random.integer(20)}.${random.integer(256)}/${random.pick([0, 1, 8, 12, 14, 16, 20, 24, 32])}`
  return { device: 'eth0', cidr, isOnLink: Number(cidr.split('/')[1]) >= 8 && random.chance(0.5) }
}

describe('objects / cluster ranges / overlaps', () => {
  const names = (...machine: readonly MachineNetwork[]): readonly string[] =>
    overlapsOf(defaultNetwork, machine).map(({ name }) => name)

  it('names the networks of a LAN that lie in the ranges, with what to do', () => {
    const found = overlapsOf(earlierNetwork, [lan('192.168.1.2/24'), lan('10.244.0.77/24'), lan('10.96.0.77/24')])
    deepEqual(found, [
      {
        device: 'eth0',
        cidr: '10.244.0.77/24',
        name: 'pods',
        range: '10.244.0.0/16',
        option: '--pod-range',
        suggestion: '10.255.0.0/16',
      },
      {
        device: 'eth0',
        cidr: '10.96.0.77/24',
        name: 'services',
        range: '10.96.0.0/16',
        option: '--service-range',
        suggestion: '10.254.0.0/16',
      },
    ])
    const first = required(found[0], 'an overlap')
    match(
      overlapWords(first, 'init'),
      /^The network 10\.244\.0\.77\/24 on eth0 overlaps 10\.244\.0\.0\/16, .* Pods, .* Run shoal init with --pod-range 10\.255\.0\.0\/16\.$/,
    )
    match(
      overlapWords(first, 'join'),
      /other addresses and join again, or create a new cluster with --pod-range 10\.255/,
    )
    match(
      overlapWords({ ...first, suggestion: undefined }, 'later'),
      /other addresses, or create a new cluster with a --pod-range that is free/,
    )
    const error = overlapError(found, 'init')
    ok(rangeOverlaps.is(error))
    match(error.message, /--pod-range .* --service-range /)
  })

  it('a wider network counts only if the machine is in it', () => {
    deepEqual(names(route('0.0.0.0/0'), route('0.0.0.0/1'), route('10.0.0.0/8')), [])
    deepEqual(names(lan('10.1.2.3/8')), ['pods', 'services', 'tunnel'])
    deepEqual(names(route('10.96.0.0/16'), route('10.248.0.9/32'), route('nonsense')), ['services', 'tunnel'])
  })

  it("suggests a range beside a VPN's if there is one, and none where nothing is free", () => {
    const suggested = (...machine: readonly MachineNetwork[]): string | undefined =>
      overlapsOf(defaultNetwork, [lan('10.244.0.7/24'), ...machine])[0]?.suggestion
    equal(suggested(route('0.0.0.0/0'), route('10.0.0.0/8')), '172.28.0.0/14')
    equal(suggested(route('10.0.0.0/8'), route('172.16.0.0/12')), '10.252.0.0/14')
    equal(suggested(lan('10.0.0.1/8'), lan('172.16.0.1/12')), undefined)
  })

  it('following all suggestions gives settings that are accepted and overlap nothing', () => {
    let followed = 0
    for (let seed = 0; seed < 500; seed++) {
      const random = seededRandom(seed)
      const machine = Array.from({ length: 1 + random.integer(6) }, () => someNetwork(random))
      const found = overlapsOf(defaultNetwork, machine)
      const mended = readNetwork({
        ...defaultNetwork,
        ...Object.fromEntries(found.map(({ name, suggestion }) => [name, suggestion])),
      })
      ok(mended !== undefined, `seed ${seed}`)
      deepEqual(overlapsOf(mended, machine), [], `seed ${seed}`)
      followed += found.length
    }
    ok(followed > 300)
  })

  it('a later tunnel gets the range that it had, the default, or a free one', () => {
    equal(freeTunnelRange({ ...earlierNetwork, tunnel: '10.1.0.0/24' }, []), '10.1.0.0/24')
    equal(freeTunnelRange(earlierNetwork, [route('10.0.0.0/8')]), defaultTunnelRange)
    equal(freeTunnelRange(earlierNetwork, [lan('10.248.3.4/24'), lan('10.255.255.1/24')]), '10.255.224.0/20')
    equal(freeTunnelRange({ ...earlierNetwork, pods: '10.0.0.0/8', services: '172.16.0.0/12' }, []), '192.168.240.0/20')
    equal(freeTunnelRange(earlierNetwork, ['10.0.0.1/8', '172.16.0.1/12', '192.168.0.1/16'].map(lan)), undefined)
  })
})
