// Decides which claims and host folders go into a backup, and reports that beforehand with their sizes.
import { hostFoldersLevel } from '../../../protocol/base/levels.ts'
import type { BackupSource } from '../../base/control.ts'
import { ShoalError } from '../../base/errors.ts'
import type { Survey, SurveyFolder, SurveyQuestion } from '../../copies/api.ts'
import { folderReportOf } from '../../objects/volumes/deleted.ts'
import { folderTitle, type UsedFolder } from '../../objects/volumes/host-folders.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { volumesTooEarly } from '../errors.ts'
import { nodeNamed, volumesNamed } from './objects.ts'
import { lastingSubjects } from './transient.ts'
import { exclusionsIn, isDefaultSelection, nestedIn, type Selection } from '../volumes/selection.ts'
import { isNodeTie } from '../volumes/sources.ts'
import { folderUses, usedFolders } from '../folders/discovery.ts'
import { folderVolumeName, storedObjects } from '../folders/volumes.ts'

/** The state, and the way to ask nodes about their folders. */
export interface SurveyParts {
  readonly store: StateReader
  readonly survey?: SurveyFolder | undefined
}

/** A host folder of a project. */
export interface PlannedFolder extends UsedFolder {
  /** Undefined if all of it is left out, or if it is no data. */
  readonly exclude: readonly string[] | undefined
  readonly survey: Survey | undefined
}

/** Throws SHOAL_VOLUMES_TOO_EARLY while a node would ignore host folders and exclusions. */
export function checkFoldersLevel(store: StateReader): void {
  const level = agreedLevel(store)
  if (level < hostFoldersLevel) throw volumesTooEarly.make({ level, needed: hostFoldersLevel })
}

/** The same, unless the selection needs neither. */
export function checkSelectionLevel(store: StateReader, selection: Selection): void {
  if (!isDefaultSelection(selection)) checkFoldersLevel(store)
}

/** Undefined if the node cannot tell. The copy or restore that follows reports the cause. */
export async function surveyOn(
  parts: SurveyParts,
  node: string,
  question: SurveyQuestion,
): Promise<Survey | undefined> {
  try {
    return await parts.survey?.(node, question)
  } catch (error) {
    if (!(error instanceof ShoalError)) throw error
    return undefined
  }
}

/** The folder's name in each of its projects. */
export const titlesOf = (folder: UsedFolder): readonly string[] =>
  folder.namespaces.map((namespace) => folderTitle(namespace, folder))

/** All host folders of projects, with what the patterns leave out. */
export function planFolders(
  parts: SurveyParts,
  patterns: readonly string[],
  wantsSize = false,
): Promise<readonly PlannedFolder[]> {
  const folders = usedFolders(folderUses(storedObjects(parts.store)))
  async function plan(folder: UsedFolder): Promise<PlannedFolder> {
    const chosen = exclusionsIn(folder.path, patterns)
    if (chosen === undefined) return { ...folder, exclude: undefined, survey: undefined }
    const exclude = [...chosen, ...nestedIn(folder, folders)]
    const survey = await surveyOn(parts, folder.node, { path: folder.path, exclude, wantsSize })
    // One that was backed up before and is no folder now must fail, or retention would drop its last copy.
    const isNew = volumesNamed(parts.store, folderVolumeName(folder)).length === 0
    const isNoData = isNew && (survey?.kind === 'other' || survey?.kind === 'missing')
    return { ...folder, survey, exclude: isNoData ? undefined : exclude }
  }
  return Promise.all(folders.map(plan))
}

/** The claims and folders that a backup could include. Throws SHOAL_VOLUMES_TOO_EARLY. */
export async function listSources(parts: SurveyParts, selection: Selection): Promise<readonly BackupSource[]> {
  const { store } = parts
  checkSelectionLevel(store, selection)
  const claims = lastingSubjects(store)
    .filter((subject) => !isNodeTie(subject))
    .map(({ claim, volume }) => {
      const node = homeOf(volume) ?? ''
      const sizeBytes = folderReportOf(nodeNamed(store, node))?.sizes.get(volume.metadata.name ?? '')
      return { name: claim, node, namespaces: claim.split('/', 1), sizeBytes }
    })
  const planned = agreedLevel(store) < hostFoldersLevel ? [] : await planFolders(parts, selection.exclude, true)
  const folders = planned
    .filter(({ survey }) => survey?.kind !== 'other')
    .map(({ path, node, namespaces, survey }) => ({ name: path, node, namespaces, sizeBytes: survey?.sizeBytes }))
  return [...claims, ...folders]
}
