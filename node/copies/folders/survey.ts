// Tells a backup or a restore what is at a path of this node, and how large it is.
import { excluding, literalPattern } from '../../objects/volumes/exclusions.ts'
import { runCommand } from '../../platform/processes.ts'
import type { Survey, SurveyQuestion } from '../model/folders.ts'
import { locate } from './source.ts'
import { hasData } from './trees.ts'

/** Somebody waits at a terminal. */
const sizeTimeoutMs = 20_000

async function sizeOf(path: string, patterns: readonly string[]): Promise<number | undefined> {
  const options = patterns.map((one) => `--exclude=${one.startsWith('/') ? literalPattern(path) : ''}${one}`)
  // Files that vanish meanwhile make du fail, but its sum is still good.
  const { stdout } = await runCommand('du', ['-s', '-B1', ...options, '--', path], { timeoutMs: sizeTimeoutMs })
  const bytes = Number.parseInt(stdout, 10)
  return Number.isNaN(bytes) ? undefined : bytes
}

/** Rejects as `locate`. */
export async function surveyPath(question: SurveyQuestion, volumesDirectory: string): Promise<Survey> {
  const { path, type, exclude } = await locate(question.path, volumesDirectory)
  if (type === 'missing' || type === 'other') return { kind: type }
  const patterns = [...exclude, ...question.exclude]
  if (!(await hasData(Buffer.from(path), excluding(patterns)))) return { kind: 'empty', sizeBytes: 0 }
  return { kind: 'data', sizeBytes: question.wantsSize === true ? await sizeOf(path, patterns) : undefined }
}
