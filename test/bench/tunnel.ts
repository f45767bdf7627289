// The tunnel: throughput and round trip from Pod to Pod beside a WireGuard tunnel that is set up by hand between the
// same namespaces; how soon traffic flows again after a machine has moved; and what an idle peer costs beside one with
// VXLAN. It needs root, iperf3 and ping.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { required } from '../../protocol/base/assert.ts'
import { rootless, TestCluster } from '../support/clusters/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { Homes } from '../support/clusters/homes.ts'
import { pairsOf, pathsBecome } from '../support/clusters/paths.ts'
import { PodEach } from '../support/clusters/pod-each.ts'
import { describeLoad, preparedHome } from './cluster.ts'
import { answer, benchOptions, count, type Figure, median, ratio, shown, timerSpread } from './figures.ts'
import { residentMiB, sentBytes } from './idle.ts'
import { compared, inTurns, medianRatio, medians } from './turns.ts'

const bounds = { ratio: 0.9, addressSeconds: 3, wakingSeconds: 5, sentKilobytesPerSecond: 1.5, moreMiB: 10 } as const
const sizes = {
  full: { rounds: 9, seconds: 3, pings: 500, moves: 3, settleMs: 45_000, spanMs: 30_000 },
  quick: { rounds: 2, seconds: 1, pings: 100, moves: 1, settleMs: 3_000, spanMs: 5_000 },
} as const
type Size = (typeof sizes)[keyof typeof sizes]

const [server, laptop, box] = ['peer-1', 'peer-2', 'peer-3']
const handPort = 51_820
/** Long enough for the others to declare the machine dead, and to give its links up. */
const asleepMs = 15_000
const handAddress = (name: string): string => `10.99.${name.slice(-1)}.2`

/**
 * A second device between the server and the laptop, as wg(8) shows it, and a second address for each Pod whose packets
 * take it.
 */
async function setUpByHand(homes: Homes, pods: PodEach): Promise<void> {
  const on = (name: string, script: string): Promise<string> => homes.cluster.inside(name, 'sh', '-ec', script)
  const keys = new Map<string, string>()
  for (const name of [server, laptop]) {
    // With the priority that Shoal gives its own: else the ratio would show that, and not the cost of the tunnel.
    const ahead = "setsid sh -c 'echo -10 > /proc/self/autogroup; exec nice -n -10 wireguard-go hand'"
    const made = `ip link add hand type wireguard 2> /dev/null || ${ahead} > /dev/null 2>&1`
    keys.set(name, (await on(name, `${made}; umask 077; wg genkey > /run/hand.key; wg pubkey < /run/hand.key`)).trim())
  }
  for (const [name, other] of [
    [server, laptop],
    [laptop, server],
  ] as const) {
    const endpoint =
      other === server ? `endpoint ${homes.publicAddress(server)}:${handPort} persistent-keepalive 25` : ''
    await on(
      name,
      `wg set hand private-key /run/hand.key listen-port ${handPort} peer ${keys.get(other)} allowed-ips ${handAddress(other)} ${endpoint}
      ip link set hand mtu 1420 up; ip route add ${handAddress(other)} dev hand; ip route add ${handAddress(name)} dev shoal0`,
    )
    const gateway = pods.address(name).replace(/\d+$/, '1')
    await pods.run(
      name,
      'sh',
      '-ec',
      `ip addr add ${handAddress(name)}/32 dev eth0; ip route add ${handAddress(other)} via ${gateway} src ${handAddress(name)}`,
    )
  }
}

async function speed(homes: Homes, pods: PodEach, size: Size): Promise<readonly Figure[]> {
  await setUpByHand(homes, pods)
  await eventually(
    'the full MTU',
    async () => (await pairsOf(homes.cluster))[`${server} ${laptop}`]?.mtu === 1_420,
    30_000,
  )
  await pods.run(server, 'iperf3', '--server', '--daemon')
  const megabits = async (to: string): Promise<number> => {
    const report: { end: { sum_received: { bits_per_second: number } } } = JSON.parse(
      await pods.run(laptop, 'iperf3', '--json', '-t', String(size.seconds), '-c', to),
    )
    return report.end.sum_received.bits_per_second / 1e6
  }
  const roundTripMs = async (to: string): Promise<number> => {
    const printed = await pods.run(laptop, 'ping', '-c', String(size.pings), '-i', '0.002', to)
    return median([...printed.matchAll(/time=([\d.]+) ms/g)].map(([, ms]) => Number(ms)))
  }
  const both = (measure: (to: string) => Promise<number>) =>
    inTurns(size.rounds, { ours: () => measure(pods.address(server)), baseline: () => measure(handAddress(server)) })
  const trips = await both(roundTripMs)
  const throughput = await both(megabits)
  for (const name of [server, laptop]) await homes.cluster.inside(name, 'ip', 'link', 'del', 'hand')
  return [
    ...compared(
      {
        name: 'throughput from Pod to Pod',
        unit: 'Mb/s',
        baseline: 'a tunnel by hand',
        limit: { atLeast: bounds.ratio },
      },
      throughput,
    ),
    shown('round trip from Pod to Pod', medians(trips).ours, 'ms'),
    shown('round trip from Pod to Pod: a tunnel by hand', medians(trips).baseline, 'ms'),
    ratio('round trips a second: ratio to a tunnel by hand', 1 / medianRatio(trips), { atLeast: bounds.ratio }),
  ]
}

/**
 * Seconds from the beginning of `change` until the laptop's Pod answers both other Pods again; a ping counts only if it
 * left after the change.
 */
async function secondsToFlow(homes: Homes, pods: PodEach, change: () => Promise<void>): Promise<number> {
  const startMs = Date.now()
  await change()
  const seconds = await Promise.all(
    [server, box].map(async (name) => {
      const ping = await homes.start(
        'internet',
        'nsenter',
        `--net=${await pods.networkOnHost(name)}`,
        'ping',
        '-D',
        '-i',
        '0.02',
        '-w',
        '30',
        '-c',
        '1',
        pods.address(laptop),
      )
      const printed = ping.stdout.toArray()
      await once(ping, 'exit')
      return Number(/^\[([\d.]+)\] \d+ bytes from/m.exec((await printed).join(''))?.[1]) - startMs / 1_000
    }),
  )
  return Math.max(...seconds)
}

async function moves(homes: Homes, pods: PodEach, size: Size): Promise<readonly Figure[]> {
  const asleep = async (): Promise<void> => {
    await homes.sleep(laptop)
    await wait(asleepMs)
    await homes.moveTo(laptop, 'restricted')
  }
  const cases = [
    { name: 'traffic after another address by DHCP', bound: bounds.addressSeconds, change: () => homes.move(laptop) },
    {
      name: "traffic after the router's new public address",
      bound: bounds.addressSeconds,
      change: () => homes.readdressRouter(laptop),
    },
    {
      name: 'traffic after waking in another network',
      bound: bounds.wakingSeconds,
      before: asleep,
      change: () => homes.wake(laptop),
    },
  ]
  const figures: Figure[] = []
  for (const { name, bound, before, change } of cases) {
    const samples: number[] = []
    for (let round = 0; round < size.moves; round++) {
      await pathsBecome(homes.cluster, { [`${server} ${laptop}`]: 'direct', [`${laptop} ${box}`]: 'punched' }, 120_000)
      await before?.()
      samples.push(await secondsToFlow(homes, pods, change))
    }
    figures.push(...timerSpread(name, samples, 's', bound))
  }
  return figures
}

/** What leaves a machine for the others' addresses in the yard, WireGuard's own bytes included. */
async function sentBy(cluster: TestCluster, name: string): Promise<readonly number[]> {
  return [...sentBytes(await cluster.inside(name, 'nft', 'list', 'table', 'ip', 'counting')).values()]
}

async function meanMiB(cluster: TestCluster): Promise<number> {
  const sizesMiB = [...(await cluster.local.pids()).values()].map(({ pid }) =>
    residentMiB(readFileSync(`/proc/${pid}/status`, 'utf8')),
  )
  return sizesMiB.reduce((sum, one) => sum + one, 0) / sizesMiB.length
}

async function idle(size: Size): Promise<readonly Figure[]> {
  const clusters: TestCluster[] = []
  try {
    for (const overlay of ['vxlan', 'wireguard'])
      clusters.push(await TestCluster.upIn(await preparedHome(), '--overlay', overlay))
    const [plain, tunnelled] = [required(clusters[0], 'a cluster'), required(clusters[1], 'a cluster')]
    await wait(size.settleMs)
    const startMs = performance.now()
    for (const name of tunnelled.names) {
      const counters = tunnelled
        .others(name)
        .map((other) => `add rule ip counting sent ip daddr ${tunnelled.address(other)} counter;`)
      await tunnelled.inside(
        name,
        'nft',
        `add table ip counting; add chain ip counting sent { type filter hook output priority 0; }; ${counters.join(' ')}`,
      )
    }
    await wait(size.spanMs)
    const sent = (await Promise.all(tunnelled.names.map((name) => sentBy(tunnelled, name)))).flat()
    const [withMiB, withoutMiB] = [await meanMiB(tunnelled), await meanMiB(plain)]
    return [
      count('an idle peer sends to one other, at most', Math.max(...sent) / (performance.now() - startMs), 'kB/s', {
        atMost: bounds.sentKilobytesPerSecond,
      }),
      shown('resident memory of an idle peer, mean', withMiB, 'MiB'),
      count('the same, more than with VXLAN', withMiB - withoutMiB, 'MiB', { atMost: bounds.moreMiB }),
    ]
  } finally {
    for (const cluster of clusters) await cluster.purge()
  }
}

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  if (rootless) throw new Error('this benchmark needs root: an ordinary user has no tunnel')
  const size = sizes[options.quick ? 'quick' : 'full']
  // The makers of clusters tell their times on standard output, which belongs to the figures.
  const write = process.stdout.write.bind(process.stdout)
  process.stdout.write = process.stderr.write.bind(process.stderr)
  const homes = new Homes(await TestCluster.upIn(await preparedHome(), '--homes'))
  const figures: Figure[] = []
  try {
    const pods = await PodEach.start(homes.cluster)
    figures.push(...(await speed(homes, pods, size)), ...(await moves(homes, pods, size)))
  } finally {
    await homes.purge()
  }
  figures.push(...(await idle(size)))
  process.stderr.write(`${describeLoad()}\n`)
  return answer(figures, options, (line) => write(`${line}\n`))
}

if (import.meta.main) process.exitCode = await main()
