// A program of its own, which staging.ts starts for one instant of one volume. Each line of its input names a step, and
// is answered by a line of JSON. It holds a list of all the volume's files and blocks on the disk; the daemon must do
// neither.
import { createInterface } from 'node:readline'
import { messageOf } from '../../../../base/errors.ts'
import { failureCode } from '../../../../platform/failures.ts'
import { type InstantRefusal, noInstant } from '../errors.ts'
import { Passes, type PassReport } from './passes.ts'

/** A pass while the Pods run, the one while they are frozen, and the writing of the notes. */
export type Step = 'live' | 'last' | 'note'

/** What came of a step. */
export interface Answer {
  readonly report?: PassReport
  readonly refusal?: InstantRefusal
}

const [volume = ''] = process.argv.slice(2)
let passes: Passes | undefined

function answer(step: string): Answer {
  try {
    passes ??= new Passes(volume)
    if (step === 'live') return { report: passes.live() }
    if (step === 'last') passes.last()
    else passes.note()
    return {}
  } catch (error) {
    if (noInstant.is(error)) return { refusal: error.details }
    return {
      refusal: { volume, obstacle: failureCode(error) === 'ENOSPC' ? 'room' : 'other', reason: messageOf(error) },
    }
  }
}

for await (const step of createInterface({ input: process.stdin }))
  process.stdout.write(`\n${JSON.stringify(answer(step))}\nanswered.\n`)
