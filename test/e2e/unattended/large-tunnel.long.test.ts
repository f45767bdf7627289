// The tunnel of a cluster of 1,000 members, of which four run: real WireGuard, nftables and NAT routers in network
// namespaces. Each machine runs the daemon's driver (large-tunnel-main.ts) and has one Pod.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { defaultNetwork, defaultTunnelRange } from '../../../node/base/cluster-network.ts'
import { bridgeName } from '../../../node/network/overlay/cni.ts'
import { isIpv6On } from '../../../node/platform/ipv6.ts'
import type { TunnelView } from '../../../node/tunnel/types.ts'
import { required } from '../../../protocol/base/assert.ts'
import { addressOf } from '../../../protocol/paths/addresses.ts'
import { ipv4Number, ipv4Text } from '../../../protocol/paths/endpoints.ts'
import { restAfterMs } from '../../../protocol/paths/limits.ts'
import { eventually } from '../../support/eventually.ts'
import type { Part } from './large-tunnel-main.ts'

const memberCount = 1_000
const [hub, one, other, symmetric] = [1, 2, 3, 4]
const running = [hub, one, other, symmetric]
const hasIpv6 = isIpv6On()
const port = 7_447

const outerAddress = (id: number): string => (id === hub ? '198.18.1.2' : '192.168.1.2')
const podAddress = (id: number): string => `10.244.${id}.2`
const podAddressIpv6 = (id: number): string => `fd00:10:244:${id}::2`

function newKeys(): { readonly privateKey: string; readonly publicKey: string } {
  const { d = '', x = '' } = generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' })
  return {
    privateKey: Buffer.from(d, 'base64url').toString('base64'),
    publicKey: Buffer.from(x, 'base64url').toString('base64'),
  }
}

/** A network with processes and a /run of its own; all in it ends with it. */
class Space {
  readonly #first: ChildProcess

  private constructor(first: ChildProcess) {
    this.#first = first
  }

  static async make(): Promise<Space> {
    const script =
      'mount -t tmpfs tmpfs /run && ip link set lo up && sysctl -qw net.ipv4.ip_forward=1 && echo up && exec cat'
    const first = spawn('unshare', ['--net', '--mount', '--pid', '--fork', '--kill-child', 'sh', '-c', script], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    await once(first.stdout, 'data')
    return new Space(first)
  }

  /** Arguments of nsenter. */
  get entry(): readonly string[] {
    return [
      '--target',
      String(this.#first.pid),
      '--net',
      '--mount',
      `--pid=/proc/${this.#first.pid}/ns/pid_for_children`,
    ]
  }

  async sh(script: string): Promise<string> {
    return (await promisify(execFile)('nsenter', [...this.entry, 'sh', '-ec', script])).stdout
  }

  /**
   * A cable to `inner`, whose default route leads here. This end has the address `.1` of the prefix, and the other
   * `.2`.
   */
  async connect(inner: Space, device: string, prefix: string): Promise<void> {
    await promisify(execFile)('nsenter', [
      '--target',
      String(this.#first.pid),
      '--net',
      'ip',
      'link',
      'add',
      device,
      'type',
      'veth',
      'peer',
      'name',
      'up0',
      'netns',
      String(inner.#first.pid),
    ])
    await this.sh(`ip addr add ${prefix}.1/24 dev ${device}; ip link set ${device} up`)
    await inner.sh(`ip addr add ${prefix}.2/24 dev up0; ip link set up0 up; ip route add default via ${prefix}.1`)
  }

  end(): void {
    this.#first.stdin?.end()
  }
}

describe('e2e / the tunnel of a large cluster', function () {
  this.timeout(400_000)
  const spaces: Space[] = []
  const machines = new Map<number, { readonly space: Space; readonly pod: Space }>()
  const daemons = new Map<number, { readonly child: ChildProcess; readonly lines: AsyncIterator<string> }>()
  const machine = (id: number) => required(machines.get(id), 'a machine')
  let folder = ''
  let complaints = ''

  async function newSpace(): Promise<Space> {
    const space = await Space.make()
    spaces.push(space)
    return space
  }

  async function place(id: number, internet: Space): Promise<void> {
    const [space, pod] = [await newSpace(), await newSpace()]
    const router = id === hub ? space : await newSpace()
    await internet.connect(router, `site${id}`, `198.18.${id}`)
    if (id !== hub) {
      await router.connect(space, 'lan', '192.168.1')
      const translate = `chain translate { type nat hook postrouting priority srcnat; oifname up0 masquerade ${id === symmetric ? 'fully-random' : ''}; }`
      await router.sh(
        `nft 'table ip router { ${translate}; chain arrive { type filter hook input priority filter; iifname up0 ct state new drop; }; }'`,
      )
    }
    await space.connect(pod, bridgeName, `10.244.${id}`)
    if (hasIpv6) {
      await space.sh(
        `sysctl -qw net.ipv6.conf.all.forwarding=1; ip addr add fd00:10:244:${id}::1/64 dev ${bridgeName} nodad`,
      )
      await pod.sh(
        `ip addr add ${podAddressIpv6(id)}/64 dev up0 nodad; ip -6 route add default via fd00:10:244:${id}::1`,
      )
    }
    await pod.sh(`socat TCP${hasIpv6 ? 6 : 4}-LISTEN:80,fork,reuseaddr EXEC:cat >/dev/null 2>&1 &`)
    machines.set(id, { space, pod })
  }

  function writeParts(): void {
    const all = Array.from({ length: memberCount }, (_, at) => ({ id: at + 1, keys: newKeys() }))
    const members = all.map(({ id, keys }) => ({
      name: `m${id}`,
      address: addressOf(defaultTunnelRange, id),
      key: keys.publicKey,
      mayRelay: id === hub,
      holdsState: id === hub,
      endpoints: [{ host: outerAddress(id), port }],
    }))
    const podCidrs = all.map(({ id }) => [`m${id}`, `${ipv4Text(ipv4Number('10.244.0.0') + 256 * id)}/24`] as const)
    for (const { id, keys } of all.slice(0, running.length)) {
      const { pods, services } = defaultNetwork
      const settings = {
        ...keys,
        address: addressOf(defaultTunnelRange, id),
        port,
        listensAt: [],
        range: defaultTunnelRange,
        pods,
        services,
        hasIpv6,
        file: join(folder, `kept-${id}`),
      }
      writeFileSync(
        join(folder, `part-${id}`),
        JSON.stringify({ settings, network: `${outerAddress(id)}/24`, members, podCidrs } satisfies Part),
      )
    }
  }

  function startDaemon(id: number): void {
    const child = spawn('nsenter', [
      ...machine(id).space.entry,
      process.execPath,
      join(import.meta.dirname, 'large-tunnel-main.ts'),
      join(folder, `part-${id}`),
    ])
    child.stderr.on('data', (text) => {
      complaints += text
    })
    daemons.set(id, { child, lines: createInterface(child.stdout)[Symbol.asyncIterator]() })
  }

  async function stopDaemon(id: number): Promise<void> {
    const { child } = required(daemons.get(id), 'a daemon')
    child.stdin?.end()
    await once(child, 'exit')
  }

  async function pathsOf(id: number): Promise<string> {
    const { child, lines } = required(daemons.get(id), 'a daemon')
    child.stdin?.write('\n')
    const { paths }: TunnelView = JSON.parse((await lines.next()).value)
    return paths
      .map(({ to, kind }) => `${to} ${kind}`)
      .toSorted()
      .join(', ')
  }

  async function pathsBecome(id: number, wanted: string, withinMs = 120_000): Promise<void> {
    await eventually(`the paths of m${id}`, async () => (await pathsOf(id)) === wanted, withinMs).catch(async () =>
      equal(await pathsOf(id), wanted, complaints),
    )
  }

  /** One packet, which nobody repeats; answers the time to live of the reply. */
  async function ping(from: number, address: string): Promise<number> {
    return Number(/ttl=(\d+)/.exec(await machine(from).pod.sh(`ping -c 1 -W 20 ${address}`))?.[1])
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-large-tunnel-'))
    writeParts()
    const internet = await newSpace()
    for (const id of running) await place(id, internet)
    for (const id of running) startDaemon(id)
    await pathsBecome(hub, 'm2 direct, m3 direct, m4 direct')
  })

  after(() => {
    for (const space of spaces) space.end()
    rmSync(folder, { recursive: true, force: true })
  })

  it('a machine has a path to its hub alone, and routes to nobody else', async () => {
    await pathsBecome(one, 'm1 direct')
    const { space } = machine(one)
    const endpoints = (await space.sh('wg show shoal.wg endpoints')).trim().split('\n')
    deepEqual([endpoints.length, endpoints.filter((line) => !line.endsWith('(none)')).length], [memberCount - 1, 1])
    equal((await space.sh('ip route show dev shoal.wg')).trim().split('\n').length, 5)
  })

  it("a Pod's first packet arrives through the hub, and its connection goes on while both NATs are punched", async () => {
    await pathsBecome(other, 'm1 direct')
    equal(await ping(one, podAddress(other)), 61)
    const end = join(folder, 'punched')
    const echoed = machine(one).pod.sh(
      `{ until [ -e ${end} ]; do echo more; sleep 0.05; done; echo last; } | socat -t 20 - TCP:${podAddress(other)}:80`,
    )
    await pathsBecome(one, 'm1 direct, m3 punched')
    await pathsBecome(other, 'm1 direct, m2 punched')
    writeFileSync(end, '')
    match(await echoed, /^(more\n)+last\n$/)
    equal(await ping(one, podAddress(other)), 62)
  })

  it('Pods that never talked reach each other while their daemon is away, and it takes that up', async () => {
    await stopDaemon(one)
    const address = hasIpv6 ? podAddressIpv6(symmetric) : podAddress(symmetric)
    equal(await ping(one, address), 61)
    startDaemon(one)
    await eventually(
      'a path',
      async () => (await ping(one, address)) === 61 && (await pathsOf(one)) === 'm1 direct, m3 punched, m4 relay',
      120_000,
    )
  })

  it('paths end after a while without traffic, and the next packet arrives all the same', async () => {
    for (const id of [one, other, symmetric]) await pathsBecome(id, 'm1 direct', 2 * restAfterMs + 60_000)
    await eventually(
      'the routes to go',
      async () =>
        !(await machine(one).space.sh('ip route; wg show shoal.wg allowed-ips')).includes(`10.244.${other}.0`),
    )
    await eventually(
      'the routes to go',
      async () =>
        !(await machine(other).space.sh('ip route; wg show shoal.wg allowed-ips')).includes(`10.244.${one}.0`),
    )
    equal(await ping(other, podAddress(one)), 61)
    equal(complaints, '')
  })
})
