// Coming back: the claim gets a volume that is filled from a copy, or one that was set aside. The Pods run on with the
// old volume, if they can, until the new one is complete. Pure.
import { keyOf } from '../../client/object-cache.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { type Choice, choiceOf, type Copy, fillingOf, instantOf, instantsOf, newest, sourcesOf } from '../api.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { creating, failing, stopping, successorOf, switching, waiting } from './steps.ts'
import type { Attempt, ReplacingPlan, ReplacingView } from './types.ts'

/** Nobody is there to choose when a claim comes back by itself: so many instants are tried, the newest first. */
const instantsTriedMost = 5

/** Why the source of a request stands for nothing. */
export function noChoice({ claim }: ReplacingView, source: string): string {
  const what =
    source === newest
      ? 'it has no copy that is whole'
      : `${source} is neither a copy of it nor a volume that it has set aside`
  return `${what}. See: shoal volume copies ${keyOf(claim)}`
}

/** The next step of an attempt that has its place. */
export function planRecovery(attempt: Attempt): ReplacingPlan {
  const { claim, meant, request } = attempt
  const successor = successorOf(attempt)
  if (successor !== undefined) return planFilled(attempt, successor)
  const choice = choiceOf(claim, meant, request.source)
  if (choice === undefined) return failing(attempt, noChoice(attempt, request.source))
  if (choice.kind === 'copy') return creating(attempt, sourcesFor(attempt, choice))
  return finishing(
    attempt,
    choice.volume,
    `The claim has its volume ${choice.volume.metadata.name} on ${homeOf(choice.volume)} again.`,
  )
}

/** All copies of an instant are tried, first one that lies where it is needed. */
function sourcesFor(
  { request, volume, progress }: Attempt,
  { instant }: Extract<Choice, { kind: 'copy' }>,
): readonly Copy[] {
  const instants = request.because === 'peer-loss' ? instantsOf(volume).slice(0, instantsTriedMost) : [instant]
  const isFar = (copy: Copy): number => Number(copy.holder !== progress.place)
  return instants.flatMap(({ copies }) => copies.toSorted((a, b) => isFar(a) - isFar(b)))
}

function planFilled(attempt: Attempt, successor: PersistentVolume): ReplacingPlan {
  const { claim, progress, request } = attempt
  const filling = fillingOf(successor)
  if (filling === undefined) return waiting(attempt, `waiting for ${progress.place} to read the copy`)
  if (filling.state === 'working') return waiting(attempt, `${progress.place} ${filling.message}`)
  if (filling.state === 'failed') {
    const remedy =
      request.because === undefined
        ? `Try again when its holders are back, or choose an older one: shoal volume copies ${keyOf(claim)}`
        : 'It is tried again.'
    return failing(attempt, `the copy cannot be read (${filling.message}). ${remedy}`)
  }
  const [wanted = filling.copy] = sourcesOf(successor)
  const isOlder = instantOf(filling.copy) !== instantOf(wanted)
  const older = isOlder ? ' Newer copies could not be read.' : ''
  return finishing(
    attempt,
    successor,
    `The claim goes on from the copy of ${filling.copy.at}, on ${progress.place}. It lacks what was written since.${older}`,
  )
}

function finishing(attempt: Attempt, successor: PersistentVolume, outcome: string): ReplacingPlan {
  const message = `${outcome} The volume ${attempt.volume.metadata.name} on ${attempt.progress.from} is set aside.`
  return stopping(attempt, successor) ?? { ...switching(attempt, successor, message), needsStandstill: true }
}
