// A rented server and a box at home, both with a firewall and both families of addresses, and the clients around them.
// All of them are namespaces of `shoal up --homes`.
import { equal } from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodTerminal } from '../../../node/objects/pods/lifecycle.ts'
import type { Family } from '../../../node/objects/services/ip-families.ts'
import { highestLevel } from '../../../node/peer/limits.ts'
import { hasEnded } from '../../../node/platform/process-table.ts'
import { copyOfSources, updateSources } from '../../bench/parts/uptime/sources.ts'
import { type CommandResult, freshHome, run, TestCluster } from '../clusters/cluster.ts'
import { Homes, type Where } from '../clusters/homes.ts'
import { eventually } from '../eventually.ts'

/** The columns of the table in docs/security.md, in their order. */
export const actors = ['stranger', 'lan', 'container', 'credential', 'revoked'] as const
/** One of them. */
export type Actor = (typeof actors)[number]

/** Some rows of the table, with what they need. */
export interface Part {
  /** Runs before an upgrade, so it may use only what the released version has. */
  prepare?(): Promise<void>
  setUp?(): Promise<void>
  /** By the text of the first column. Each attempt answers whether the actor got in. */
  readonly rows: Record<string, Partial<Record<Actor, (family: Family) => Promise<boolean>>>>
  /** Further assertions for every phase. */
  readonly checks?: Record<string, (family: Family) => Promise<void>>
}

const sources = {
  stranger: { IPv4: '203.0.113.254', IPv6: '2001:db8:bad::1' },
  office: { IPv4: '192.0.2.2', IPv6: '2001:db8:ff::2' },
  lan: { IPv4: '192.168.1.50', IPv6: 'fd77:1::50' },
}

/** A client outside the cluster. */
export type Outsider = keyof typeof sources
/** `container` belongs to the project `other`, on the server. */
export type Client = Outsider | 'container'

const patienceMs = 180_000

/** The kubelet's port is open, so that only its listener protects it. Rejecting keeps a scan short. */
const nftablesConf = `flush ruleset
table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    ct state established,related accept
    iif lo accept
    meta l4proto { icmp, ipv6-icmp } accept
    tcp dport { 80, 443, 6443, 7447, 8085, 10250 } accept
    udp dport 7447 accept
    meta l4proto tcp reject with tcp reset
    reject
  }
  chain forward { type filter hook forward priority filter; policy drop; }
}`

/** As Docker leaves it, with the rule of docs/install.md for port 8081. */
const dockerRules = (office: string): string => `*filter
:FORWARD DROP
:DOCKER-USER -
-A FORWARD -j DOCKER-USER
-A DOCKER-USER -i eth0 -p tcp -m conntrack --ctorigdstport 8081 --ctdir ORIGINAL ! -s ${office} -j DROP
COMMIT`

function stdoutOf({ status, stdout, stderr }: CommandResult): string {
  equal(status, 0, stdout + stderr)
  return stdout
}

/** See the head of this file. Nothing but the names can be used before `start`. */
export class World {
  readonly server = 'peer-1'
  readonly box = 'peer-2'
  cluster!: TestCluster
  /** For the test's files. */
  folder = ''
  /** The sources that the daemons run. Only an upgrade needs a copy, which has to be linked again. */
  #checkout = join(import.meta.dirname, '../../..')

  /** Makes the cluster from this checkout, or from a commit. */
  async start(commit?: string): Promise<void> {
    this.folder = await (commit === undefined ? mkdtemp(join(tmpdir(), 'shoal-access-')) : copyOfSources(commit))
    if (commit !== undefined) this.#checkout = this.folder
    stdoutOf(await run(join(this.#checkout, 'shoal'), ['link'], process.env, undefined, patienceMs))
    this.cluster = await TestCluster.upFrom(this.#checkout, freshHome(), '--peers', '2', '--homes', 'public,restricted')
    const { stranger, office, lan } = sources
    await this.#addAddresses('internet', 'yard0', '2001:db8:1::1/64', stranger.IPv6, office.IPv4, office.IPv6)
    await this.#addAddresses({ routerOf: this.box }, 'lan', 'fd77:1::1/64', lan.IPv4, lan.IPv6)
    for (const node of this.cluster.names) await this.#configure(node)
    const deploy = { placement: { constraints: [`node.hostname == ${this.server}`] } }
    await this.deploy('other', { services: { client: { image: 'busybox', command: ['sleep', '99999'], deploy } } })
  }

  async #addAddresses(where: Where, device: string, ...addresses: readonly string[]): Promise<void> {
    for (const address of addresses) {
      const flags = address.includes(':') ? ['nodad'] : []
      stdoutOf(await new Homes(this.cluster).run(where, 'ip', 'address', 'add', address, 'dev', device, ...flags))
    }
  }

  /** What a node's own boot scripts would do. */
  async #configure(node: string): Promise<void> {
    const address = this.address(node, 'IPv6')
    await this.#addAddresses({ machine: node }, 'eth0', `${address}/64`)
    await this.cluster.inside(node, 'ip', '-6', 'route', 'add', 'default', 'via', address.replace(/2$/, '1'))
    await this.reloadFirewall(node)
  }

  /** A node's address outside the tunnel. */
  address(node: string, family: Family): string {
    if (family === 'IPv4') return this.cluster.local.addresses(node).own
    return node === this.server ? '2001:db8:1::2' : 'fd77:1::2'
  }

  source(client: Outsider, family: Family): string {
    return sources[client][family]
  }

  /** Runs the command of the daemons' version. Never throws for a failing one. */
  shoal(args: readonly string[], kubeconfig?: string): Promise<CommandResult> {
    // With the cluster's folder, a command could use a node's socket instead of the credential.
    const home = kubeconfig === undefined ? this.cluster.home : join(this.folder, 'no-home')
    const environment = { ...process.env, SHOAL_HOME: home, KUBECONFIG: kubeconfig ?? this.cluster.kubeconfig }
    return run(join(this.#checkout, 'shoal'), args, environment, undefined, patienceMs)
  }

  /** Deploys a compose file, and returns what the command has printed. */
  async deploy(name: string, compose: object, kubeconfig?: string): Promise<string> {
    const project = join(this.folder, 'projects', name)
    await mkdir(project, { recursive: true })
    await writeFile(join(project, 'compose.yaml'), JSON.stringify(compose))
    const result = await this.shoal(['deploy', project], kubeconfig)
    return stdoutOf(result) + result.stderr
  }

  /** Runs a program in a client's network. An outsider's program must bind its `source` itself. */
  run(client: Client, ...command: readonly string[]): Promise<CommandResult> {
    if (client === 'container')
      return this.cluster.kubectl.run(['exec', '--namespace=other', 'deployment/client', '--', ...command])
    return new Homes(this.cluster).run(client === 'lan' ? { routerOf: this.box } : 'internet', ...command)
  }

  /** The body of a successful HTTP response, or undefined. */
  async get(
    client: Client,
    address: string,
    port: number,
    { host = '', path = '/' } = {},
  ): Promise<string | undefined> {
    const isIpv6 = address.includes(':')
    const url = `http://${isIpv6 ? `[${address}]` : address}:${port}${path}`
    const header = host === '' ? [] : ['--header', `Host: ${host}`]
    const program =
      client === 'container'
        ? ['timeout', '3', 'wget', '-qO-']
        : ['curl', '-sfgm3', '--noproxy', '*', '--interface', this.source(client, isIpv6 ? 'IPv6' : 'IPv4')]
    return this.attempt(client, ...program, ...header, url)
  }

  /** The output of a client's program, or undefined if it fails. Throws if it could not be run. */
  async attempt(client: Client, ...command: readonly string[]): Promise<string | undefined> {
    const script = '"$@" < /dev/null; status=$?; printf "\\n$status"; [ $status != 127 ]'
    const output = stdoutOf(await this.run(client, 'sh', '-c', script, 'sh', ...command))
    return output.endsWith('\n0') ? output.slice(0, -2) : undefined
  }

  /** Loads the node's firewall, which deletes all other rules. */
  async reloadFirewall(node: string): Promise<void> {
    const script = 'echo "$1" | nft -f -; echo "$2" | iptables-nft-restore; echo "$3" | ip6tables-nft-restore'
    const ofDocker = Object.values(sources.office).map(dockerRules)
    await this.cluster.inside(node, 'sh', '-ec', script, 'sh', nftablesConf, ...ofDocker)
  }

  /** Cuts the power of both nodes and starts them again. */
  async reboot(): Promise<void> {
    const { names, local } = this.cluster
    const before = new Set((await this.#containers()).map(({ containerID }) => containerID))
    for (const node of names) await local.killMachine(node)
    for (const node of names) {
      await local.startMachine(node)
      await this.#configure(node)
    }
    await this.#settle()
    const areBack = async (): Promise<boolean> =>
      (await this.#containers()).every(({ ready, containerID }) => ready && !before.has(containerID))
    await eventually('all containers to run again', areBack, patienceMs)
  }

  async #containers() {
    const { items } = await this.cluster.get<{ items: readonly Pod[] }>('pods', '--all-namespaces')
    return items.filter((pod) => !isPodTerminal(pod)).flatMap(({ status }) => status?.containerStatuses ?? [])
  }

  /** Restarts the daemons with this checkout, and waits for its feature level. */
  async upgrade(): Promise<void> {
    const { local } = this.cluster
    await updateSources(this.folder)
    stdoutOf(await this.shoal(['link']))
    for (const node of [this.box, this.server]) {
      const pid = await eventually('a daemon', async () => (await local.pids()).get(node)?.pid)
      process.kill(pid, 'SIGTERM')
      await eventually('its end', () => hasEnded(pid), patienceMs)
      await this.#settle()
    }
    await eventually('the feature level', async () => (await local.status()).featureLevel === highestLevel, patienceMs)
  }

  async #settle(): Promise<void> {
    const { names, local } = this.cluster
    const serves = async (node: string): Promise<boolean> =>
      (await local.daemonState(node).catch(() => undefined))?.state === 'member'
    for (const node of names) await eventually(`${node} to serve`, () => serves(node), patienceMs)
    const untilMs = performance.now() + patienceMs
    let doctor = await this.shoal(['doctor'])
    while (doctor.status !== 0 && performance.now() < untilMs) doctor = await this.shoal(['doctor'])
    stdoutOf(doctor)
  }

  /** Removes everything. The daemons' logs stay in `.cache/test-logs`. */
  async close(): Promise<void> {
    const logs = join(import.meta.dirname, '../../../.cache/test-logs')
    await mkdir(logs, { recursive: true })
    try {
      // `start` has failed, and has said why.
      if (this.cluster === undefined) return
      for (const node of this.cluster.names) await writeFile(join(logs, `access-${node}.log`), this.cluster.log(node))
      await this.cluster.purge()
    } finally {
      await rm(this.folder, { recursive: true, force: true })
    }
  }
}
