// The part of a restore that brings the data of volumes: what it is for each claim that is missing, and the Secrets
// that peers need to fill volumes with it. A claim that is there keeps what it has.
import type { RestoredVolume } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import type { OpenImages } from '../../images/model/contents.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { awaitedBy, keyOfRepository, keySecretName } from '../../copies/api.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { isImportedVolume } from '../../objects/volumes/imported.ts'
import type { ReadEntry } from '../file/types.ts'
import { type FoldersView, RestoredFolders } from './restoring-folders.ts'
import { NamedImages } from '../images/named.ts'
import type { RestoredImages } from '../images/restoring.ts'
import { awaitedCopyOf, type Data } from '../restoring/data.ts'
import { type Candidate, kinshipOf } from '../restoring/order.ts'
import { claimNamesOf, hasPodSpec, pinsOf, repinned } from '../restoring/pins.ts'
import { placeOf } from '../restoring/staying.ts'
import { typed } from '../restoring/volumes.ts'
import { scheduleSecret } from '../schedule.ts'
import { DataFinder, type Search } from './finding-data.ts'
import { claimsPrefix, subjectsIn, systemSecretsPrefix, volumesPrefix } from './objects.ts'
import { saveSecret } from './place-secrets.ts'
import { fieldsIn } from './scheduled.ts'

const podsPrefix = '/registry/core/pods/'

/** Whether a restore of any namespace needs this entry, for the data of its volumes. */
export const isForData = (key: string): boolean =>
  key.startsWith(systemSecretsPrefix + keySecretName('')) || key === systemSecretsPrefix + scheduleSecret.name

/** What a restore knows. */
export interface DataView extends Omit<Search, 'secret'>, FoldersView {
  /** An entry's object, if it opens here. */
  readonly open: (entry: ReadEntry) => JsonObject | undefined
}

export class RestoredData {
  readonly #view: DataView
  readonly #entries: ReadonlyMap<string, ReadEntry>
  readonly #finder: DataFinder
  /** By the keys of claims. */
  readonly #found = new Map<string, Data>()
  /** Claims of an earlier run that still wait for their data. */
  readonly #resumed: RestoredVolume[] = []
  #used: ReadonlySet<string> | undefined
  /** The nodes for the claims of workloads that are pinned anew, by the keys of the claims. */
  readonly #pinned = new Map<string, string>()
  /** Those of the objects that are restored. */
  readonly images = new NamedImages()
  /** Claims that the backup has data of, and that are there. */
  readonly living: string[] = []
  /** Names the claims that come back without data, although the backup has volumes. */
  readonly notes: string[] = []
  readonly folders: RestoredFolders

  constructor(view: DataView) {
    this.#view = view
    const wanted = view.backup.entries.filter(({ key }) => isForData(key) || key.startsWith(volumesPrefix))
    this.#entries = new Map(wanted.map((entry) => [entry.key, entry]))
    this.#finder = new DataFinder({ ...view, secret: (name) => this.#fields(name) })
    this.folders = new RestoredFolders(view, (saved) => this.#finder.find(saved, undefined))
  }

  /** Looks for the data of the claims among the candidates; answers the candidates with the keys of what was found. */
  async find(selected: readonly Candidate[]): Promise<readonly Candidate[]> {
    const candidates = this.#repinned(selected)
    const { backup, store } = this.#view
    const has = (key: string): boolean => store.get(key) !== undefined
    const present = new Map(subjectsIn(store).map(({ claim, volume }) => [claim, volume]))
    await this.folders.plan(new Set(candidates.map(({ uid }) => uid)))
    for (const { key, object } of candidates.filter((candidate) => candidate.key.startsWith(claimsPrefix))) {
      const claim = key.slice(claimsPrefix.length)
      const saved = backup.volumes.find((volume) => volume.claim === claim)
      if (has(key)) {
        const copy = awaitedCopyOf(present.get(claim))
        if (copy !== undefined && this.#finder.renew(copy.holder)) this.#resumed.push({ claim, at: copy.at })
        else if (saved?.copy !== undefined) this.living.push(claim)
        continue
      }
      const volume = this.#volumeOf(object)
      // A claim that was waiting for its data itself goes on waiting for the same.
      const awaited = awaitedCopyOf(volume)
      const data = await this.#finder.find(
        saved ?? (awaited === undefined ? undefined : { claim, copy: awaited }),
        volume,
      )
      if (data !== undefined)
        this.#found.set(key, 'copy' in data ? { ...data, node: this.#nodeFor(key, volume) } : data)
      else if (
        backup.head.volumes !== undefined &&
        volume !== undefined &&
        (isOwnVolume(volume) || isImportedVolume(volume))
      )
        this.notes.push(`${claim} is left out of the backup, and begins empty unless its node has kept its data`)
    }
    const places = new Set([...this.#finder.used].map(({ name }) => systemSecretsPrefix + name))
    const keys = this.#keys().filter((one) => !has(one.key) && !candidates.some(({ key }) => key === one.key))
    // The Secret of a place has what opens it today, and is not set back.
    return [...keys, ...candidates.filter(({ key }) => !places.has(key))]
  }

  /** What was found for the claim under this key. */
  of(key: string): Data | undefined {
    return this.#found.get(key)
  }

  /** For people: what the claims under these keys get, and those that an earlier run has left waiting. */
  described(keys: readonly string[]): readonly RestoredVolume[] {
    const begun = keys.flatMap((key) => {
      const data = this.of(key)
      return data === undefined || 'missing' in data
        ? []
        : [{ claim: key.slice(claimsPrefix.length), at: data.copy.at, lack: data.lack }]
    })
    return [...this.#resumed, ...begun, ...this.folders.described()]
  }

  /** Brings back the images, which lie in the same places as the volumes. */
  async restoreImages(open: OpenImages | undefined, acts: boolean): Promise<RestoredImages> {
    if (open === undefined) return { notes: [], failed: [] }
    const { restoreImages } = await import('../images/restoring.ts')
    return restoreImages(await open(), this.images, { backup: this.#view.backup, places: this.#finder.places, acts })
  }

  /** Tells the peers where the copies are. */
  async savePlaces(client: Client): Promise<void> {
    for (const { name, fields } of this.#finder.used) await saveSecret(client, name, fields)
  }

  /** Pins workloads to the nodes that replace theirs. */
  #repinned(candidates: readonly Candidate[]): readonly Candidate[] {
    const replacements = this.folders.replacements()
    if (replacements.size === 0) return candidates
    return candidates.map((candidate) => {
      const { key, place, uid, owners } = candidate
      if (!hasPodSpec(place.resource)) return candidate
      const before = candidate.object
      const object = repinned(place.resource, before, (node) => replacements.get(node) ?? node)
      if (object === before) return candidate
      const [node, other] = pinsOf(place.resource, object)
      if (node !== undefined && other === undefined && owners.length === 0) {
        for (const claim of claimNamesOf(place.resource, object))
          this.#pinned.set(`${claimsPrefix}${place.namespace}/${claim}`, node)
        const remedy = 'Change that in its Compose file or manifest too'
        this.folders.notes.push(`${place.namespace}/${place.name} is pinned to ${node} from now on. ${remedy}`)
      }
      return { key, place, uid, owners, object }
    })
  }

  /** The node of the claim under this key; undefined if its Pod decides. */
  #nodeFor(key: string, volume: PersistentVolume | undefined): string | undefined {
    const chosen = this.#pinned.get(key) ?? this.folders.nodeFor(placeOf(key).namespace, volume && homeOf(volume))
    // One that no Pod would ask for is not left waiting on a place that may be gone by then.
    return chosen ?? (this.#isUsed(key.slice(claimsPrefix.length)) ? undefined : this.#view.peer)
  }

  /** The volume that the claim had, or its placeholder. */
  #volumeOf(claim: JsonObject): PersistentVolume | undefined {
    const name = stringIn(claim, 'spec', 'volumeName') || (awaitedBy(typed(claim)) ?? '')
    const volume = this.#object(volumesPrefix + encodeURIComponent(name))
    return volume === undefined ? undefined : typed(volume)
  }

  #keys(): readonly Candidate[] {
    const copies = [...this.#found.values(), ...this.folders.fills].flatMap((data) =>
      'copy' in data ? [data.copy] : [],
    )
    const keys = new Set(
      copies.map(({ repository }) => systemSecretsPrefix + keySecretName(keyOfRepository(repository))),
    )
    return [...keys].flatMap((key) => {
      const object = this.#object(key)
      return object === undefined ? [] : [{ key, place: placeOf(key), object, ...kinshipOf(object) }]
    })
  }

  /** Whether a Pod that had not ended had the claim. */
  #isUsed(claim: string): boolean {
    this.#used ??= new Set(
      this.#view.backup.entries
        .filter(({ key }) => key.startsWith(podsPrefix))
        .flatMap(({ key, object }) => {
          if (['Succeeded', 'Failed'].includes(stringIn(object, 'status', 'phase'))) return []
          return objectsIn(object, 'spec', 'volumes').map(
            (volume) => `${placeOf(key).namespace}/${stringIn(volume, 'persistentVolumeClaim', 'claimName')}`,
          )
        }),
    )
    return this.#used.has(claim)
  }

  #object(key: string): JsonObject | undefined {
    const entry = this.#entries.get(key)
    return entry === undefined ? undefined : this.#view.open(entry)
  }

  #fields(name: string): { readonly [name: string]: string } | undefined {
    const secret = this.#object(systemSecretsPrefix + name)
    return secret === undefined ? undefined : fieldsIn(secret)
  }
}
