// Stands in for this machine's part in the copies of volumes (station.ts), and loads it when one of its volumes has
// copies, or another machine brings one. A cluster without copies pays for a watch of volumes, and for none of the
// rest.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Startable } from '../base/lifecycle.ts'
import { isToBeFilled } from '../objects/volumes/replacement.ts'
import type { Station, StationDeps } from './station.ts'
import type { PersistentVolume } from '../objects/generated/core-v1.ts'
import { assignmentAnnotation } from './model/assignment.ts'
import { homeOf } from '../objects/volumes/matching.ts'
import { ifMissing } from '../platform/failures.ts'

/** What the station needs, but for its folders. */
export type CopyingDeps = Omit<StationDeps, 'directory' | 'cacheDirectory' | 'volumesDirectory'>

export class Copying implements Startable {
  readonly #deps: StationDeps
  readonly #stopping = new AbortController()
  #station: Promise<Station> | undefined
  #starting: Promise<void> | undefined
  #unfollow: (() => void) | undefined

  constructor(deps: CopyingDeps, dataDirectory: string) {
    this.#deps = {
      ...deps,
      directory: join(dataDirectory, 'copies'),
      cacheDirectory: join(dataDirectory, 'copies-cache'),
      volumesDirectory: join(dataDirectory, 'volumes'),
    }
  }

  async start(): Promise<void> {
    this.#unfollow = this.#deps.volumes.onChange(({ object }) => {
      if (this.#concerns(object)) this.#begin()
    })
    // The volumes that had copies may have gone while the daemon did not run, and left something behind.
    if ((await stat(this.#deps.cacheDirectory).catch(ifMissing(undefined))) !== undefined) this.#begin()
  }

  async stop(): Promise<void> {
    this.#unfollow?.()
    this.#stopping.abort()
    await this.#starting
    await (await this.#station)?.stop()
  }

  /** The station, loaded if need be. */
  station(): Promise<Station> {
    this.#station ??= import('./station.ts').then((loaded) => new loaded.Station(this.#deps))
    return this.#station
  }

  #concerns(volume: PersistentVolume): boolean {
    return (
      homeOf(volume) === this.#deps.self &&
      (volume.metadata.annotations?.[assignmentAnnotation] !== undefined || isToBeFilled(volume))
    )
  }

  #begin(): void {
    this.#starting ??= this.#startStation().catch((error: unknown) =>
      this.#deps.logger.error('the copies of volumes could not be begun', { error }),
    )
  }

  async #startStation(): Promise<void> {
    const station = await this.station()
    await this.#deps.volumes.whenSynced(this.#stopping.signal)
    if (!this.#stopping.signal.aborted) await station.start()
  }
}
