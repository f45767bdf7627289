// Has every volume copied to the place of a backup, and waits for that. The copies are made by the volumes' own peers,
// as all copies are (node/copies); here they are asked for, and then looked for in the place itself.
import { randomUUID } from 'node:crypto'
import { type Clock, delay } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import {
  copiesOf,
  type Copy,
  type CopyRequest,
  isToBeFilled,
  placeSecretOf,
  requestAnnotation,
  requesting,
  requestsOf,
  sourcesOf,
} from '../../copies/api.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import type { StateReader } from '../../store/types.ts'
import type { BackupVolume } from '../file/types.ts'
import { hasSnapshot } from '../places/marks.ts'
import type { Place } from '../places/types.ts'
import { type Standing, standingOf, type Subject } from '../volumes/saving.ts'
import { volumesLookMs } from './limits.ts'
import { nodeNamed, subjectsIn } from './objects.ts'

export interface SavingParts {
  readonly store: StateReader
  readonly client: Client
  readonly clock: Clock
}

/** How volumes are asked for their copies. */
export interface VolumesOrder {
  /** As in a request: who asks, and the place as a holder. */
  readonly by: string
  readonly to: string
  /** So long a volume is waited for that is held up, and so long all of them. */
  readonly patienceMs: number
  readonly timeoutMs: number
  /** Is called between two looks, and throws if the backup is wanted no more. */
  readonly check?: () => void
}

/** What the place has of each volume when all are there, or waiting is of no more use. */
export async function saveVolumes(
  parts: SavingParts,
  place: Place,
  order: VolumesOrder,
): Promise<readonly BackupVolume[]> {
  const found: BackupVolume[] = []
  for (const outcome of await new Asking(parts, order).run()) found.push(await asSaved(place, outcome))
  return found
}

/** Takes an asker's request from a volume. */
export async function withdraw(client: Client, volume: PersistentVolume, by: string): Promise<void> {
  const patch = { metadata: { annotations: { [requestAnnotation(by)]: null } } }
  await client
    .resource(persistentVolumes)
    .patch(volume.metadata.name ?? '', undefined, patch)
    .catch(ifNotFound(undefined))
}

interface Outcome extends Subject {
  readonly standing: Standing
}

class Asking {
  readonly #parts: SavingParts
  readonly #order: VolumesOrder
  readonly #id = randomUUID().slice(0, 8)
  /** By volume: the id of the request that it had before it was asked. */
  readonly #earlier = new Map<string, string | undefined>()
  /** By volume, on the boot clock. */
  readonly #heldUpMs = new Map<string, number>()

  constructor(parts: SavingParts, order: VolumesOrder) {
    this.#parts = parts
    this.#order = order
  }

  /** Volumes that are made meanwhile are asked, too. */
  async run(): Promise<readonly Outcome[]> {
    const { store, clock } = this.#parts
    const deadlineMs = clock.bootMs() + this.#order.timeoutMs
    for (;;) {
      const outcomes: Outcome[] = []
      for (const subject of subjectsIn(store)) outcomes.push({ ...subject, standing: await this.#look(subject.volume) })
      const awaited = outcomes.filter((outcome) => this.#isAwaited(outcome))
      if (awaited.length === 0 || clock.bootMs() >= deadlineMs) return outcomes
      await delay(clock, volumesLookMs)
      this.#order.check?.()
    }
  }

  async #look(volume: PersistentVolume): Promise<Standing> {
    const { store, client } = this.#parts
    const { by, to } = this.#order
    const name = volume.metadata.name ?? ''
    const standing: CopyRequest | undefined = requestsOf(volume).find((request) => request.by === by)
    if (!this.#earlier.has(name) && !isToBeFilled(volume)) {
      this.#earlier.set(name, standing?.id)
      const patch = { metadata: { annotations: requesting({ by, to, id: this.#id }) } }
      await client.resource(persistentVolumes).patch(name, undefined, patch).catch(ifNotFound(undefined))
    }
    // Another backup to this place may have asked since; its copy is later still, and as good.
    const request = standing?.id === this.#earlier.get(name) ? undefined : standing
    return standingOf(volume, request, nodeNamed(store, homeOf(volume) ?? ''))
  }

  #isAwaited({ volume, standing }: Outcome): boolean {
    const name = volume.metadata.name ?? ''
    if (standing.kind !== 'held up') {
      this.#heldUpMs.delete(name)
      return standing.kind === 'under way'
    }
    const nowMs = this.#parts.clock.bootMs()
    const sinceMs = this.#heldUpMs.get(name) ?? nowMs
    this.#heldUpMs.set(name, sinceMs)
    return nowMs - sinceMs < this.#order.patienceMs
  }
}

const elsewhere = 'its copy is not where this peer looks: a folder must be the same share on all full peers'

/**
 * A backup that lacks a volume takes over its last copy: otherwise a machine that is gone for long would see that one
 * thinned out.
 */
async function asSaved(place: Place, { claim, volume, standing }: Outcome): Promise<BackupVolume> {
  if (standing.kind === 'saved' && (await hasSnapshot(place, standing.copy)))
    return { claim, copy: named(standing.copy) }
  const lack =
    standing.kind === 'held up'
      ? standing.reason
      : standing.kind === 'saved'
        ? elsewhere
        : 'its copy takes longer, and goes on'
  for (const copy of [...copiesOf(volume), ...sourcesOf(volume)]) {
    if (placeSecretOf(copy.holder) === undefined || !(await hasSnapshot(place, copy))) continue
    // One that is still being filled from this very copy has nothing newer.
    return isToBeFilled(volume) ? { claim, copy: named(copy) } : { claim, copy: named(copy), lack }
  }
  return { claim, lack }
}

const named = ({ repository, id, round, at, bytes }: Copy): BackupVolume['copy'] => ({
  repository,
  id,
  round,
  at,
  bytes,
})
