// Moving a volume off a peer that lives, in two passes: the new volume is filled from a copy that is taken while the
// Pods run, and gets what has changed from a last one, which is asked for only when they have stopped. Pure.
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import {
  answersTo,
  type CopyRequest,
  failureOf,
  fillingFrom,
  fillingOf,
  instantsOf,
  replacedBy,
  requesting,
  requestsOf,
  runningOf,
  sourcesOf,
} from '../api.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { creating, failing, stopping, successorOf, switching, waiting } from './steps.ts'
import type { Attempt, ReplacingPlan, Sibling } from './types.ts'

/** Who asks for the copies of a move. */
export const mover = 'move'
/** A move ends when its copy has failed so often in a row. */
const copyTriesMost = 3
/** So many copies of the old volume are handed on, the newest. */
const inheritedMost = 100
const siblingLookMs = 1000

/** The request of a move that stands on the volume. */
export const moveRequestOf = (volume: PersistentVolume): CopyRequest | undefined =>
  requestsOf(volume).find(({ by }) => by === mover)

/** The next step of an attempt that has its place. */
export function planMove(attempt: Attempt): ReplacingPlan {
  const { volume, progress } = attempt
  const successor = successorOf(attempt)
  if (successor === undefined) return creating(attempt, [])
  const asked = moveRequestOf(volume)
  if (asked?.id.startsWith(`${progress.attempt}-`) !== true) return asking(attempt, 'first')
  const isLast =
    asked.id.startsWith(`${progress.attempt}-last-`) &&
    volume.metadata.annotations?.[replacedBy] === successor.metadata.name
  const isStill = !isLast && hasNoFirstPass(volume)
  const pass = isStill ? undefined : planPass(attempt, successor, asked, passWords(asked, isLast))
  if (pass !== undefined) return pass
  const done = `The volume has moved from ${progress.from} to ${progress.place}, with all its data.`
  if (isLast)
    return inheriting(attempt, successor) ?? planSiblings(attempt, hasLastPass) ?? switching(attempt, successor, done)
  return (
    planSiblings(attempt, hasFirstPass) ??
    stopping(attempt, successor) ?? { ...asking(attempt, 'last', isStill), needsStandstill: true }
  )
}

/**
 * Its peer cannot copy it while Pods write, most likely for want of room for a staging folder. It can once they have
 * stopped.
 */
function hasNoFirstPass(volume: PersistentVolume): boolean {
  const asked = moveRequestOf(volume)
  const failure = asked === undefined ? undefined : failureOf(volume, asked)
  return failure?.lacksInstant === true && failure.tries >= copyTriesMost
}

function passWords({ isStill }: CopyRequest, isLast: boolean): string {
  if (isStill === true) return 'it could not be copied while its Pods ran, so they wait for all of it'
  return isLast ? 'last pass' : 'first pass'
}

/** The volume's version makes the id one that no earlier copy answers. */
function asking({ volume, progress }: Attempt, pass: 'first' | 'last', isStill = false): ReplacingPlan {
  const id = `${progress.attempt}-${pass}-${volume.metadata.resourceVersion}`
  return {
    step: {
      kind: 'volume',
      volume,
      annotations: requesting({ by: mover, id, to: progress.place, keep: 2, isLast: pass === 'last', isStill }),
    },
  }
}

/** Undefined once the new volume holds the copy that answers the request. */
function planPass(
  attempt: Attempt,
  successor: PersistentVolume,
  asked: CopyRequest,
  pass: string,
): ReplacingPlan | undefined {
  const {
    volume,
    progress: { from, place },
  } = attempt
  const copy = answersTo(volume, asked).find(({ holder }) => holder === place)
  if (copy === undefined) {
    const failure = failureOf(volume, asked)
    if (failure !== undefined && failure.tries >= copyTriesMost)
      return failing(attempt, `${place} gets no copy of it (${failure.reason}).`)
    return waiting(attempt, `${pass}: ${from} sends the data to ${place}`)
  }
  if (sourcesOf(successor)[0]?.id !== copy.id)
    return { step: { kind: 'volume', volume: successor, annotations: fillingFrom([copy]) } }
  const filling = fillingOf(successor)
  if (filling?.state === 'filled')
    return filling.copy.id === copy.id ? undefined : failing(attempt, `${place} cannot unpack its last copy.`)
  if (filling?.state === 'failed') return failing(attempt, `${place} cannot unpack it (${filling.message}).`)
  return waiting(attempt, `${pass}: ${place} ${filling?.message ?? 'begins to unpack the data'}`)
}

/**
 * The new volume names the copies of the old one behind its own source, so they outlive the old one. Undefined once it
 * does.
 */
function inheriting({ volume, progress }: Attempt, successor: PersistentVolume): ReplacingPlan | undefined {
  const sources = sourcesOf(successor)
  const all = instantsOf(volume).flatMap(({ copies }) => copies)
  const elsewhere = all.filter(({ holder }) => holder !== progress.place).slice(0, inheritedMost)
  const spared = all.filter(({ setBackAt }) => setBackAt !== undefined)
  const ofRollbacks = [...Map.groupBy(spared, ({ setBackAt }) => setBackAt).values()]
  const beforeRollback = ofRollbacks.flatMap((copies) => copies.slice(0, inheritedMost))
  const inherited = new Set([...elsewhere, ...beforeRollback])
  if (sources.length > 1 || inherited.size === 0) return undefined
  return {
    step: {
      kind: 'volume',
      volume: successor,
      annotations: fillingFrom([...sources, ...inherited]),
    },
  }
}

/**
 * A Pod needs all its volumes on one peer: neither is it stopped, nor does one of them go, before the others are as
 * far.
 */
function planSiblings(attempt: Attempt, isAsFar: (sibling: Sibling) => boolean): ReplacingPlan | undefined {
  const { siblings, progress } = attempt
  const behind = siblings.filter(({ volume }) => homeOf(volume) === progress.from)
  const staying = behind.find(({ claim }) => runningOf(claim) === undefined)
  if (staying !== undefined)
    return failing(attempt, `its Pod also uses the claim ${staying.claim.metadata.name}, which does not move.`)
  const late = behind.find((sibling) => !isAsFar(sibling))
  return late === undefined
    ? undefined
    : {
        ...waiting(attempt, `waiting for the claim ${late.claim.metadata.name} of the same Pod`),
        againAfterMs: siblingLookMs,
      }
}

function hasFirstPass(sibling: Sibling): boolean {
  const successor = successorOf(sibling)
  if (successor === undefined) return false
  const isClosed = sibling.volume.metadata.annotations?.[replacedBy] === successor.metadata.name
  return isClosed || hasNoFirstPass(sibling.volume) || fillingOf(successor)?.state === 'filled'
}

function hasLastPass(sibling: Sibling): boolean {
  const successor = successorOf(sibling)
  const filling = successor === undefined ? undefined : fillingOf(successor)
  const asked = moveRequestOf(sibling.volume)
  return (
    asked?.isLast === true &&
    filling?.state === 'filled' &&
    answersTo(sibling.volume, asked).some(({ id }) => id === filling.copy.id)
  )
}
