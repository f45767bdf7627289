// The layout `two-servers` of `bench uptime`: a stateless service with two replicas, whose name Shoal keeps in BIND.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { yardLayout } from '../../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../../node/cli/machines/tunnel.ts'
import { pods } from '../../../../node/client/resource-types.ts'
import { freshHome, run, TestCluster } from '../../../support/clusters/cluster.ts'
import { shutDown } from '../../../support/clusters/shutting-down.ts'
import { yardOf } from '../../../support/ingress/pebble.ts'
import { NameServer, zone } from '../../../support/public-dns/name-server.ts'
import { isServing } from '../../cluster.ts'
import { twoServers } from './layouts.ts'
import { type Outcome, outcomeOf } from './outcome.ts'
import { ResolvingVisitors } from './resolving-visitors.ts'
import { until } from './site.ts'

const root = join(import.meta.dirname, '../../../..')

/** The site's name. */
export const host = `shop.${zone}`
/** Shorter than the default, which would only add waiting. */
export const ttlSeconds = 10
/** The public machines. */
const servers = ['peer-1', 'peer-2']

const composeFile = `
name: shop
services:
  web:
    image: busybox
    command: sh -c 'mkdir -p /www && echo hello > /www/index.html && exec httpd -f -p 8080 -h /www'
    expose: [8080]
    stop_grace_period: 1s
    deploy: { replicas: 2 }
`

/** What happens to a public machine. */
export type ServerFault = 'is killed' | 'reboots' | 'leaves' | 'gets a new address'

/** What {@link DnsSite.measure} has found. */
export interface DnsMeasurement extends Outcome {
  /** When the fault began. */
  readonly startMs: number
  /** From the start of the fault until the name server no longer had the address. */
  readonly removalSeconds: number
  /** Whether the machine ran the controllers, and so was the one that wrote the records. */
  readonly wasWriter: boolean
}

/** The deployed service, its cluster and its name server. */
export class DnsSite {
  readonly cluster: TestCluster
  readonly nameServer: NameServer

  private constructor(cluster: TestCluster, nameServer: NameServer) {
    this.cluster = cluster
    this.nameServer = nameServer
  }

  /** Makes the cluster and connects it to the name server. `cleanUp` removes both. */
  static async open(cleanUp: AsyncDisposableStack): Promise<DnsSite> {
    const cluster = cleanUp.adopt(await TestCluster.upFrom(root, freshHome(), ...twoServers.up), (one) => one.purge())
    const nameServer = cleanUp.adopt(await NameServer.bind(yardOf(cluster)), (one) => one.stop())
    const site = new DnsSite(cluster, nameServer)
    await site.shoal('dns', 'setup', ...nameServer.flags, '--ttl', String(ttlSeconds))
    return site
  }

  /** Runs a command that must succeed, and returns all that it has printed. */
  async shoal(...args: readonly string[]): Promise<string> {
    const { home, kubeconfig } = this.cluster
    const environment = { ...process.env, SHOAL_HOME: home, KUBECONFIG: kubeconfig }
    const { status, stdout, stderr } = await run(join(root, 'shoal'), args, environment, undefined, 300_000)
    if (status !== 0) throw new Error(`shoal ${args.join(' ')} ended with ${status}\n${stdout}${stderr}`)
    return stderr + stdout
  }

  /** Deploys the service, and returns what the command has printed. */
  async deploy(name = host): Promise<string> {
    const project = join(this.cluster.home, 'shop')
    await mkdir(project, { recursive: true })
    await writeFile(join(project, 'compose.yaml'), composeFile)
    const printed = await this.shoal('deploy', project, '--host', name)
    await this.cluster.favourPods()
    return printed
  }

  /** Has visitors come from before the fault until all have forgotten the machine's address, and then repairs it. */
  async measure(name: string, fault: ServerFault): Promise<DnsMeasurement> {
    const { home, local } = this.cluster
    await this.#settle()
    const address = this.cluster.address(name)
    const wasWriter = await this.#runsControllers(name)
    const visitors = new ResolvingVisitors(host, this.nameServer, (to) => openTunnel(yardLayout(home).tunnel, to, 80))
    await using cleanUp = new AsyncDisposableStack()
    cleanUp.defer(async () => void (await visitors.stop()))
    await sleep(2_000)
    const fromMs = performance.now()
    const removal = until(
      'the address to leave DNS',
      async () => !(await this.nameServer.values(host)).includes(address),
    )
    const [removedMs, causedMs] = await Promise.all([removal.then(() => performance.now()), this.#cause(name, fault)])
    await until('the visitors to forget it', async () => !visitors.addresses.includes(address))
    await sleep(5_000)
    const isPlanned = fault === 'reboots' || fault === 'leaves'
    const outcome = outcomeOf(await visitors.stop(), isPlanned ? [] : [{ fromMs, toMs: causedMs }])
    if (fault === 'is killed' || fault === 'reboots') await local.startMachine(name)
    // Causing a fault takes a while, and that time counts too.
    const recoverySeconds = outcome.recoverySeconds.map((seconds) => seconds + (causedMs - fromMs) / 1_000)
    return { ...outcome, recoverySeconds, startMs: fromMs, removalSeconds: (removedMs - fromMs) / 1_000, wasWriter }
  }

  /** Returns when the fault took effect. */
  async #cause(name: string, fault: ServerFault): Promise<number> {
    if (fault === 'reboots') await shutDown(this.cluster, name)
    if (fault === 'gets a new address') await this.cluster.local.cause(name, { kind: 'move' })
    else if (fault === 'leaves') await this.shoal('leave', '--data-dir', this.cluster.dataDirectory(name))
    else await this.cluster.local.killMachine(name)
    return performance.now()
  }

  async #runsControllers(name: string): Promise<boolean> {
    const { works } = await this.cluster.local.status(name)
    return works.some(({ work, peer }) => work === 'controllers' && peer === name)
  }

  async #settle(): Promise<void> {
    const { local } = this.cluster
    await until('both servers to be in DNS', async () => {
      const addresses = servers.map((name) => this.cluster.address(name)).toSorted()
      return (await this.nameServer.values(host)).join() === addresses.join()
    })
    await until('three voters', async () =>
      (await local.status('peer-3')).peers.every(({ role }) => role === 'voter' || role === 'leader'),
    )
    const api = local.client().resource(pods)
    await until('a replica on each server', async () => {
      const { items } = await api.list({ namespace: 'shop' })
      if (items.length !== servers.length || !items.every(isServing)) return false
      const placed = servers.map((name) => items.find(({ spec }) => spec?.nodeName === name))
      const displaced = items.find((pod) => !placed.includes(pod))
      // It would move back by itself, but later after each fault.
      if (displaced !== undefined) await api.delete(displaced.metadata.name ?? '', 'shop')
      return displaced === undefined
    })
  }
}
