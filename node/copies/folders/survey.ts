// Tells a backup or a restore what is at a path of this node, and how large it is.
import { excluding } from '../../objects/volumes/exclusions.ts'
import type { Survey, SurveyQuestion } from '../model/folders.ts'
import { locate } from './source.ts'
import { diskUseOf, hasData } from './trees.ts'

/** Somebody waits at a terminal. */
const sizeTimeoutMs = 20_000

/** Rejects as `locate`. */
export async function surveyPath(question: SurveyQuestion, volumesDirectory: string): Promise<Survey> {
  const { path, type, exclude } = await locate(question.path, volumesDirectory)
  if (type === 'missing' || type === 'other') return { kind: type }
  const isExcluded = excluding([...exclude, ...question.exclude])
  if (!(await hasData(Buffer.from(path), isExcluded))) return { kind: 'empty', sizeBytes: 0 }
  if (question.wantsSize !== true) return { kind: 'data', sizeBytes: undefined }
  return { kind: 'data', sizeBytes: await diskUseOf(Buffer.from(path), isExcluded, AbortSignal.timeout(sizeTimeoutMs)) }
}
