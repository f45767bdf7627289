// The program's side of confined-program.ts: each line of its input is a question in JSON, and gets one answer.
import { createInterface } from 'node:readline'
import { messageOf } from '../../../base/errors.ts'
import { failureCode } from '../../../platform/failures.ts'
import { type InstantRefusal, noInstant } from './errors.ts'

/** An answer, or why there is none. */
export type Reply<Answer> = { readonly answer: Answer } | { readonly refusal: InstantRefusal }

function refusalOf(volume: string, error: unknown): InstantRefusal {
  if (noInstant.is(error)) return error.details
  return { volume, obstacle: failureCode(error) === 'ENOSPC' ? 'room' : 'other', reason: messageOf(error) }
}

/** Resolves when the input ends. */
export async function answerQuestions<Question, Answer>(
  volume: string,
  answerTo: (question: Question) => Promise<Answer>,
): Promise<void> {
  for await (const line of createInterface({ input: process.stdin })) {
    const question: Question = JSON.parse(line)
    const reply: Reply<Answer> = await answerTo(question).then(
      (answer) => ({ answer }),
      (error: unknown) => ({ refusal: refusalOf(volume, error) }),
    )
    process.stdout.write(`\n${JSON.stringify(reply)}\nanswered.\n`)
  }
}
