// How a node is told to restore a host folder, and what it reports about one. Pure.
import { isTrue, numberIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import { fillModeAnnotation, type FillMode } from '../../objects/volumes/host-folders.ts'
import { filling } from '../../objects/volumes/replacement.ts'
import { copiedAt } from '../../objects/volumes/snapshots.ts'
import { type Copy, fillingFrom } from './copies.ts'
import { storedIn, storedText } from './stored.ts'

const folderFillAnnotation = 'shoal.dev/folder-fill'

/** One restore of a folder. */
export interface FolderFill {
  /** Tells it from other restores, and is part of the name under which the old contents are set aside. */
  readonly id: string
  readonly mode: FillMode
  /** What the copy leaves out. Such files stay where they are. */
  readonly exclude: readonly string[]
}

/** The patch of annotations that starts the restore. */
export const fillingFolder = (
  copy: Copy,
  { mode, ...rest }: FolderFill,
): { readonly [name: string]: string | null } => ({
  ...fillingFrom([copy]),
  [folderFillAnnotation]: storedText(rest),
  [fillModeAnnotation]: mode,
  [filling]: null,
  [copiedAt]: null,
})

/** The restore that a folder's volume asks for. An unknown mode replaces nothing. */
export function folderFillOf(volume: PersistentVolume): FolderFill {
  const value = storedIn(volume, folderFillAnnotation)
  const mode = volume.metadata.annotations?.[fillModeAnnotation]
  return {
    id: stringIn(value, 'id').replace(/[^\w-]/g, '-'),
    mode: mode === 'prepare' || mode === 'replace' ? mode : 'if-empty',
    exclude: stringsIn(value, 'exclude'),
  }
}

/** Where a node takes a `SurveyQuestion`, beside the repositories that it holds. */
export const surveyRoute = 'host-folder'

/** Asks a node about one of its paths. */
export interface SurveyQuestion {
  readonly path: string
  readonly exclude: readonly string[]
  readonly wantsSize?: boolean
}

/** What is at a path of a node, apart from excluded files. */
export interface Survey {
  /** `other` is no data: a socket, a device, or a link to a system folder. */
  readonly kind: 'missing' | 'empty' | 'data' | 'other'
  /** Absent if it was not asked for, or took too long. */
  readonly sizeBytes?: number | undefined
}

/** Asks a node. Rejects with a ShoalError if the node or the path's disk is unavailable. */
export type SurveyFolder = (node: string, question: SurveyQuestion) => Promise<Survey>

/** The question that this JSON says. */
export const surveyQuestionIn = (value: Json | undefined): SurveyQuestion => ({
  path: stringIn(value, 'path'),
  exclude: stringsIn(value, 'exclude'),
  wantsSize: isTrue(value, 'wantsSize'),
})

/** The answer that this JSON says. What cannot be read counts as data, which is backed up and never overwritten. */
export function surveyIn(value: Json | undefined): Survey {
  const kind = stringIn(value, 'kind')
  const isKnown = kind === 'missing' || kind === 'empty' || kind === 'other'
  return { kind: isKnown ? kind : 'data', sizeBytes: numberIn(value, 'sizeBytes') }
}
