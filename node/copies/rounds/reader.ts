// Turns one instant of a volume or host folder into a snapshot for each destination of a round, in place where the
// instant offers that. The round decides what is recorded.
import type { Instant, LiveFolder } from '../../kubelet/volumes/instant/types.ts'
import type { CopyAssignment } from '../model/assignment.ts'
import type { Snapshot } from '../model/record.ts'
import { type CopyRequest, tagOf } from '../model/requests.ts'
import { InPlaceBackup } from '../restic/merging/in-place.ts'
import { Session } from '../restic/merging/session.ts'
import type { BackupOptions, SavedSnapshot } from '../restic/restic.ts'
import type { Draft } from './draft.ts'
import type { Delivery } from './plan.ts'
import type { Destination, RoundOrder } from './types.ts'

/** What a round reads. */
export interface RoundSource {
  /** What snapshots name as their origin. It ends with the volume's name. */
  readonly folder: string
  readonly hostPath?: string
  /** Patterns for what is never data. */
  readonly exclude: readonly string[]
}

/** The requests that these deliveries answer. A regular copy counts as one that asks for nothing special. */
function wishesOf(deliveries: readonly Delivery[], { requests }: CopyAssignment): readonly Partial<CopyRequest>[] {
  return deliveries.flatMap(({ tags }) => {
    const answered = requests.filter((request) => tags.includes(tagOf(request)))
    return answered.length === 0 ? [{}] : answered
  })
}

/** It serves one round. */
export class VolumeReader {
  readonly source: RoundSource
  readonly #order: RoundOrder
  readonly #draft: Draft
  readonly #begun = new Map<Destination, InPlaceBackup>()

  constructor(source: RoundSource, order: RoundOrder, draft: Draft) {
    this.source = source
    this.#order = order
    this.#draft = draft
  }

  /** What all of these deliveries leave out. */
  excluded(deliveries: readonly Delivery[]): readonly string[] {
    const [first = [], ...rest] = wishesOf(deliveries, this.#order.assignment).map(({ exclude = [] }) => exclude)
    return [...this.source.exclude, ...first.filter((pattern) => rest.every((other) => other.includes(pattern)))]
  }

  /** Whether all of them prefer a live read to no copy. */
  acceptsLive(deliveries: readonly Delivery[]): boolean {
    return wishesOf(deliveries, this.#order.assignment).every(({ acceptsLive }) => acceptsLive === true)
  }

  /** As an instant's `readAhead`. Nothing is read if the folder still equals a snapshot. */
  async readAhead(
    destination: Destination,
    live: LiveFolder,
    equal: SavedSnapshot | undefined,
  ): Promise<readonly string[]> {
    const backup = await this.#begin(destination)
    if (equal === undefined || this.#isPartial(destination)) return backup.read(live)
    await backup.reuse(live, equal)
    return []
  }

  /** Makes the destination's snapshot. */
  async save(destination: Destination, instant: Instant): Promise<Omit<Snapshot, 'round' | 'at'>> {
    const marks = { isLive: instant.isLive, isPartial: this.#isPartial(destination) || undefined }
    if (instant.changesFile === undefined && instant.isLive !== true) {
      const { parent, exclude } = this.#optionsOf(destination)
      return { ...(await destination.restic.backup(instant, parent, exclude)), ...marks }
    }
    const backup = this.#begun.get(destination) ?? (await this.#begin(destination))
    return { ...(await backup.finish(instant, this.source.folder)), ...marks }
  }

  async #begin(destination: Destination): Promise<InPlaceBackup> {
    const session = await Session.open(destination.restic, destination.learnt.key)
    destination.learnt.key = session.key
    const backup = new InPlaceBackup(session, this.#optionsOf(destination), this.#order.signal)
    this.#begun.set(destination, backup)
    return backup
  }

  #isPartial(delivery: Delivery): boolean {
    return this.excluded([delivery]).length > this.source.exclude.length
  }

  #optionsOf(destination: Destination): BackupOptions {
    const { snapshots } = this.#draft.repository(destination)
    // A live read may have a torn file under the times of the finished one, which restic would take over.
    const parent = snapshots.findLast(({ isLive }) => isLive !== true)?.id
    return { parent, exclude: this.excluded([destination]) }
  }
}
