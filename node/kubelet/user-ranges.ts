// Gives each Pod with a user namespace 65,536 ids of users and groups that no other Pod here has. The first of them is
// kept in the Pod's folder and nowhere else: it outlives daemon and machine, and is free again when that folder goes.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Slots } from '../base/slots.ts'
import { nodeUnable } from './errors.ts'
import { keep, readKept } from './kept-file.ts'
import type { IdMapping } from './runtime/types.ts'

const idsPerPod = 65_536
/**
 * Above what useradd and systemd-nspawn give away, and below 2^31, which some programs take for negative. Source:
 * systemd, "Users, Groups, UIDs and GIDs".
 */
const firstId = 0x7000_0000
const endId = 0x7ffe_0000

/** Where the lowest free range begins; undefined if all are taken. Pure. */
export function freeRange(taken: ReadonlySet<number | undefined>): number | undefined {
  for (let first = firstId; first < endId; first += idsPerPod) if (!taken.has(first)) return first
  return undefined
}

/** The ranges of all Pods on this machine. */
export class UserRanges {
  readonly #podsDirectory: string
  readonly #giving = new Slots(1)

  constructor(podsDirectory: string) {
    this.#podsDirectory = podsDirectory
  }

  /** The Pod's range, which it gets now if it has none. Rejects with nodeUnable when none is free. */
  async of(podUid: string): Promise<IdMapping> {
    const hostId = (await this.#read(podUid)) ?? (await this.#giving.run(() => this.#give(podUid)))
    return { hostId, containerId: 0, length: idsPerPod }
  }

  /** Nothing of the Pod will run again. */
  free(podUid: string): Promise<void> {
    return rm(this.#pathOf(podUid), { force: true })
  }

  async #give(podUid: string): Promise<number> {
    const podUids = await readdir(this.#podsDirectory)
    const first = freeRange(new Set(await Promise.all(podUids.map((each) => this.#read(each)))))
    if (first === undefined)
      throw nodeUnable.make({
        reason: 'This node has no free IDs for user namespaces. Delete Pods that have hostUsers: false.',
      })
    await keep(this.#pathOf(podUid), first)
    return first
  }

  #read(podUid: string): Promise<number | undefined> {
    return readKept<number>(this.#pathOf(podUid))
  }

  #pathOf(podUid: string): string {
    return join(this.#podsDirectory, podUid, 'first-user-id')
  }
}
