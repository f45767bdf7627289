// Removes what is left on this machine of Pods that have no worker, because they were deleted while the daemon was
// away: what still runs of them, their volumes, devices, logs and folders.
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from '../base/logger.ts'
import type { Devices } from './devices/devices.ts'
import { firstRulesMs } from './limits.ts'
import type { LogKeeper } from './logs/keeper.ts'
import { oneByOne } from './one-by-one.ts'
import { removeOrphan } from './orphans.ts'
import type { Runtime } from './runtime/types.ts'
import type { KubeletOptions } from './types.ts'
import type { UniqueGuard } from './unique/guard.ts'
import type { Volumes } from './volumes/volumes.ts'

/** Who holds something of Pods. */
export interface LeftoversDeps {
  readonly runtime: Runtime
  readonly logger: Logger
  readonly volumes: Pick<Volumes, 'tearDown'>
  readonly devices: Pick<Devices, 'free' | 'holders'>
  readonly guard: Pick<UniqueGuard, 'known' | 'forget'>
  readonly logs: Pick<LogKeeper, 'removePod'>
  readonly hasWorker: (podUid: string) => boolean
  readonly removeCgroups: (podUid: string) => void
  readonly rulesInForce: (timeoutMs: number) => Promise<void>
}

type Folders = Pick<KubeletOptions, 'dataDirectory' | 'volatileDirectory'>

/** The leftovers of all Pods. */
export class Leftovers {
  readonly #deps: LeftoversDeps
  readonly #folders: Folders
  /** Those that are being ended. */
  readonly #orphans = new Set<string>()

  constructor(deps: LeftoversDeps, folders: Folders) {
    this.#deps = deps
    this.#folders = folders
  }

  /** The runtime has something of these Pods: those that the API no longer has are ended. */
  listed(podUids: ReadonlySet<string>): void {
    for (const uid of podUids) if (!this.#deps.hasWorker(uid) && !this.#orphans.has(uid)) this.#removeOrphan(uid)
  }

  /** Removes what Pods hold of which nothing runs any more. */
  async removeFolders(): Promise<void> {
    const { devices, guard, hasWorker, runtime, volumes } = this.#deps
    const roots = [join(this.#folders.dataDirectory, 'pods'), this.#folders.volatileDirectory]
    const found = new Set((await Promise.all(roots.map((root) => readdir(root)))).flat())
    if ([...found, ...guard.known(), ...devices.holders()].every(hasWorker)) return
    // What still runs of a Pod that is gone may only be found in a moment: until it has ended it needs all that it has.
    const inRuntime = new Set((await runtime.listSandboxes()).map(({ podUid }) => podUid))
    const isLeft = (uid: string): boolean => !hasWorker(uid) && !this.#orphans.has(uid) && !inRuntime.has(uid)
    for (const uid of guard.known()) if (isLeft(uid)) guard.forget(uid)
    for (const uid of devices.holders()) if (isLeft(uid)) devices.free(uid)
    await oneByOne(found, async (uid) => {
      if (isLeft(uid)) await volumes.tearDown(uid)
    })
  }

  #removeOrphan(uid: string): void {
    const { devices, guard, logger, runtime, volumes } = this.#deps
    this.#orphans.add(uid)
    logger.info('a Pod that is gone from the API still runs here and is ended', { uid })
    // The rules of the daemon's last life may still lead to it; to replace what must be unique, nobody may wait for
    // them.
    const isOut = guard.known().includes(uid) ? Promise.resolve() : this.#deps.rulesInForce(firstRulesMs)
    isOut
      .then(() => removeOrphan(runtime, uid))
      .then(() => volumes.tearDown(uid))
      .then(() => devices.free(uid))
      .then(() => this.#deps.logs.removePod(uid))
      .then(() => this.#deps.removeCgroups(uid))
      .then(() => guard.forget(uid))
      .catch((error: unknown) => logger.warn('what is left of a Pod could not be removed yet', { uid, error }))
      .finally(() => this.#orphans.delete(uid))
  }
}
