// A program of its own, which staging.ts starts for one instant of one volume. It holds a list of the files to stage
// and blocks on the disk; the daemon must do neither.
import { answerQuestions } from '../answering.ts'
import { Passes, type PassReport, type PassScope } from './passes.ts'

/** A pass while the Pods run, the one while they are frozen, or the writing of the notes. */
export interface StagerStep {
  readonly step: 'live' | 'last' | 'note'
  readonly scope: PassScope
}

/** What came of a step. */
export interface StagerAnswer {
  readonly report?: PassReport
}

const [volume = ''] = process.argv.slice(2)
let passes: Passes | undefined

await answerQuestions(volume, async ({ step, scope }: StagerStep): Promise<StagerAnswer> => {
  passes ??= new Passes(volume, scope)
  if (step === 'live') return { report: passes.live() }
  if (step === 'last') passes.last()
  else passes.note()
  return {}
})
