// A cluster with the project of `bench uptime` deployed on it, and the measurement of one fault under visitors.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { machineName, yardLayout } from '../../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../../node/cli/machines/tunnel.ts'
import type { Client } from '../../../../node/client/client.ts'
import { nodes, persistentVolumes, pods } from '../../../../node/client/resource-types.ts'
import type { Node, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { newestCopy } from '../../../../node/copies/model/copies.ts'
import { isUnfenced } from '../../../../node/objects/volumes/fencing.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { freshHome, run, TestCluster } from '../../../support/clusters/cluster.ts'
import { Disks } from '../../../support/clusters/disks.ts'
import { postgresAndNodeImage } from '../../../support/images/postgres-image.ts'
import { isServing, secondsUntil } from '../../cluster.ts'
import { lan, type Layout, machineCount } from './layouts.ts'
import { type Outcome, outcomeOf, type Span } from './outcome.ts'
import { host, type ProjectOptions, writeProject } from './project.ts'
import { copyOfSources } from './sources.ts'
import { Visitors } from './visitors.ts'

const root = join(import.meta.dirname, '../../../..')
const namespace = 'shop'
const patienceSeconds = 300
const diskMiB = 16_384

/** Waits until the probe is true. Probes that throw, as while a peer is away, are repeated. */
export async function until(what: string, probe: () => Promise<boolean>): Promise<void> {
  const seconds = await secondsUntil(performance.now(), patienceSeconds, probe, 500)
  if (Number.isNaN(seconds)) throw new Error(`waited ${patienceSeconds} s for ${what}`)
}

const isOf = (service: string) => (pod: Pod) => pod.metadata.name?.startsWith(`${service}-`) === true

function isHealthy({ spec, status }: Node): boolean {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  return ready?.status === 'True' && (spec?.taints ?? []).length === 0
}

/** What {@link Site.measure} has found. */
export interface Measurement extends Outcome {
  readonly lostRows: number
  /** When the fault began. */
  readonly startMs: number
}

/** The deployed project and its cluster. */
export class Site {
  readonly layout: Layout
  readonly cluster: TestCluster
  /** The sources that the daemons run. */
  readonly folder: string
  /** The machine that is to serve the site: the public one, or on a LAN the one with the volume. */
  server = 'peer-1'
  readonly #disks: Disks | undefined
  readonly #client: Client
  #options: ProjectOptions = { replicas: 1, comesBack: false }
  #certificate = ''
  #visitors: Visitors | undefined
  #downtimes: Span[] = []

  private constructor(layout: Layout, cluster: TestCluster, folder: string, disks?: Disks) {
    this.#disks = disks
    this.layout = layout
    this.cluster = cluster
    this.folder = folder
    this.#client = cluster.local.client()
  }

  /** Makes the cluster from this checkout or from an earlier commit, and deploys the project, on `machine` if given. */
  static async open(layout: Layout, commit?: string, machine?: string): Promise<Site> {
    const folder = await copyOfSources(commit)
    const site = new Site(layout, await TestCluster.upFrom(folder, freshHome(), ...layout.up), folder)
    return Site.#setUp(site, commit, machine)
  }

  /** The same from this checkout, with disks that lose unsynced data in {@link Site.switchOff}. */
  static async openOnDisks(layout: Layout): Promise<Site> {
    const folder = await copyOfSources()
    const home = freshHome()
    const disks = new Disks(home)
    let cluster
    try {
      for (let number = 1; number <= machineCount(layout); number++) await disks.add(machineName(number), diskMiB)
      cluster = await TestCluster.upFrom(folder, home, ...layout.up)
    } catch (error) {
      await disks.purge()
      throw error
    }
    return Site.#setUp(new Site(layout, cluster, folder, disks))
  }

  static async #setUp(site: Site, commit?: string, machine?: string): Promise<Site> {
    site.server = machine ?? site.server
    try {
      await site.shoal('image', 'load', await postgresAndNodeImage())
      // Earlier versions scatter a project over the machines.
      const cordoned = commit === undefined && machine === undefined ? [] : site.boxes
      for (const box of cordoned) await site.cluster.kubectl.ok(['cordon', box])
      await site.deploy({})
      for (const box of cordoned) await site.cluster.kubectl.ok(['uncordon', box])
      await site.cluster.favourPods()
      await site.#addCertificate()
      if (site.layout === lan) await site.followVolume()
      await site.settle()
      return site
    } catch (error) {
      await site.close()
      throw error
    }
  }

  /** All machines but the server. */
  get boxes(): readonly string[] {
    return this.cluster.others(this.server)
  }

  /** Cuts the power of machines. Without disks of their own, that only ends their processes. */
  async switchOff(...names: readonly string[]): Promise<void> {
    if (this.#disks === undefined) await Promise.all(names.map((name) => this.cluster.local.killMachine(name)))
    else await this.#disks.cutPower(this.cluster, ...names)
  }

  /** Runs a command that must succeed, and returns what it has printed. */
  async shoal(...args: readonly string[]): Promise<string> {
    const environment = { ...process.env, SHOAL_HOME: this.cluster.home, KUBECONFIG: this.cluster.kubeconfig }
    const launcher = join(this.folder, 'shoal')
    const { status, stdout, stderr } = await run(launcher, args, environment, undefined, patienceSeconds * 1000)
    if (status !== 0) throw new Error(`shoal ${args.join(' ')} ended with ${status}\n${stdout}${stderr}`)
    return stdout
  }

  /** Deploys the project with these changes, and waits for the first copy if it is to have one. */
  async deploy(changes: Partial<ProjectOptions>): Promise<void> {
    this.#options = { ...this.#options, ...changes }
    const project = join(this.folder, namespace)
    await writeProject(project, this.#options)
    await this.shoal('deploy', project)
    if (!this.#options.comesBack && this.#options.hasCopy !== true) return
    await until('a copy of the volume', async () => {
      const { items } = await this.#client.resource(persistentVolumes).list()
      const copied = items.find((volume) => newestCopy(volume) !== undefined)
      // On a LAN it is to fail over, for which its Pod must be fenced.
      return copied !== undefined && !(this.layout === lan && isUnfenced(copied))
    })
  }

  /** The project's Pods that have not ended. */
  async pods(): Promise<readonly Pod[]> {
    const { items } = await this.#client.resource(pods).list({ namespace })
    return items.filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
  }

  /** The ids of all rows, asked of the database itself. */
  async rows(): Promise<readonly number[]> {
    const database = (await this.pods()).filter(isServing).find(isOf('db'))
    const name = required(database?.metadata.name, 'a running database')
    const query = ['psql', '-h', '127.0.0.1', '-Atc', "select coalesce(json_agg(id), '[]') from visits"]
    return JSON.parse(await this.cluster.kubectl.ok(['exec', '--namespace', namespace, name, '--', ...query]))
  }

  /** From now on the machine that runs the database is the server. */
  async followVolume(): Promise<void> {
    const database = (await this.pods()).filter(isServing).find(isOf('db'))
    this.server = database?.spec?.nodeName ?? this.server
  }

  /** The boxes that run a replica of the web service. */
  async boxesWithReplica(): Promise<readonly string[]> {
    const replicas = (await this.pods()).filter(isOf('web'))
    return this.boxes.filter((box) => replicas.some(({ spec }) => spec?.nodeName === box))
  }

  /** Waits until the database and a replica of the web service run on the server. */
  async together(): Promise<void> {
    await until(`the project to run on ${this.server}`, async () => {
      const here = (await this.pods()).filter((pod) => isServing(pod) && pod.spec?.nodeName === this.server)
      return here.some(isOf('db')) && here.some(isOf('web'))
    })
  }

  /** Waits until nothing is left of a fault. */
  async settle(): Promise<void> {
    const { names, local } = this.cluster
    await until('all machines to be Ready', async () => {
      const views = await Promise.all(names.map((name) => local.status(name)))
      const areAlive = views.every(
        ({ leader, peers }) => leader !== '' && peers.every(({ state }) => state === 'alive'),
      )
      return areAlive && (await this.#client.resource(nodes).list()).items.every(isHealthy)
    })
    await this.together()
    await until('all Pods to be Ready', async () => {
      const all = await this.pods()
      return all.length === this.#options.replicas + 1 && all.every(isServing)
    })
  }

  /** Runs `work`, during which a machine that serves the site is away, and waits until the site serves again. */
  async downtime(work: () => Promise<void>): Promise<void> {
    const fromMs = performance.now()
    await work()
    this.#downtimes.push({ fromMs, toMs: performance.now() })
    await this.#serves()
  }

  /** Has visitors come through `entrance` from before the fault until nothing is left of it. */
  async measure(fault: () => Promise<void>, entrance = this.server): Promise<Measurement> {
    const { tunnel } = yardLayout(this.cluster.home)
    const address = this.cluster.address(entrance)
    const visitors = new Visitors(() => openTunnel(tunnel, address, 443), this.#certificate)
    this.#visitors = visitors
    this.#downtimes = []
    let startMs
    try {
      await this.#serves()
      startMs = performance.now()
      await fault()
      await this.settle()
      // Controllers react to a machine's return a moment after it is Ready.
      await sleep(3_000)
    } finally {
      await visitors.stop()
    }
    return { ...outcomeOf(visitors.visits, this.#downtimes), lostRows: await visitors.lostRows(), startMs }
  }

  /** Removes the cluster and all files. The daemons' logs stay in `.cache/test-logs`. */
  async close(): Promise<void> {
    const logs = join(root, '.cache/test-logs')
    await mkdir(logs, { recursive: true })
    for (const name of this.cluster.names) {
      await writeFile(join(logs, `uptime-${this.layout.name}-${name}.log`), this.cluster.log(name))
    }
    await this.#disks?.purge()
    await this.cluster.purge().finally(() => rm(this.folder, { recursive: true, force: true }))
  }

  async #serves(): Promise<void> {
    const sinceMs = performance.now()
    const visitors = this.#visitors
    if (visitors === undefined) return
    await until('the site to serve', async () => visitors.isServedSince(sinceMs)).catch((error) => {
      throw new Error(`${error.message}: ${visitors.visits.findLast(({ failure }) => failure !== undefined)?.failure}`)
    })
  }

  async #addCertificate(): Promise<void> {
    const kubectl = (...args: string[]) => this.cluster.kubectl.ok(['--namespace', namespace, ...args])
    const key = join(this.folder, 'site.key')
    const certificate = join(this.folder, 'site.crt')
    const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key]
    const subject = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`]
    await this.cluster.must('openssl', 'req', '-x509', ...newKey, ...subject, '-out', certificate)
    await kubectl('create', 'secret', 'tls', 'site', '--key', key, '--cert', certificate)
    const patch = { spec: { tls: [{ hosts: [host], secretName: 'site' }] } }
    await kubectl('patch', 'ingress', 'web', '--type=merge', '--patch', JSON.stringify(patch))
    this.#certificate = await readFile(certificate, 'utf8')
    // Ingress gathers changes before it applies them.
    await sleep(2_000)
  }
}
