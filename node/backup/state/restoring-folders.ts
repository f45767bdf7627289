// The part of a restore that brings back host folders. It orders them filled before any workload is written, so that
// their Pods wait. A folder with contents is left alone.
import type { RestoredVolume } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { type Copy, folderFillOf, sourcesOf } from '../../copies/api.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { awaitedFolder, folderIn, type UsedFolder } from '../../objects/volumes/host-folders.ts'
import { badReplacement, dataMissing } from '../errors.ts'
import type { Backup, BackupVolume } from '../file/types.ts'
import type { Data } from '../restoring/data.ts'
import { typed } from '../restoring/volumes.ts'
import { nodeNamed, volumesNamed } from './objects.ts'
import { checkFoldersLevel, surveyOn, type SurveyParts, titlesOf } from './contents.ts'
import { folderUses, type ObjectsUnder } from '../folders/discovery.ts'
import { type Placed, placeFolders } from '../folders/placing.ts'
import { folderVolumeName, orderFill, storedObjects } from '../folders/volumes.ts'

/** What the restore of folders goes by. */
export interface FoldersView extends SurveyParts {
  readonly backup: Backup
  /** The node that restores. */
  readonly peer: string
  readonly nowMs: number
  /** Each is `OLD=NEW`. */
  readonly nodes?: readonly string[] | undefined
  readonly skipsFolders?: boolean | undefined
  /** Folders whose data is not found begin empty. */
  readonly withoutVolumes?: boolean | undefined
}

/** A folder on its present node, with its entry in the backup. */
export interface SavedFolder {
  readonly title: string
  readonly folder: UsedFolder
  readonly saved: BackupVolume
}

type FindData = (saved: BackupVolume) => Promise<Data | undefined>

function objectsOf({ entries }: Backup): ObjectsUnder {
  return <T>(prefix: string) =>
    entries.filter(({ key }) => key.startsWith(`/registry/${prefix}`)).map(({ object = {} }) => typed<T>(object))
}

/** The folders of one restore. */
export class RestoredFolders {
  readonly #view: FoldersView
  readonly #findData: FindData
  #placed: readonly Placed[] = []
  /** Those that get their data. */
  readonly fills: (SavedFolder & { readonly copy: Copy })[] = []
  /** Those that the backup has data of, and that keep their contents. */
  readonly occupied: SavedFolder[] = []
  readonly notes: string[] = []
  readonly failed: string[] = []

  constructor(view: FoldersView, findData: FindData) {
    this.#view = view
    this.#findData = findData
  }

  /**
   * Plans the folders of the workloads with these uids. Throws SHOAL_VOLUME_DATA_MISSING, SHOAL_VOLUMES_TOO_EARLY and
   * SHOAL_BAD_NODE_REPLACEMENT.
   */
  async plan(restored: ReadonlySet<string>): Promise<void> {
    const { backup, store, peer } = this.#view
    const replacements = this.replacements()
    const uses = folderUses(objectsOf(backup)).filter(({ user }) => restored.has(user))
    if (uses.length === 0 || this.#view.skipsFolders === true) return
    this.#placed = placeFolders({
      wanted: uses,
      saved: backup.volumes.flatMap(({ claim }) => folderIn(claim) ?? []),
      present: folderUses(storedObjects(store)),
      hasNode: (name) => this.#hasNode(name),
      replacements,
      self: peer,
    })
    for (const placed of this.#placed) await this.#planOne(placed)
    if (this.fills.length > 0) checkFoldersLevel(store)
  }

  /** The nodes that the user has chosen for those that are gone. Throws SHOAL_BAD_NODE_REPLACEMENT. */
  replacements(): ReadonlyMap<string, string> {
    return new Map(this.#view.nodes?.map((given) => this.#replacementIn(given)))
  }

  /** The node for a project's claims that were on `home`: they stay with its folders. */
  nodeFor(namespace: string, home: string | undefined): string | undefined {
    const node = this.#placed.find(({ before }) => before.node === home && before.namespaces.includes(namespace))?.node
    return node !== undefined && this.#hasNode(node) ? node : undefined
  }

  /** The folders that the command waits for. */
  described(): readonly RestoredVolume[] {
    return this.fills
      .filter(({ folder }) => this.#hasNode(folder.node))
      .map(({ title, copy, saved }) => ({ claim: title, at: copy.at, lack: saved.lack }))
  }

  /** Has the nodes fill them. What an earlier run has begun with the same copy goes on. */
  async order(client: Client): Promise<void> {
    for (const { folder, copy, saved } of this.fills) {
      const volume = this.#underWay(folder)
      const isBegun = volume !== undefined && sourcesOf(volume)[0]?.id === copy.id
      const fill = { id: String(this.#view.nowMs), mode: 'if-empty', exclude: saved.exclude ?? [] } as const
      await orderFill(client, folder, copy, isBegun ? folderFillOf(volume) : fill)
    }
  }

  /** The folder's volume, if an earlier restore has left it waiting or half filled. */
  #underWay(folder: UsedFolder): PersistentVolume | undefined {
    const volumes = volumesNamed(this.#view.store, folderVolumeName(folder))
    return volumes.find((volume) => awaitedFolder([volume], folder) !== undefined)
  }

  #hasNode(name: string): boolean {
    return nodeNamed(this.#view.store, name) !== undefined
  }

  #replacementIn(given: string): readonly [string, string] {
    const [, old = '', next = ''] = /^([^=]+)=(.+)$/.exec(given) ?? []
    if (this.#hasNode(old) || !this.#hasNode(next)) throw badReplacement.make({ given })
    return [old, next]
  }

  async #planOne({ before, node }: Placed): Promise<void> {
    const { backup, store } = this.#view
    const folder = { ...before, node }
    const [[formerTitle = ''], [title = '']] = [titlesOf(before), titlesOf(folder)]
    const saved = backup.volumes.find(({ claim }) => claim === formerTitle)
    const survey = await surveyOn(this.#view, node, { path: folder.path, exclude: saved?.exclude ?? [] })
    if (saved === undefined) {
      if (survey?.kind !== 'data' && survey?.kind !== 'other') this.#noteUnsaved(title, formerTitle)
      return
    }
    const elsewhere = `To restore it on another node, add --node ${before.node}=NODE`
    const isRival = (other: SavedFolder): boolean => folderVolumeName(other.folder) === folderVolumeName(folder)
    if ([...this.fills, ...this.occupied].some(isRival)) {
      this.failed.push(`${formerTitle}: on ${node}, that path has the data of another node. ${elsewhere}`)
      return
    }
    if (survey?.kind === 'data' && this.#underWay(folder) === undefined) {
      const isForeign = node !== before.node && volumesNamed(store, folderVolumeName(folder)).length === 0
      const remedy = `to replace them, restore with --namespace ${folder.namespaces[0]} --replace-data`
      const lines = isForeign ? this.failed : this.notes
      lines.push(`${title} is not empty, and keeps its contents; ${remedy}`)
      this.occupied.push({ title, folder, saved })
      return
    }
    if (!this.#hasNode(node)) this.failed.push(`${title} is restored when a node named ${node} joins. ${elsewhere}`)
    else if (survey === undefined) this.notes.push(`${title} is filled only if it is empty`)
    await this.#planFill({ title, folder, saved })
  }

  async #planFill(wanted: SavedFolder): Promise<void> {
    const data = await this.#findData(wanted.saved)
    if (data === undefined) return
    if ('copy' in data) this.fills.push({ ...wanted, copy: data.copy })
    else if (this.#view.withoutVolumes === true) this.notes.push(`${wanted.title} begins empty: ${data.missing}`)
    else throw dataMissing.make({ claims: 1, first: wanted.title, reason: data.missing })
  }

  #noteUnsaved(title: string, formerTitle: string): void {
    const { backup, withoutVolumes = false } = this.#view
    const isOmitted = backup.omitted?.includes(formerTitle) === true
    const text = `${title} begins empty: the backup ${isOmitted ? 'leaves it out' : 'was made without --host-folders'}`
    if (isOmitted || withoutVolumes || backup.head.volumes === undefined) this.notes.push(text)
    else this.failed.push(`${text}. Copy its files there, or accept that with --without-volumes`)
  }
}
