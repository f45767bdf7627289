// Gives a ReadWriteOncePod volume to one Pod at a time, also if Pods bypass the scheduler with `nodeName`.
// The Pod that has it keeps an empty folder among its volumes as a lock, which survives a restart of the daemon and is
// removed with those volumes.
import { mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { expecting, ifMissing } from '../../platform/failures.ts'
import { volumeFailed } from '../errors.ts'
import { InOrder } from '../in-order.ts'
import { identityOf } from '../view.ts'
import type { PodVolume } from './types.ts'

/** The ReadWriteOncePod volumes of this machine. */
export class ExclusiveVolumes {
  readonly #podsDirectory: string
  readonly #order = new InOrder()

  constructor(podsDirectory: string) {
    this.#podsDirectory = podsDirectory
  }

  /** Locks the volume for the Pod if it is ReadWriteOncePod. Rejects with volumeFailed if another Pod has it. */
  async lock({ pod, volume, persistent }: PodVolume): Promise<void> {
    if (persistent?.spec?.accessModes?.includes('ReadWriteOncePod') !== true) return
    const name = persistent.metadata.name ?? ''
    const { uid } = identityOf(pod)
    await this.#order.run(name, async () => {
      // Pods that an earlier version started keep their volumes.
      if (pod.status?.phase !== 'Running' && (await this.#isLockedByOther(uid, name)))
        throw volumeFailed.make({
          volume: volume.name,
          reason: 'volume uses the ReadWriteOncePod access mode and is already in use by another pod',
        })
      await mkdir(this.#lockOf(uid, name), { recursive: true, mode: 0o750 })
    })
  }

  async #isLockedByOther(podUid: string, name: string): Promise<boolean> {
    const pods = await readdir(this.#podsDirectory).catch(ifMissing([]))
    const locks = pods.filter((uid) => uid !== podUid).map((uid) => this.#lockOf(uid, name))
    const found = await Promise.all(locks.map((lock) => stat(lock).catch(expecting(['ENOENT', 'ENOTDIR'], undefined))))
    return found.some((lock) => lock !== undefined)
  }

  #lockOf(podUid: string, name: string): string {
    return join(this.#podsDirectory, podUid, 'volumes', 'shoal.dev~exclusive', name)
  }
}
