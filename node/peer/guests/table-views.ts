// Which rows of the table each guest is told. In a small cluster all. In a large one the levels and upgrade reports of
// other guests stay out: they are most of what changes, and only holders act on them. A follower that asks for the
// short table does without their records too.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isFollower } from '../../../protocol/base/roles.ts'
import { isLarge } from '../../../protocol/engine/size.ts'
import type { StateReader } from '../../store/types.ts'
import { peersPrefix, readSystem } from '../records.ts'
import { cutRows, rowsForGuests, type TablePart, type TableRow, withRows } from './table.ts'

/** What all get who ask for the same, and the rows that each gets beside. */
interface View {
  readonly shared: readonly TablePart[]
  readonly stamp: string
  readonly own: ReadonlyMap<PeerId | undefined, readonly TableRow[]>
}

/** The views of one state of the table, each cut when it is first asked for. */
export class TableViews {
  readonly isLarge: boolean
  readonly #rows: readonly TableRow[]
  /** Those whose rows are told to them alone. */
  readonly #guests: ReadonlySet<PeerId>
  readonly #followers: ReadonlySet<PeerId>
  #long: View | undefined
  #short: View | undefined

  constructor(store: StateReader) {
    const system = readSystem(store)
    this.isLarge = isLarge(system)
    this.#rows = rowsForGuests(store)
    const guests = this.isLarge ? system.peers.filter(({ role }) => role === 'guest') : []
    this.#guests = new Set(guests.map(({ peer }) => peer))
    this.#followers = new Set(guests.filter(isFollower).map(({ peer }) => peer))
  }

  /** What every guest is told. */
  forAll(): readonly TablePart[] {
    return this.#longView().shared
  }

  of(guest: PeerId, wantsShort: boolean): readonly TablePart[] {
    const { shared, own } = this.#view(guest, wantsShort)
    return withRows(shared, own.get(guest) ?? [])
  }

  /** The same as long as the guest's table is, and quicker to make. */
  stampOf(guest: PeerId, wantsShort: boolean): string {
    const { stamp, own } = this.#view(guest, wantsShort)
    return `${stamp} ${own.get(guest)?.join()}`
  }

  /** Others than followers must count the members to know that the cluster is large. */
  #view(guest: PeerId, wantsShort: boolean): View {
    if (wantsShort && this.#followers.has(guest)) return (this.#short ??= this.#cut(() => false))
    return this.#longView()
  }

  #longView(): View {
    return (this.#long ??= this.#cut((key) => key.startsWith(peersPrefix)))
  }

  #cut(isForAll: (key: string) => boolean): View {
    const ownerOf = ([key]: TableRow): PeerId | undefined => {
      const last = key.slice(key.lastIndexOf('/') + 1)
      return this.#guests.has(last) && !isForAll(key) ? last : undefined
    }
    const byOwner = Map.groupBy(this.#rows, ownerOf)
    const shared = cutRows(byOwner.get(undefined) ?? [])
    return { shared, stamp: shared.map(({ hash }) => hash).join(), own: byOwner }
  }
}
