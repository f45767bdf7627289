// Whose disk is full, and which writes are refused for that. A peer with a full disk goes on from its reserve
// (store/reserve.ts), so only where the voters with room are no majority anything is refused: all that would add to the
// state. Peers tell each other directly, since a full disk may keep them from agreeing on anything. It measures
// nothing; peer/disk-watch.ts does.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { EngineStatus } from '../../../protocol/engine/types.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import { objectPrefix } from '../../../protocol/state/rows.ts'
import type { Clock } from '../../base/clock.ts'
import { broken, type Observation, onNodes, type ReportedFinding } from '../../base/findings/finding.ts'
import type { Lack } from '../../store/reserve.ts'
import type { StateReader } from '../../store/types.ts'
import { isObject, parseObject, readPeers } from '../records.ts'
import { diskNewsMs, smallGrowthBytes, smallObjectBytes } from '../../store/limits.ts'

/** The full disk of one peer. */
export interface FullDisk {
  readonly directory: string
  readonly lacks: Lack
  /** Its reserve is used up too: its log takes nothing. */
  readonly isStuck: boolean
}

const topic = 'full-disk'
const leasesPrefix = `${objectPrefix}coordination.k8s.io/leases/`
const directoryMostChars = 200

/** What a peer tells the others of its disk; undefined once it has room again. */
export const diskNews = (disk: FullDisk | undefined): Uint8Array => Buffer.from(JSON.stringify({ what: topic, disk }))

/** For people. Pure. */
export function diskWords(name: string, { directory, lacks, isStuck }: FullDisk): string {
  const state = lacks === 'inodes' ? 'has no inodes left' : 'is full'
  return `the disk under ${directory} on ${name} ${state}${isStuck ? ', and its reserve is used up' : ''}`
}

/** The same with what follows from it. `lacksRoom`: the voters with room are no majority. Pure. */
export function diskTrouble(name: string, disk: FullDisk, lacksRoom: boolean): Observation {
  const whileReserveLasts = lacksRoom
    ? 'the cluster takes only deletions and small changes'
    : 'it goes on from its reserve'
  const effect = disk.isStuck ? 'nothing is written through it' : whileReserveLasts
  return broken('disk-full', `${diskWords(name, disk)}: ${effect} until there is room`, 'Free space on that node.')
}

/**
 * Whether a write takes room that no deletion needs. Those need marks, finalizers, statuses, owners and leases changed,
 * and the cluster's own records. `beforeBytes` is the size of what it replaces. Pure.
 */
export function addsToState(write: Write, beforeBytes: number | undefined): boolean {
  if (write.kind === 'delete' || write.terminating || !write.key.startsWith(objectPrefix)) return false
  if (beforeBytes === undefined) return !write.key.startsWith(leasesPrefix)
  const { length } = write.value
  // Each change of a large object takes its whole size in the log.
  return length > smallObjectBytes ? length >= beforeBytes : length > beforeBytes + smallGrowthBytes
}

/** The voters for whose disks a write cannot be agreed; none if it can, or if a majority is missing anyway. Pure. */
export function inTheWay(
  voters: readonly PeerId[],
  dead: readonly PeerId[],
  isFull: (peer: PeerId) => boolean,
): readonly PeerId[] {
  const majority = Math.floor(voters.length / 2) + 1
  const alive = voters.filter((peer) => !dead.includes(peer))
  const full = alive.filter(isFull)
  return alive.length >= majority && alive.length - full.length < majority ? full : []
}

export interface FullDisksDeps {
  readonly store: StateReader
  readonly clock: Pick<Clock, 'bootMs'>
  readonly status: () => EngineStatus | undefined
}

export class FullDisks {
  readonly #deps: FullDisksDeps
  readonly #self: PeerId
  readonly #known = new Map<PeerId, { readonly disk: FullDisk; readonly untilMs: number }>()

  constructor(deps: FullDisksDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
  }

  /** Undefined while it has room, as far as is known here. */
  of(peer: PeerId): FullDisk | undefined {
    const known = this.#known.get(peer)
    return known !== undefined && this.#deps.clock.bootMs() < known.untilMs ? known.disk : undefined
  }

  /** This peer's own. */
  measured(disk: FullDisk | undefined): void {
    this.#note(this.#self, disk, Infinity)
  }

  /**
   * Takes another peer's news, which count until it has been silent for a while; undefined when the frame is about
   * something else.
   */
  answer(from: PeerId, frame: Uint8Array): Uint8Array | undefined {
    const { what, disk } = parseObject(frame) ?? {}
    if (what !== topic) return undefined
    const told: FullDisk | undefined = !isObject(disk)
      ? undefined
      : {
          directory: String(disk['directory']).slice(0, directoryMostChars).replaceAll(/\p{C}/gu, ' '),
          lacks: disk['lacks'] === 'inodes' ? 'inodes' : 'bytes',
          isStuck: disk['isStuck'] === true,
        }
    this.#note(from, told, this.#deps.clock.bootMs() + 3 * diskNewsMs)
    return new Uint8Array()
  }

  /** The disks in words for which only deletions and small changes are agreed; undefined if there are none. */
  hindering(): string | undefined {
    return this.#words(this.#voters((peer) => this.of(peer) !== undefined))
  }

  /** One finding for each full disk. */
  troubles(): readonly ReportedFinding[] {
    if (this.#known.size === 0) return []
    const lacksRoom = this.hindering() !== undefined
    return readPeers(this.#deps.store).flatMap(({ peer, name }) => {
      const disk = this.of(peer)
      return disk === undefined ? [] : [onNodes([name], diskTrouble(name, disk, lacksRoom))]
    })
  }

  /** The disks in words for which nothing is written through this peer. */
  blocking(): string | undefined {
    const isStuck = (peer: PeerId): boolean => this.of(peer)?.isStuck === true
    return this.#words(isStuck(this.#self) ? [this.#self] : this.#voters(isStuck))
  }

  /** Why these writes are refused; undefined if they are not. */
  refusal(writes: readonly Write[]): string | undefined {
    if (this.#known.size === 0) return undefined
    const blocking = this.blocking()
    if (blocking !== undefined) return `${blocking}: nothing is written through this node until there is room`
    const hindering = this.hindering()
    if (
      hindering === undefined ||
      !writes.some((write) => addsToState(write, this.#deps.store.get(write.key)?.value.length))
    )
      return undefined
    return `${hindering}: the cluster takes only deletions and small changes until there is room`
  }

  #note(peer: PeerId, disk: FullDisk | undefined, untilMs: number): void {
    if (disk === undefined) this.#known.delete(peer)
    else this.#known.set(peer, { disk, untilMs })
  }

  #voters(isFull: (peer: PeerId) => boolean): readonly PeerId[] {
    const status = this.#deps.status()
    if (status === undefined || this.#known.size === 0) return []
    const dead = status.members.filter(({ state }) => state === 'dead' || state === 'left').map(({ peer }) => peer)
    return inTheWay(status.configuration.voters, dead, isFull)
  }

  #words(peers: readonly PeerId[]): string | undefined {
    if (peers.length === 0) return undefined
    const records = readPeers(this.#deps.store)
    const words = peers.flatMap((peer) => {
      const disk = this.of(peer)
      return disk === undefined
        ? []
        : [diskWords(records.find((record) => record.peer === peer)?.name ?? 'this node', disk)]
    })
    return words.toSorted().join('; ')
  }
}
