// How much room the volumes of Pods have, for metrics and summaries. Asking may mean to ask a storage driver, or a
// server that is gone: so each volume is measured once a minute at most, and who asks gets what was found last.
import type { Clock } from '../../base/clock.ts'
import { delay } from '../../base/clock.ts'
import { volumeRoomMs, volumeRoomPatienceMs } from '../limits.ts'
import { roomAt } from './guarded-paths.ts'
import type { Room } from './guarded-paths.ts'
import type { ReadyVolume, ReadyVolumes } from './ready-volumes.ts'

interface Measure {
  readonly atMs: number
  /** Ends with its value in `room`. */
  readonly work: Promise<void>
  /** Of the time before, until the work has ended. */
  room: Room | undefined
}

export class VolumeRooms {
  readonly #clock: Clock
  readonly #measures = new WeakMap<ReadyVolume, Measure>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Undefined while nothing is known: of a new volume, or one whose driver or server does not answer. */
  async of(volume: ReadyVolume): Promise<Room | undefined> {
    const known = this.#measures.get(volume)
    const measure =
      known === undefined || this.#clock.bootMs() - known.atMs >= volumeRoomMs
        ? this.#begin(volume, known?.room)
        : known
    await Promise.race([measure.work, delay(this.#clock, volumeRoomPatienceMs)])
    return measure.room
  }

  #begin(volume: ReadyVolume, before: Room | undefined): Measure {
    // Its Pod may end meanwhile, and a disk or a server may fail: then there is nothing to say of it.
    const work = (volume.measure?.() ?? roomAt(volume.path))
      .catch(() => undefined)
      .then((room) => {
        measure.room = room
      })
    const measure: Measure = { atMs: this.#clock.bootMs(), work, room: before }
    this.#measures.set(volume, measure)
    return measure
  }

  /** The room of all volumes, as far as it is known. */
  async ofAll(volumes: ReadyVolumes): Promise<
    readonly {
      readonly podUid: string
      readonly name: string
      readonly claim: ReadyVolume['claim']
      readonly room: Room
    }[]
  > {
    const all = [...volumes.byPod()].flatMap(([podUid, own]) =>
      [...own].map(([name, volume]) => ({ podUid, name, volume })),
    )
    const found = await Promise.all(
      all.map(async ({ podUid, name, volume }) => ({ podUid, name, claim: volume.claim, room: await this.of(volume) })),
    )
    return found.flatMap(({ room, ...rest }) => (room === undefined ? [] : [{ ...rest, room }]))
  }
}
