// What all actions of `bench year` share: running a command under the step's fault, and waiting for what must hold.
import { setTimeout as sleep } from 'node:timers/promises'
import { nodes, pods } from '../../../../node/client/resource-types.ts'
import type { Node, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { isServing } from '../../cluster.ts'
import type { Machines } from './machines.ts'
import { Model, type Release, shows, Violation } from './model.ts'
import { Observer } from './observer.ts'
import { namespace } from './project.ts'
import type { Step } from './steps.ts'

const patienceMs = 180_000
const pollMs = 500
/** Less than the tenth of the disk at which a node reports disk pressure. */
const lowSpaceMiB = 900

const serviceOf = ({ metadata }: Pod) => metadata.labels?.['app.kubernetes.io/name']
const isReady = ({ status }: Node) => status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'
const hasTaint = ({ spec }: Node) => (spec?.taints ?? []).length > 0

/** The item that the step chooses. */
export const chosen = <T>(items: readonly T[], { choice }: Step): T =>
  required(items[choice % items.length], 'something to choose from')

/** The owner, with a cluster and expectations. */
export class Owner {
  readonly machines: Machines
  readonly model = new Model()
  readonly observer: Observer
  /** Where the database ran when the site last settled. */
  databaseNode = 'peer-1'

  constructor(machines: Machines) {
    this.machines = machines
    this.observer = new Observer(() => machines.local, this.model)
  }

  /** Waits until the probe is true. One that throws, as while a node boots, is repeated. */
  async until(what: string, probe: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + patienceMs
    for (;;) {
      const outcome = await probe().catch(String)
      this.observer.check()
      if (outcome === true) return
      const seen = outcome === false ? `last visit ${this.observer.lastSeen}` : outcome
      if (performance.now() > deadlineMs) throw new Violation(`waited in vain for ${what}; ${seen}`)
      await sleep(pollMs)
    }
  }

  /** The project's Pods that have not ended. */
  async pods(): Promise<readonly Pod[]> {
    const { items } = await this.machines.client.resource(pods).list({ namespace })
    return items.filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
  }

  /** The Nodes of the cluster. */
  async nodes(): Promise<readonly Node[]> {
    return (await this.machines.client.resource(nodes).list()).items
  }

  /** Waits until every node serves one of these releases, which the owner then expects. */
  async expectRelease(...candidates: readonly Release[]): Promise<void> {
    for (const node of this.model.nodes) {
      await this.until(`${node} to serve ${JSON.stringify(candidates.slice(-2))}`, async () => {
        const page = await this.observer.visit(node)
        const served = candidates.find((release) => page !== undefined && shows(page, release))
        this.model.release = served ?? this.model.release
        return served !== undefined
      })
    }
  }

  /** Waits until exactly the expected nodes and services run, and the site answers. */
  async settle(): Promise<void> {
    const { nodes: expected, release } = this.model
    await this.until(`the nodes ${expected.join()} to be Ready, without taints`, async () => {
      const all = await this.nodes()
      return all.length === expected.length && all.every((node) => isReady(node) && !hasTaint(node))
    })
    await this.expectRelease(release)
    await this.until(`only the services web and ${release.service} to run`, async () => {
      const running = (await this.pods()).filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      const database = running.find((pod) => serviceOf(pod) === release.service)
      this.databaseNode = database?.spec?.nodeName ?? this.databaseNode
      return database !== undefined && running.length === 2 && running.every(isServing)
    })
  }

  /** Waits until the site answers, or `shoal why` reports a problem of the project. */
  async expectAnswerOrDiagnosis(): Promise<void> {
    await this.until('the site to answer, or `shoal why` to say that it does not', async () => {
      if ((await this.observer.visit()) !== undefined) return true
      await sleep(2_000)
      return (await this.machines.shoal('why')).includes(` in ${namespace}`)
    })
  }

  /** Cuts the power of these nodes, and waits until their daemons serve again. */
  async cutPower(names: readonly string[], whileOff?: () => Promise<unknown>): Promise<void> {
    await this.machines.cutPower(names, whileOff)
    await this.until('the daemons to serve after a power cut', async () => {
      const states = await Promise.all(names.map((name) => this.machines.local.daemonState(name)))
      if (states.some(({ state }) => state === 'joining')) return false
      const all = await this.nodes()
      return all.filter(({ metadata }) => names.includes(metadata.name ?? '')).every(isReady)
    })
  }

  /** Runs a command under the step's fault, and returns whether it succeeded. Without a fault it must. */
  async attempt(step: Step, args: readonly string[]): Promise<boolean> {
    if (step.fault === 'low-disk') return this.#withLowDisk(args)
    if (step.fault === undefined) return this.machines.shoal(...args).then(() => true)
    const { child, ended } = this.machines.start(args)
    await Promise.race([ended, sleep(step.delayMs)])
    if (step.fault === 'power') await this.cutPower(chosen([[this.databaseNode], this.model.nodes], step))
    else child.kill(step.fault === 'kill' ? 'SIGKILL' : 'SIGINT')
    return (await ended).succeeded
  }

  /** Runs a command under the step's fault, and again if it failed and `isDone` does not say otherwise. */
  async insist(step: Step, args: readonly string[], isDone?: () => Promise<boolean>): Promise<void> {
    if ((await this.attempt(step, args)) || (await isDone?.()) === true) return
    const { succeeded, text } = await this.machines.start(args).ended
    // The cluster may have finished the first attempt meanwhile.
    if (!succeeded && (await isDone?.()) !== true) throw new Violation(`a repeated command failed: ${text}`)
  }

  /** The command may be refused, but the site must answer afterwards. */
  async #withLowDisk(args: readonly string[]): Promise<boolean> {
    let succeeded = false
    await this.machines.withFreeSpace(this.databaseNode, lowSpaceMiB, async () => {
      await this.until('disk pressure', async () => (await this.nodes()).some(hasTaint))
      succeeded = (await this.machines.start(args).ended).succeeded
      await this.until('the site to answer with a low disk', async () => (await this.observer.visit()) !== undefined)
    })
    await this.until('disk pressure to end', async () => !(await this.nodes()).some(hasTaint))
    return succeeded
  }
}
