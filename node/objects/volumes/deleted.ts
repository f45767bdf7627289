// What a peer says on its Node about the folders of its volumes: how large each is, and which ones of deleted volumes
// it keeps for `shoal undo`. It stands there so that it is known while the peer is away. A guest writes it too, so
// nothing in it is taken on trust. Pure.
import { numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../access.ts'
import type { Node } from '../generated/core-v1.ts'
import type { Json } from '../json.ts'

/** On a Node: a FolderReport, as JSON. */
export const folderReportAnnotation = 'shoal.dev/volume-folders'
/** On a Node: the kept folders that are to be removed now, by `purgeKeyOf`, with commas between them. */
export const purgeAnnotation = 'shoal.dev/purge-volumes'
/**
 * On a volume that `shoal undo` made again: its folder has data already. If the folder is missing, no Pod gets an empty
 * one.
 */
export const undeletedAnnotation = 'shoal.dev/undeleted'
/**
 * On a volume that nobody will want back, as that of a Pod's own claim or what a move has left: its folder goes with it
 * at once.
 */
export const notKeptAnnotation = 'shoal.dev/not-kept'

const reportVersion = 1

/** The folder of a volume that was deleted. */
export interface DeletedVolume {
  readonly volume: string
  /** `namespace/name` of the claim that it had. */
  readonly claim: string
  readonly deletedMs: number
}

/** What one peer says. */
export interface FolderReport {
  /** Bytes on disk by the name of the volume, kept ones included. One that was not measured yet is missing. */
  readonly sizes: ReadonlyMap<string, number>
  /** The volumes that had a folder and have none now, as on a disk that is not mounted. */
  readonly missing?: readonly string[]
  /** Oldest first. */
  readonly deleted: readonly DeletedVolume[]
  /** Where the peer's journal of changes begins. Only said while some peer keeps a folder. */
  readonly journalSinceMs: number | undefined
}

/** The value of the annotation; undefined if there is nothing to say. */
export function folderReportText({ sizes, missing = [], deleted, journalSinceMs }: FolderReport): string | undefined {
  if (sizes.size + missing.length + deleted.length === 0 && journalSinceMs === undefined) return undefined
  return JSON.stringify({
    version: reportVersion,
    sizes: Object.fromEntries([...sizes].sort(([a], [b]) => (a < b ? -1 : 1))),
    missing: missing.length === 0 ? undefined : missing,
    deleted: deleted.map(({ volume, claim, deletedMs }) => ({ volume, claim, deletedMs })),
    journalSinceMs,
  })
}

function parsed(text: string | undefined): Json | undefined {
  try {
    return text === undefined ? undefined : JSON.parse(text)
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** The last moment that a Date can hold. */
const latestMs = 8.64e15
const volumeName = /^[a-z0-9][a-z0-9.-]{0,252}$/
const claimName = /^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,253}$/

/** A kept folder as it was written down; undefined if it is none. */
export function deletedVolumeIn(json: Json | undefined): DeletedVolume | undefined {
  const volume = stringIn(json, 'volume')
  const claim = stringIn(json, 'claim')
  const deletedMs = numberIn(json, 'deletedMs') ?? -1
  const isSound = volumeName.test(volume) && claimName.test(claim) && deletedMs >= 0 && deletedMs < latestMs
  return isSound ? { volume, claim, deletedMs } : undefined
}

function readReport(text: string | undefined): FolderReport | undefined {
  const json = parsed(text)
  if (numberIn(json, 'version') !== reportVersion) return undefined
  const sizes = new Map<string, number>()
  for (const [name, bytes] of Object.entries(objectIn(json, 'sizes'))) {
    if (typeof bytes === 'number' && Number.isSafeInteger(bytes) && bytes >= 0) sizes.set(name, bytes)
  }
  const deleted = objectsIn(json, 'deleted').flatMap((one) => deletedVolumeIn(one) ?? [])
  const missing = stringsIn(json, 'missing')
  const journalSinceMs = numberIn(json, 'journalSinceMs')
  return { sizes, deleted, journalSinceMs, ...(missing.length === 0 ? {} : { missing }) }
}

/** Nodes are never changed in place, so each is read once. */
const known = new WeakMap<Node, FolderReport | undefined>()

/** What the peer of this Node says; undefined if it says nothing, as one without volumes or of an older version. */
export function folderReportOf(node: Node | undefined): FolderReport | undefined {
  if (node === undefined) return undefined
  if (!known.has(node)) known.set(node, readReport(node.metadata.annotations?.[folderReportAnnotation]))
  return known.get(node)
}

/** Names one deletion: a volume that came back and was deleted again is another. */
export const purgeKeyOf = ({ volume, deletedMs }: DeletedVolume): string => `${volume}@${deletedMs}`

/** The keys of the folders that somebody wants removed from this Node. */
export function purgeKeysOf(node: Node | undefined): readonly string[] {
  const text = node?.metadata.annotations?.[purgeAnnotation] ?? ''
  return text.split(',').filter((key) => key !== '')
}

/** The folders of this Node that can come back. */
export function keptOn(node: Node | undefined): readonly DeletedVolume[] {
  const purged = new Set(purgeKeysOf(node))
  return (folderReportOf(node)?.deleted ?? []).filter((one) => !purged.has(purgeKeyOf(one)))
}

/** Whether a volume of this name was deleted, and `shoal undo` can still bring it back. */
export const isKeptForUndo = (volume: string, nodes: readonly Node[]): boolean =>
  nodes.some((node) => keptOn(node).some((one) => one.volume === volume))
