// Has every volume copied to the place of a backup, and waits for that. The copies are made by the volumes' own peers,
// as all copies are (node/copies); here they are asked for, and then looked for in the place itself.
import { randomUUID } from 'node:crypto'
import { type Clock, delay } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { persistentVolumes } from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import {
  answersTo,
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
import { placeFailed } from '../errors.ts'
import type { BackupVolume } from '../file/types.ts'
import { type PlannedFolder, titlesOf } from './contents.ts'
import { folderVolumeName, saveFolderVolume } from '../folders/volumes.ts'
import { hasSnapshot } from '../places/marks.ts'
import { backupPrefix } from '../places/names.ts'
import type { Place } from '../places/types.ts'
import { type Standing, standingOf } from '../volumes/saving.ts'
import type { Selection } from '../volumes/selection.ts'
import { captureGroups, claimSource, type Source } from '../volumes/sources.ts'
import { placeProbeMs, volumesLookMs } from './limits.ts'
import { nodeNamed, volumesNamed } from './objects.ts'
import { holdKey, lastingSubjects } from './transient.ts'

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
  readonly selection?: Selection | undefined
  /** Of a single backup: what the policy of the same place selects. */
  readonly scheduled?: Selection | undefined
}

/** What the place has of each volume when all are there, or waiting is of no more use. */
export async function saveVolumes(
  parts: SavingParts,
  place: Place,
  order: VolumesOrder,
  folders: readonly PlannedFolder[] = [],
): Promise<readonly BackupVolume[]> {
  const { store, client } = parts
  for (const folder of folders) await saveFolderVolume(client, folder)
  const sourcesNow = (): readonly Source[] => [
    ...lastingSubjects(store).flatMap((subject) => claimSource(subject, order.selection?.exclude ?? [], order.to)),
    ...folders.flatMap((folder) => folderSource(store, folder)),
  ]
  // An upload that an earlier backup began must end when its volume is excluded.
  const included = new Set(sourcesNow().map(({ volume }) => volume.metadata.name))
  const others = volumesNamed(store).filter(({ metadata }) => !included.has(metadata.name))
  await withdrawUnanswered(client, others, order.by)
  const found: BackupVolume[] = []
  for (const outcome of await new Asking(parts, order).run(sourcesNow, () => probe(place))) {
    const { titles, exclude } = outcome
    const saved = await asSaved(place, outcome)
    found.push(...titles.map((claim) => ({ claim, ...saved, ...(exclude.length === 0 ? {} : { exclude }) })))
  }
  const lost = folders.flatMap(titlesOf).filter((title) => !found.some(({ claim }) => claim === title))
  return [...found, ...lost.map((claim) => ({ claim, lack: 'its PersistentVolume was deleted' }))]
}

/** Lets the watchdog see a place that hangs. If the place refuses, the copies say so, and may still succeed later. */
async function probe(place: Place): Promise<void> {
  try {
    await place.list(backupPrefix)
  } catch (error) {
    if (!placeFailed.is(error)) throw error
  }
}

function folderSource(store: StateReader, folder: PlannedFolder): readonly Source[] {
  const { exclude = [] } = folder
  return volumesNamed(store, folderVolumeName(folder)).map((volume) => ({ titles: titlesOf(folder), volume, exclude }))
}

/** Takes an asker's request from a volume. */
export async function withdraw(client: Client, volume: PersistentVolume, by: string): Promise<void> {
  const patch = { metadata: { annotations: { [requestAnnotation(by)]: null } } }
  await client
    .resource(persistentVolumes)
    .patch(volume.metadata.name ?? '', undefined, patch)
    .catch(ifNotFound(undefined))
}

/** Takes back an asker's unanswered requests, which would be tried for ever. */
export async function withdrawUnanswered(
  client: Client,
  volumes: readonly PersistentVolume[],
  by: string,
): Promise<void> {
  for (const volume of volumes) {
    const request = requestsOf(volume).find((one) => one.by === by)
    if (request !== undefined && answersTo(volume, request).length === 0) await withdraw(client, volume, by)
  }
}

interface Outcome extends Source {
  readonly standing: Standing
}

const unfinishedRestore = 'a restore of its project is unfinished: repeat `shoal restore --replace-data`'

class Asking {
  readonly #parts: SavingParts
  readonly #order: VolumesOrder
  /** By volume: the id of the request that it had before it was asked. */
  readonly #earlier = new Map<string | undefined, string | undefined>()
  /** By volume, on the boot clock. */
  readonly #heldUpMs = new Map<string, number>()

  constructor(parts: SavingParts, order: VolumesOrder) {
    this.#parts = parts
    this.#order = order
  }

  /** Volumes that are made meanwhile are asked, too. */
  async run(sourcesNow: () => readonly Source[], probePlace: () => Promise<void>): Promise<readonly Outcome[]> {
    const { clock } = this.#parts
    let probedMs = clock.bootMs()
    const deadlineMs = clock.bootMs() + this.#order.timeoutMs
    for (;;) {
      const sources = sourcesNow()
      const unasked = sources.filter(({ volume }) => !this.#earlier.has(volume.metadata.name) && !isToBeFilled(volume))
      const settled = unasked.filter((source) => !this.#isSwitched(source))
      for (const group of captureGroups(settled)) await this.#ask(group)
      const outcomes = sources.map((source) => this.#look(source))
      const awaited = outcomes.filter((outcome) => this.#isAwaited(outcome))
      if (awaited.length === 0 || clock.bootMs() >= deadlineMs) return outcomes
      await delay(clock, volumesLookMs)
      if (clock.bootMs() - probedMs >= placeProbeMs) {
        await probePlace()
        probedMs = clock.bootMs()
      }
      this.#order.check?.()
    }
  }

  #requestOn(volume: PersistentVolume): CopyRequest | undefined {
    return requestsOf(volume).find(({ by }) => by === this.#order.by)
  }

  async #ask(group: readonly Source[]): Promise<void> {
    const { by, to, selection } = this.#order
    const common = { by, to, id: randomUUID().slice(0, 8), together: group.length, acceptsLive: selection?.acceptsLive }
    for (const { volume, exclude } of group) {
      const { name = '' } = volume.metadata
      this.#earlier.set(name, this.#requestOn(volume)?.id)
      const patch = { metadata: { annotations: requesting({ ...common, exclude }) } }
      await this.#parts.client.resource(persistentVolumes).patch(name, undefined, patch).catch(ifNotFound(undefined))
    }
  }

  /** While `restore --replace-data` switches a project, some of its data is old and some is new. */
  #isSwitched({ titles }: Source): boolean {
    const namespaces = titles.map((title) => title.slice(0, title.indexOf('/')))
    return namespaces.some((namespace) => this.#parts.store.get(holdKey(namespace)) !== undefined)
  }

  #look(source: Source): Outcome {
    if (this.#isSwitched(source)) return { ...source, standing: { kind: 'held up', reason: unfinishedRestore } }
    const { volume } = source
    const latest = this.#requestOn(volume)
    // Another backup to this place may have asked since; its copy is later still, and says what it leaves out.
    const request = latest?.id === this.#earlier.get(volume.metadata.name) ? undefined : latest
    const standing = standingOf(volume, request, nodeNamed(this.#parts.store, homeOf(volume) ?? ''))
    return { ...source, exclude: request?.exclude ?? source.exclude, standing }
  }

  #isAwaited({ volume, standing }: Outcome): boolean {
    const name = volume.metadata.name ?? ''
    if (standing.kind !== 'held up') {
      this.#heldUpMs.delete(name)
      return standing.kind === 'under way'
    }
    const nowMs = this.#parts.clock.bootMs()
    const sinceMs = this.#heldUpMs.getOrInsert(name, nowMs)
    return nowMs - sinceMs < this.#order.patienceMs
  }
}

const elsewhere = 'its copy is not where this node looks: a folder must be the same share on all full peers'

/**
 * A backup that lacks a volume takes over its last copy: otherwise a machine that is gone for long would see that one
 * thinned out.
 */
async function asSaved(place: Place, { volume, standing }: Outcome): Promise<Omit<BackupVolume, 'claim'>> {
  if (standing.kind === 'saved' && (await hasSnapshot(place, standing.copy))) return { copy: named(standing.copy) }
  const lack =
    standing.kind === 'held up'
      ? standing.reason
      : standing.kind === 'saved'
        ? elsewhere
        : 'its copy takes longer, and goes on'
  for (const copy of [...copiesOf(volume), ...sourcesOf(volume)]) {
    if (placeSecretOf(copy.holder) === undefined || !(await hasSnapshot(place, copy))) continue
    // One that is still being filled from this very copy has nothing newer.
    return isToBeFilled(volume) ? { copy: named(copy) } : { copy: named(copy), lack }
  }
  return { lack }
}

const named = ({ repository, id, round, at, bytes, isLive }: Copy): BackupVolume['copy'] => ({
  repository,
  id,
  round,
  at,
  bytes,
  isLive,
})
