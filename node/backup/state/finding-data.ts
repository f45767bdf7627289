// Looks for the data of the claims that a restore brings back, before anything is changed: beside the backup, and in
// the bucket of the schedule that the backup itself has. restoring/data.ts says which copy is taken.
import { messageOf, ShoalError } from '../../base/errors.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { type Copy, isRepositoryName, keyField, keyOfRepository, keySecretName, placeHolder } from '../../copies/api.ts'
import { keyClosed } from '../errors.ts'
import type { BackupVolume } from '../file/types.ts'
import { repositoriesFolder, snapshotsAt } from '../places/marks.ts'
import { openPlace } from '../places/place.ts'
import type { Place } from '../places/types.ts'
import { bucketKeyOf, type Data, type Dated, newestCopyOf } from '../restoring/data.ts'
import { scheduleSecret } from '../schedule.ts'
import { type PlaceFields, type PlaceSecret, placeSecretFor } from './place-secrets.ts'

/** The snapshots of a repository with their instants, which only its key tells. */
export type ListSnapshots = (
  place: Place,
  repository: string,
  password: string,
) => Promise<readonly { readonly id: string; readonly at: string }[]>

/** What the search goes by. */
export interface Search {
  /** This peer's name. */
  readonly peer: string
  readonly nowMs: number
  /** Where the backup was read from; undefined for a pipe. */
  readonly source: PlaceFields | undefined
  /** No file was named, so the newest of everything is wanted. */
  readonly wantsNewest: boolean
  /** The fields of a Secret of kube-system in the backup; undefined if it has none, or that does not open. */
  readonly secret: (name: string) => PlaceFields | undefined
  readonly listSnapshots: ListSnapshots
}

export class DataFinder {
  readonly #search: Search
  readonly #places: readonly PlaceSecret[]
  /** Those in which something was found. */
  readonly used = new Set<PlaceSecret>()

  constructor(search: Search) {
    this.#search = search
    const { passphrase: _passphrase, ...scheduled } = search.secret(scheduleSecret.name) ?? {}
    const places = [search.source ?? {}, scheduled]
      .filter(({ to }) => to !== undefined)
      .map((fields) => placeSecretFor(fields, search.peer))
    this.#places = places.filter(({ id }, at) => places.findIndex((other) => other.id === id) === at)
  }

  /** Where it looks, in this order. */
  get places(): readonly PlaceFields[] {
    return this.#places.map(({ fields }) => fields)
  }

  /** The data of a claim that had this volume; undefined if it was saved nowhere, and was not to be. */
  async find(saved: BackupVolume | undefined, volume: PersistentVolume | undefined): Promise<Data | undefined> {
    const key = bucketKeyOf(volume)
    if (saved?.copy === undefined && key === undefined)
      return saved === undefined ? undefined : { missing: `the backup lacks it: ${saved.lack}` }
    const reasons: string[] = []
    for (const secret of this.#places) {
      try {
        const copy = await this.#findAt(secret, saved?.copy, key)
        if (copy !== undefined) {
          this.used.add(secret)
          return { copy, lack: copy.id === saved?.copy?.id ? saved.lack : undefined }
        }
        reasons.push(`no copy of it is in ${secret.fields['to']}`)
      } catch (error) {
        if (!(error instanceof ShoalError)) throw error
        reasons.push(messageOf(error))
      }
    }
    return { missing: reasons.join(', and ') || 'it lies beside the file, which a pipe does not bring along' }
  }

  /**
   * Counts the place of this holder as used, if it is one of the search: its keys may be newer than those that the
   * peers have.
   */
  renew(holder: string): boolean {
    const secret = this.#places.find(({ name }) => placeHolder(name) === holder)
    if (secret !== undefined) this.used.add(secret)
    return secret !== undefined
  }

  async #findAt(
    { name, fields }: PlaceSecret,
    named: BackupVolume['copy'],
    key: string | undefined,
  ): Promise<Copy | undefined> {
    const place = await openPlace(fields['to'] ?? '', fields)
    const holder = placeHolder(name)
    const found: Dated[] = []
    if (named !== undefined && this.#password(keyOfRepository(named.repository)) !== undefined) {
      const file = (await snapshotsAt(place, named.repository)).find(({ id }) => id.startsWith(named.id))
      if (file !== undefined) found.push({ copy: { ...named, holder }, savedMs: file.savedMs })
    }
    if (key !== undefined && (found.length === 0 || this.#search.wantsNewest))
      found.push(...(await this.#keptAt(place, holder, key)))
    return newestCopyOf(found, this.#search.nowMs)
  }

  /**
   * All copies under a key. A repository that was given up for its damage may not open; that counts only if no other
   * does.
   */
  async #keptAt(place: Place, holder: string, key: string): Promise<readonly Dated[]> {
    const password = this.#password(key)
    if (password === undefined) throw keyClosed.make({ secret: keySecretName(key) })
    const found: Dated[] = []
    const failures: unknown[] = []
    for (const repository of (await place.folders(repositoriesFolder)).filter(
      (name) => isRepositoryName(name) && keyOfRepository(name) === key,
    )) {
      const files = await snapshotsAt(place, repository)
      const snapshots = await this.#search
        .listSnapshots(place, repository, password)
        .catch((error: unknown) => void failures.push(error))
      for (const { id, at } of snapshots ?? []) {
        const savedMs = files.find((file) => file.id.startsWith(id))?.savedMs ?? 0
        found.push({ copy: { holder, repository, id, at, round: 0, bytes: 0 }, savedMs })
      }
    }
    if (found.length === 0 && failures.length > 0) throw failures[0]
    return found
  }

  #password(key: string): string | undefined {
    return this.#search.secret(keySecretName(key))?.[keyField]
  }
}
