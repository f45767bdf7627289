// Who fills the disk. Pods with limits are measured every few seconds, and the others only while it is short. The sizes
// of claims are noted now and then while it has room, so that the one that grows can be told from one that is merely
// large.
import { rm, stat } from 'node:fs/promises'
import type { Clock } from '../../base/clock.ts'
import { ClusterClock } from '../../base/cluster-clock.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { ifMissing } from '../../platform/failures.ts'
import { claimNewMs, claimSizesMs, endedRemovalTries } from '../limits.ts'
import { podUidLabel } from '../spec/configs.ts'
import { identityOf } from '../view.ts'
import { chargeOf, hasDiskLimit, overLimit, totalBytes } from './disk-plan.ts'
import { measureClaims, measurePods } from './disk-use.ts'
import type { DiskUseDeps, Measure } from './disk-use.ts'
import { restAfter } from './evictor.ts'
import type { RunningPods } from './evictor.ts'
import { isEvictable } from './plan.ts'
import type { Use } from './plan.ts'
import { leastUse, resourceOf } from './signals.ts'
import type { Reading } from './signals.ts'

export interface DiskUsersDeps extends DiskUseDeps {
  readonly clock: Clock
  readonly running: RunningPods
  /** The Pods that have ended here and were not deleted. */
  readonly ended: () => readonly Pod[]
  readonly removeContainer: (id: string) => Promise<void>
}

const units = ['bytes', 'inodes'] as const

const measureOf = ({ signal, folder }: Reading): Measure => ({
  unit: resourceOf(signal) === 'inodes' ? 'inodes' : 'bytes',
  folder,
})

export class DiskUsers {
  readonly #deps: DiskUsersDeps
  /** The sizes of claims before the disk became short, by path. */
  readonly #before = { bytes: new Map<string, number>(), inodes: new Map<string, number>() }
  /** By uid: how often the remains of an ended Pod were to be removed. */
  #tries = new Map<string, number>()
  #notedMs = -Infinity
  #limitsDueMs = -Infinity

  constructor(deps: DiskUsersDeps) {
    this.#deps = deps
  }

  /**
   * Ends the Pods that have passed a limit of their own, unless it still rests from the last measure. Rejects with
   * runtimeError.
   */
  async enforceLimits(): Promise<void> {
    const { clock, running } = this.#deps
    const startedMs = clock.bootMs()
    const limited = running.list().filter((pod) => isEvictable(pod) && hasDiskLimit(pod))
    if (limited.length === 0 || startedMs < this.#limitsDueMs) return
    const uses = await measurePods(this.#deps, limited, { unit: 'bytes' })
    this.#limitsDueMs = clock.bootMs() + restAfter(clock.bootMs() - startedMs)
    for (const use of uses) {
      const passed = overLimit(use)
      if (passed !== undefined) running.evict(use.pod, { ...passed, isDisruption: false })
    }
  }

  /** What these Pods are charged with on the disk that is short. Rejects with runtimeError. */
  async charges(pods: readonly Pod[], reading: Reading): Promise<readonly Use[]> {
    const measure = measureOf(reading)
    await this.#noteNewborn()
    const [uses, claims] = await Promise.all([
      measurePods(this.#deps, pods, measure),
      measureClaims(this.#deps.claimFolders(), measure),
    ])
    return uses.map((use) => chargeOf(use, claims, this.#before[measure.unit], leastUse(reading)))
  }

  /**
   * The ended Pods whose containers and logs take so much of the disk that is short that it would help to remove them.
   * Rejects with runtimeError.
   */
  async endedInTheWay(reading: Reading): Promise<readonly Pod[]> {
    const ended = this.#deps.ended()
    this.#tries = new Map(ended.map((pod) => [identityOf(pod).uid, this.#tries.get(identityOf(pod).uid) ?? 0]))
    const untried = ended.filter((pod) => (this.#tries.get(identityOf(pod).uid) ?? 0) < endedRemovalTries)
    const uses = untried.length === 0 ? [] : await measurePods(this.#deps, untried, measureOf(reading))
    return uses.filter((use) => totalBytes(use) >= leastUse(reading)).map(({ pod }) => pod)
  }

  /**
   * Removes the logs and the containers of a Pod that has ended; its status goes on telling how. Rejects with
   * runtimeError.
   */
  async removeRemains(pod: Pod): Promise<void> {
    const { uid } = identityOf(pod)
    this.#tries.set(uid, (this.#tries.get(uid) ?? 0) + 1)
    await rm(this.#deps.logFolder(pod), { recursive: true, force: true })
    const own = (await this.#deps.containers()).filter(
      ({ labels, state }) => labels[podUidLabel] === uid && state === 'exited',
    )
    for (const { id } of own) await this.#deps.removeContainer(id)
  }

  /** Notes the sizes of claims that are new here, and those of all if they are old and the disks are far from short. */
  async noteClaims(disks: readonly Reading[]): Promise<void> {
    const folders = this.#deps.claimFolders()
    const nowMs = this.#deps.clock.bootMs()
    const isDue =
      nowMs - this.#notedMs >= claimSizesMs && disks.every(({ available, threshold }) => available >= 2 * threshold)
    if (isDue) this.#notedMs = nowMs
    await this.#noteNewborn()
    for (const unit of units) {
      const sizes = this.#before[unit]
      const due = folders.filter(({ path }) => isDue || !sizes.has(path))
      const measured = await measureClaims(due, { unit })
      for (const path of sizes.keys()) if (!folders.some((each) => each.path === path)) sizes.delete(path)
      // One that could not be measured is not blamed for having grown.
      for (const { path } of due) sizes.set(path, measured.find((each) => each.path === path)?.used ?? Infinity)
    }
  }

  /** A folder that has just been made was empty then, whatever its Pod has written before it is first measured. */
  async #noteNewborn(): Promise<void> {
    for (const { path } of this.#deps.claimFolders()) {
      if (this.#before.bytes.has(path)) continue
      const bornMs = await stat(path).then(({ birthtimeMs }) => birthtimeMs, ifMissing(0))
      const ageMs = ClusterClock.of(this.#deps.clock).machine.wallMs() - bornMs
      if (Math.abs(ageMs) < claimNewMs) for (const unit of units) this.#before[unit].set(path, 0)
    }
  }
}
