// A VPN provider in a network namespace of its own, with real WireGuard, and a sidecar that connects to it. A site
// behind the provider answers both through the tunnel and on the plain wire, and each way has a counter.
import { equal } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { run } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'

/** The address to which the application sends. */
export const siteAddress = '198.18.9.9'
/** The two ends of the wire. */
export const [providerAddress, nearAddress] = ['198.18.0.1', '198.18.0.2']

/** Standard output of a script that must succeed in the network of a process. */
export async function inNetworkOf(pid: number | undefined, script: string): Promise<string> {
  const { status, stdout, stderr } = await run('nsenter', ['-t', String(pid), '-n', 'sh', '-ec', script])
  equal(status, 0, `${script}\n${stderr}`)
  return stdout.trim()
}

/** A process with a network of its own. */
export async function newNetwork(): Promise<ChildProcess> {
  const child = spawn('unshare', ['--net', 'sh', '-c', 'ip link set lo up; echo; exec sleep infinity'])
  await once(child.stdout, 'data')
  return child
}

const wg = (args: readonly string[], input = ''): string => execFileSync('wg', args, { input, encoding: 'utf8' }).trim()

/** See the head of this file. */
export class Provider {
  /** The sidecar's key and programs. */
  readonly folder: string
  readonly publicKey: string
  readonly #network: ChildProcess
  readonly #device = `wg${process.pid}`
  #server: ChildProcess | undefined

  private constructor(folder: string, network: ChildProcess) {
    this.folder = folder
    this.#network = network
    mkdirSync(folder, { recursive: true })
    const [own, client] = [wg(['genkey']), wg(['genkey'])]
    this.publicKey = wg(['pubkey'], own)
    writeFileSync(join(folder, 'key'), client)
    const peer = `[Peer]\nPublicKey = ${wg(['pubkey'], client)}\nAllowedIPs = 198.19.0.2/32\n`
    writeFileSync(join(folder, 'provider.conf'), `[Interface]\nPrivateKey = ${own}\nListenPort = 51999\n${peer}`)
  }

  /** The wire ends as `device` in the network of the process `near`. */
  static async start(folder: string, near: number | undefined, device: string): Promise<Provider> {
    const provider = new Provider(folder, await newNetwork())
    const { pid } = provider.#network
    const tunnel = provider.#device
    provider.#server = spawn('nsenter', ['-t', String(pid), '-n', 'wireguard-go', '-f', tunnel], { stdio: 'ignore' })
    const configure = ['-t', String(pid), '-n', 'wg', 'setconf', tunnel, join(folder, 'provider.conf')]
    await eventually('the provider', async () => (await run('nsenter', configure)).status === 0, 60_000)
    await inNetworkOf(
      pid,
      `ip address add ${siteAddress} dev lo; ip address add 198.19.0.1/24 dev ${tunnel}; ip link set ${tunnel} up
      nft 'add table ip seen; add counter ip seen wire; add counter ip seen tunnel
        add chain ip seen in { type filter hook prerouting priority -300; }
        add rule ip seen in iifname "wire" ip daddr ${siteAddress} counter name wire
        add rule ip seen in iifname "${tunnel}" ip daddr ${siteAddress} counter name tunnel'`,
    )
    await provider.connect(near, device)
    return provider
  }

  /** Lays the wire, also to a machine that has booted again. */
  async connect(near: number | undefined, device: string): Promise<void> {
    await inNetworkOf(
      this.#network.pid,
      `if ip link show wire; then ip link delete wire; fi; ip link add wire type veth peer name ${device} netns ${near}
      ip address add ${providerAddress}/24 dev wire; ip link set wire up; ip route add default via ${nearAddress}`,
    )
    await inNetworkOf(near, `ip address add ${nearAddress}/24 dev ${device}; ip link set ${device} up`)
  }

  /** How many packets have come for the site that way. */
  async packets(way: 'wire' | 'tunnel'): Promise<number> {
    return Number(/packets (\d+)/.exec(await inNetworkOf(this.#network.pid, `nft list counter ip seen ${way}`))?.[1])
  }

  /** Resolves once more packets come through the tunnel. */
  async seesTraffic(): Promise<void> {
    const before = await this.packets('tunnel')
    await eventually('traffic in the tunnel', async () => (await this.packets('tunnel')) > before + 20, 180_000)
  }

  /** A script for busybox, with the folder at /vpn. It takes its time, and ends when wireguard-go does. */
  sidecarScript(): string {
    const programs = ['/usr/bin/wireguard-go', '/usr/bin/wg']
    const libraries = execFileSync('ldd', programs, { encoding: 'utf8' }).match(/\/\S+\.so\S*/g) ?? []
    // A program that runs cannot be written.
    for (const path of [...programs, ...libraries].filter((each) => !existsSync(join(this.folder, basename(each)))))
      copyFileSync(path, join(this.folder, basename(path)))
    const start = `/vpn/${basename(libraries.find((path) => path.includes('/ld-')) ?? '')} --library-path /vpn /vpn/`
    return `set -e; echo connecting; sleep 3; mkdir -p /var/run
${start}wireguard-go -f wg0 >/dev/null & echo $! >/dev/shm/vpn.pid
until ${start}wg set wg0 private-key /vpn/key peer ${this.publicKey} \\
  endpoint ${providerAddress}:51999 allowed-ips 0.0.0.0/0; do sleep 1; done 2>/dev/null
ip address add 198.19.0.2/24 dev wg0; ip link set wg0 up
ip route add ${providerAddress} via $(ip route | awk '/default/ { print $3 }')
ip route add 0.0.0.0/1 dev wg0; ip route add 128.0.0.0/1 dev wg0
wait`
  }

  stop(): void {
    for (const child of [this.#server, this.#network]) child?.kill()
  }
}
