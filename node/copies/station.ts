// All that one machine does for the copies of volumes, put together: it copies its own, fills those that come back, and
// holds those of others. The daemon loads it when the first of either is asked for.
import { join } from 'node:path'
import type { Informer } from '../client/informer.ts'
import { newPrefix } from '../kubelet/volumes/contents.ts'
import { makeVolumeFolder, removeVolumeFolder } from '../kubelet/volumes/instant/subvolumes.ts'
import { whyUnmounted } from '../kubelet/volumes/kept/presence.ts'
import type { PersistentVolume } from '../objects/generated/core-v1.ts'
import { notCopied } from './errors.ts'
import { Filler } from './filling/filler.ts'
import { FolderFiller } from './folders/filler.ts'
import { Desk } from './holding/desk.ts'
import { Holders, type HoldersDeps } from './holding/holders.ts'
import { Readers } from './reading/readers.ts'
import { Repositories } from './repositories.ts'
import { Copier } from './rounds/copier.ts'
import { fingerprintOf } from './rounds/fingerprint.ts'
import type { RoundDeps } from './rounds/types.ts'
import { Seeder } from './seeding/seeder.ts'

export interface StationDeps
  extends HoldersDeps, Omit<RoundDeps, 'repositories' | 'readers' | 'seeder' | 'fingerprint'> {
  readonly volumes: Informer<PersistentVolume>
  readonly cacheDirectory: string
  readonly fingerprint?: RoundDeps['fingerprint']
}

export class Station {
  readonly holders: Holders
  readonly desk: Desk
  readonly repositories: Repositories
  readonly #volumes: Informer<PersistentVolume>
  readonly #copier: Copier
  readonly #filler: Filler
  readonly #folderFiller: FolderFiller
  #unfollow: (() => void) | undefined

  constructor(deps: StationDeps) {
    this.#volumes = deps.volumes
    this.holders = new Holders(deps)
    this.repositories = new Repositories({ ...deps, holders: this.holders })
    const readers = new Readers({ self: deps.self, holders: this.holders, repositories: this.repositories })
    const seeder = new Seeder({ ...deps, holders: this.holders, repositories: this.repositories })
    this.desk = new Desk({ ...deps, readers, seeder, holders: this.holders, volumes: () => deps.volumes.cache.list() })
    this.#copier = new Copier({
      fingerprint: fingerprintOf,
      ...deps,
      readers,
      seeder,
      repositories: this.repositories,
      volumes: deps.volumes.cache,
    })
    const folders = {
      make: async (folder: string) => {
        // The disk would hide the folder once it is mounted again.
        const reason = await whyUnmounted(deps.volumesDirectory)
        if (reason !== undefined) throw notCopied.make({ reason })
        return makeVolumeFolder(folder)
      },
      remove: removeVolumeFolder,
      workshop: (name: string) => join(deps.volumesDirectory, newPrefix + name),
    }
    this.#folderFiller = new FolderFiller({ ...deps, repositories: this.repositories, volumes: deps.volumes.cache })
    this.#filler = new Filler({ ...deps, folders, repositories: this.repositories, volumes: deps.volumes.cache })
  }

  /**
   * Begins with this machine's own volumes, of which the informer has its first list. It holds those of others also
   * before.
   */
  async start(): Promise<void> {
    this.#unfollow = this.#volumes.onChange(({ object }) => {
      this.#copier.consider(object)
      this.#filler.consider(object)
      this.#folderFiller.consider(object)
    })
    await this.#copier.start()
  }

  async stop(): Promise<void> {
    this.#unfollow?.()
    await Promise.all([this.#copier.stop(), this.#filler.stop(), this.#folderFiller.stop()])
    this.holders.close()
  }
}
