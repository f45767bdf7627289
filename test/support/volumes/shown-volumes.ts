// Volumes of Shoal with the records that controller and kubelet write about their copies, for the tests of what shows
// them.
import { timestamp } from '../../../node/base/clock.ts'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import { type CopyFailure, recordAnnotation } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { makeVolume, onNode } from './volume-fixtures.ts'

export interface ShownVolume {
  readonly claim: string
  readonly claimUid?: string
  readonly peer?: string
  /** The ages of its copies in minutes, the newest first; without it the volume is to have none. */
  readonly copies?: readonly number[]
  readonly failures?: readonly CopyFailure[]
  readonly annotations?: { readonly [name: string]: string }
}

/** The id of the copy of this age. */
export const copyId = (minutes: number): string => `c0${minutes.toString(16).padStart(6, '0')}`

function copyAnnotations(
  minutes: readonly number[],
  failures: readonly CopyFailure[],
  nowMs: number,
): { readonly [name: string]: string } {
  const key = '0123456789abcdef'
  const holders = ['basil', 'coral']
  const snapshots = minutes
    .toReversed()
    .map((age, at) => ({ id: copyId(age), round: at + 1, at: timestamp(nowMs - age * 60_000), bytes: 1.2e9 }))
  return {
    [assignmentAnnotation]: storedText({ key, holders, everyMs: 300_000, since: timestamp(nowMs - 30 * 86_400_000) }),
    [recordAnnotation]: storedText({
      round: snapshots.length,
      failures,
      repositories: holders.map((holder) => ({ holder, name: `${key}-1`, snapshots })),
    }),
  }
}

/** A bound volume of a claim in the namespace `default`. */
export function shownVolume(name: string, shown: ShownVolume, nowMs: number): PersistentVolume {
  const { claim, claimUid = `uid-${claim}`, peer = 'amber', copies, failures = [] } = shown
  const annotations = {
    'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path',
    ...(copies === undefined ? {} : copyAnnotations(copies, failures, nowMs)),
    ...shown.annotations,
  }
  const spec = {
    nodeAffinity: onNode(peer),
    local: { path: `/volumes/${name}` },
    claimRef: { namespace: 'default', name: claim, uid: claimUid },
  }
  return makeVolume(name, spec, { uid: undefined, resourceVersion: undefined, annotations }, { phase: 'Bound' })
}
