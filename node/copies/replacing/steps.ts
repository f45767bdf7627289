// The steps that coming back and moving have in common: saying how far an attempt is, making the new volume, having the
// Pods stop, and the one write that gives the claim its new volume. Pure.
import { timestamp } from '../../base/clock.ts'
import type { PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { ownProvisioner } from '../../objects/volumes/classes.ts'
import {
  type Copy,
  current,
  fillingFrom,
  moveFinalizer,
  moving,
  notAsking,
  previousVolume,
  progressAnnotation,
  replacedBy,
  replaces,
  runningOf,
  successorName,
} from '../api.ts'
import { volumeFor } from '../../controllers/persistent-volume/provisioning.ts'
import { warn } from '../../controllers/persistent-volume/types.ts'
import type { Attempt, ReplacingPlan, Sibling } from './types.ts'

const messageMostChars = 1000

/** What a guest has said is part of some messages, which end up on people's terminals. */
const tamed = (text: string): string => text.replace(/\p{Cc}+/gu, ' ').slice(0, messageMostChars)

/** Whether containers of the Pod may run. One whose kubelet has had its last word may still be held by a finalizer. */
export function mayRun(pod: Pod): boolean {
  const isOver = pod.metadata.deletionTimestamp !== undefined && pod.metadata.deletionGracePeriodSeconds === 0
  return (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod) && !isOver
}

/** The volume that the claim's running attempt has made, if it has. */
export function successorOf({ claim, meant }: Sibling): PersistentVolume | undefined {
  const progress = runningOf(claim)
  return progress === undefined
    ? undefined
    : meant.find(({ metadata }) => metadata.name === successorName(claim, progress))
}

/** There is nothing to do but wait for this. */
export function waiting({ progress }: Attempt, text: string): ReplacingPlan {
  const message = tamed(text)
  return progress.message === message
    ? {}
    : { step: { kind: 'claim', annotations: progressAnnotation({ ...progress, message }) } }
}

/** The attempt ends, and the claim keeps its volume. */
export function failing({ progress, request, nowMs }: Attempt, reason: string): ReplacingPlan {
  const message = `The volume ${request.source === current ? `stays on ${progress.from}` : 'was not replaced'}: ${tamed(reason)}`
  const ended = progressAnnotation({ ...progress, state: 'failed', message, at: timestamp(nowMs) })
  return { step: { kind: 'claim', annotations: { ...notAsking, ...ended } }, tell: warn('VolumeNotReplaced', message) }
}

/** Makes the attempt's volume: like the old one, on the peer that the scheduler has chosen. */
export function creating(attempt: Attempt, copies: readonly Copy[]): ReplacingPlan {
  const { claim, volume, progress, nodes } = attempt
  const node = nodes.find(({ metadata }) => metadata.name === progress.place)
  if (node === undefined) return failing(attempt, `there is no node ${progress.place}.`)
  // The class may be another by now, or gone.
  const like = {
    metadata: { name: volume.spec?.storageClassName },
    provisioner: ownProvisioner,
    reclaimPolicy: volume.spec?.persistentVolumeReclaimPolicy,
  }
  const made = volumeFor(claim, like, node, successorName(claim, progress))
  const annotations = { ...made.metadata.annotations, ...fillingFrom(copies), [replaces]: volume.metadata.name ?? '' }
  return {
    step: {
      kind: 'create',
      volume: { ...made, metadata: { ...made.metadata, labels: volume.metadata.labels, annotations } },
    },
  }
}

/** Closes the old volume to further Pods, and ends those that have it; undefined once none is left. */
export function stopping(attempt: Attempt, successor: PersistentVolume): ReplacingPlan | undefined {
  const { volume, users, request } = attempt
  const running = users.filter(mayRun)
  const staying = running.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  const isDrain = request.because === 'drain'
  const unheld = isDrain
    ? staying.find(({ metadata }) => metadata.finalizers?.includes(moveFinalizer) !== true)
    : undefined
  if (unheld !== undefined) return { step: { kind: 'hold', pod: unheld } }
  const { name = '' } = successor.metadata
  if (volume.metadata.annotations?.[replacedBy] !== name) {
    return {
      step: {
        kind: 'volume',
        volume,
        annotations: { [replacedBy]: name, [moving]: request.source === current ? 'true' : null },
      },
    }
  }
  // A drain evicts those that run itself, and so minds their disruption budgets.
  const pod = staying.find(({ status }) => !isDrain || status?.phase !== 'Running')
  if (pod !== undefined) return { step: { kind: 'end', pod } }
  if (running.length === 0) return undefined
  return waiting(
    attempt,
    `waiting for ${running.map(({ metadata }) => metadata.name).join(', ')} to ${staying.length === 0 ? 'stop' : 'be evicted'}`,
  )
}

/** Gives the claim its new volume and ends the request, in one write. */
export function switching(
  { volume, request, progress, nowMs }: Attempt,
  successor: PersistentVolume,
  message: string,
): ReplacingPlan {
  const ended = progressAnnotation({ ...progress, state: 'done', message, at: timestamp(nowMs) })
  const annotations = { ...notAsking, ...ended, [previousVolume]: volume.metadata.name ?? '' }
  return {
    step: { kind: 'claim', annotations, volumeName: successor.metadata.name ?? '' },
    // Only a move keeps all that was written.
    tell: { type: request.source === current ? 'Normal' : 'Warning', reason: 'VolumeReplaced', message },
  }
}
