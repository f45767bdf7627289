// Restores a copy on trial at the end of a round, when nothing else uses its repository.
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { timeMs } from '../../objects/times.ts'
import { copyDamaged, holderFailed } from '../errors.ts'
import { firstTrialAfterMs, trialExtractMs } from '../limits.ts'
import { holderWords, placeSecretOf } from '../model/names.ts'
import type { Repository } from '../model/record.ts'
import { afterTrial, isTrialDue, trialBytes, type TrialOutcome } from '../model/trial.ts'
import type { Draft } from './draft.ts'
import type { Destination, RoundOrder } from './types.ts'

function isDue({ trial, checks = 0, checkedAt }: Repository, nowMs: number): boolean {
  // Until its first check, `checkedAt` is when the repository was created.
  const isNew = checks === 0 && Math.abs(nowMs - (timeMs(checkedAt) ?? 0)) < firstTrialAfterMs
  return !isNew && isTrialDue(trial, nowMs)
}

/** The time of the last attempt, which sorts first if there was none. */
const triedAt = ({ trial }: Repository): string => trial?.failure?.at ?? trial?.passedAt ?? ''

/** Tries at most one of the round's copies, since the next round waits for it. Backups have trials of their own. */
export async function tryOneCopy(
  destinations: readonly Destination[],
  draft: Draft,
  { assignment, signal }: RoundOrder,
  clock: Clock,
): Promise<void> {
  const isMoving = assignment.requests.some(({ to }) => to !== undefined && placeSecretOf(to) === undefined)
  const [destination] = destinations
    .filter(({ holder }) => assignment.holders.includes(holder) && draft.isServed(holder))
    .filter((one) => isDue(draft.repository(one), clock.wallMs()))
    .sort((a, b) => triedAt(draft.repository(a)).localeCompare(triedAt(draft.repository(b))))
  if (isMoving || destination === undefined) return
  const record = (outcome: TrialOutcome): void =>
    draft.change(destination, { trial: afterTrial(draft.repository(destination).trial, outcome, clock.wallMs()) })
  try {
    const extracted = await destination.restic.restoreOnTrial(draft.newest(destination)?.id ?? '', trialBytes)
    if (extracted === 'nothing')
      throw holderFailed.make({ reason: `no file arrived within ${trialExtractMs / 1000} seconds` })
    record({ isSample: extracted === 'part' })
  } catch (error) {
    signal.throwIfAborted()
    const reason = messageOf(error)
    record({ reason })
    const message = `The trial restore from ${holderWords(destination.holder)} failed: ${reason}`
    if (copyDamaged.is(error)) await draft.damaged(destination, reason)
    else draft.tell('Warning', 'TrialRestoreFailed', message)
  }
}
