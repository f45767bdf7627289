// How far a claim's request for another volume is. The controller writes it on the claim, and the scheduler adds the
// place. Whoever may change the claim can write it too, so it holds nothing that a request could not say as well. Pure.
import { stringIn, stringsIn } from '../../../objects/access.ts'
import type { PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'
import { timeMs } from '../../../objects/times.ts'
import { replaceProgress } from '../../../objects/volumes/replacement.ts'
import { readNote, writeNote } from './notes.ts'
import { type Request, requestOf } from './request.ts'

/** After an attempt that failed, neither a drain nor a lost peer begins the next for so long. */
const restMs = 60_000

export interface Progress {
  readonly state: 'running' | 'done' | 'failed'
  /** For people: what happens now, or what it came to. */
  readonly message: string
  /** When it began or ended. */
  readonly at: string
  /** The request that it is about, as `requestText` has it. */
  readonly request: string
  /** Digits that tell this attempt from earlier ones. */
  readonly attempt: string
  /** The peer of the old volume. */
  readonly from: string
  /** For the scheduler: the one peer that will do, or empty. */
  readonly only: string
  /** For the scheduler: peers to try first, the best first. */
  readonly preferred: readonly string[]
  /** From the scheduler: the peer of the new volume, or empty. */
  readonly place: string
  /** From the scheduler: why no peer will do, or empty. */
  readonly noPlace: string
}

/** A text that changes when the request does. */
export const requestText = ({ volume, source, peer = '' }: Request): string => `${volume} ${source} ${peer}`.trimEnd()

/** The annotation that says this. */
export const progressAnnotation = (progress: Progress): { readonly [name: string]: string } => ({
  [replaceProgress]: writeNote(progress),
})

/** What the claim says of its last request, or undefined. */
export function progressOf(claim: PersistentVolumeClaim): Progress | undefined {
  const note = readNote(claim.metadata.annotations?.[replaceProgress])
  const text = (field: string): string => stringIn(note, field)
  const state = text('state')
  if (state !== 'running' && state !== 'done' && state !== 'failed') return undefined
  if (!/^\d{1,20}$/.test(text('attempt'))) return undefined
  return {
    state,
    message: text('message'),
    at: text('at'),
    request: text('request'),
    attempt: text('attempt'),
    from: text('from'),
    only: text('only'),
    preferred: stringsIn(note, 'preferred'),
    place: text('place'),
    noPlace: text('noPlace'),
  }
}

/** The progress of the request that stands on the claim now, once the controller has taken it up. */
export function runningOf(claim: PersistentVolumeClaim): Progress | undefined {
  const request = requestOf(claim)
  const progress = request === undefined ? undefined : progressOf(claim)
  return request !== undefined && progress?.state === 'running' && progress.request === requestText(request)
    ? progress
    : undefined
}

/** The name of the volume that an attempt makes. */
export const successorName = (claim: PersistentVolumeClaim, { attempt }: Progress): string =>
  `pvc-${claim.metadata.uid}-${attempt}`

/** Whether the claim's last attempt failed a moment ago. */
export function isResting(claim: PersistentVolumeClaim, nowMs: number): boolean {
  const progress = progressOf(claim)
  return progress?.state === 'failed' && Math.abs(nowMs - (timeMs(progress.at) ?? 0)) < restMs
}
