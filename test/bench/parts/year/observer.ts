// Watches the site of `bench year` all the time. One visitor writes rows and checks that none is lost, and a scan of the
// host's processes checks that no folder has two database servers. Neither relies on what the cluster reports.
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalCluster } from '../../../../node/cli/local-cluster.ts'
import { expecting } from '../../../../node/platform/failures.ts'
import { host } from '../uptime/project.ts'
import { type Model, type Page, Violation } from './model.ts'

const visitEveryMs = 1_000
const scanEveryMs = 400
const visitTimeoutMs = 4_000

/** The folder and the container of a process, if it is a PostgreSQL server of this cluster. */
function serverOf(pid: string, clusterId: string): readonly { folder: string; container: string }[] {
  try {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8') !== 'postgres\n') return []
    if (!readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`/shoal-${clusterId}/`)) return []
    const { dev, ino } = statSync(`/proc/${pid}/cwd`)
    return [{ folder: `${dev}:${ino}`, container: readlinkSync(`/proc/${pid}/ns/pid`) }]
  } catch (error) {
    // It has ended, or its disk has lost power.
    return expecting(['ENOENT', 'ESRCH', 'EACCES', 'EIO'], [])(error)
  }
}

/** A time in which no visit succeeded, by the wall clock. */
export interface Outage {
  readonly fromMs: number
  toMs: number
}

/** Observes from construction until {@link Observer.stop}. */
export class Observer {
  acknowledgedRows = 0
  /** The last answer or failure, for reports. */
  lastSeen = 'nothing'
  readonly outages: Outage[] = []
  /** The times in which visits were held back. */
  readonly pauses: Outage[] = []
  #outage: Outage | undefined
  readonly #local: () => LocalCluster
  readonly #model: Model
  readonly #loops: readonly Promise<void>[]
  #violation: Violation | undefined
  #visits: Promise<unknown> = Promise.resolve()
  #lastRow = 0
  #isStopped = false

  constructor(local: () => LocalCluster, model: Model) {
    this.#local = local
    this.#model = model
    this.#loops = [this.#repeat(visitEveryMs, () => this.visit()), this.#repeat(scanEveryMs, () => this.#scan())]
  }

  /** Throws the first violation that has been seen. */
  check(): void {
    if (this.#violation !== undefined) throw this.#violation
  }

  /** Writes a row through this node, or through each in turn. Undefined if the site does not answer. */
  visit(node?: string): Promise<Page | undefined> {
    // One at a time, so that each page must have all rows that were acknowledged before.
    const page = this.#visits.then(async () => this.#track(await this.#request(node)))
    this.#visits = page
    return page
  }

  /** Holds visits back during a step that may lose their rows. The scan goes on. */
  withoutVisits(work: () => Promise<void>): Promise<void> {
    const fromMs = Date.now()
    const done = this.#visits.then(work).finally(() => this.pauses.push({ fromMs, toMs: Date.now() }))
    this.#visits = Promise.allSettled([done])
    return done
  }

  /** Resolves when the last visit has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
  }

  #track(page: Page | undefined): Page | undefined {
    if (page !== undefined) {
      this.#outage = undefined
    } else if (this.#outage === undefined) {
      this.#outage = { fromMs: Date.now(), toMs: Date.now() }
      this.outages.push(this.#outage)
    } else {
      this.#outage.toMs = Date.now()
    }
    return page
  }

  async #repeat(everyMs: number, look: () => unknown): Promise<void> {
    while (!this.#isStopped) {
      await look()
      await sleep(everyMs)
    }
  }

  async #request(node?: string): Promise<Page | undefined> {
    const row = ++this.#lastRow
    const { nodes } = this.#model
    const local = this.#local()
    const { name, address } = local.machine(node ?? nodes[row % nodes.length] ?? '')
    const { ok, status, body } = await local.fetch(address, 80, `/cgi-bin/visit?${row}`, visitTimeoutMs, host)
    this.lastSeen = `through ${name}: ${status} ${body.trim().slice(0, 160)}`
    // A CGI response has no length, so one that is cut off looks complete to HTTP.
    if (!ok || !body.endsWith('}')) return undefined
    // A server that shuts down may send a notice along with the result.
    const page: Page = JSON.parse(body.slice(body.indexOf('{')))
    this.acknowledgedRows++
    const lost = this.#model.acknowledge(row, page)
    if (lost.length > 0) this.#violation ??= new Violation(`${page.database} has lost ${lost.length} acknowledged rows`)
    return page
  }

  #scan(): void {
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
    const servers = pids.flatMap((pid) => serverOf(pid, this.#local().config.id))
    for (const inFolder of Map.groupBy(servers, ({ folder }) => folder).values()) {
      const containers = new Set(inFolder.map(({ container }) => container))
      if (containers.size > 1) this.#violation ??= new Violation('two database servers run in one folder')
    }
  }
}
