// Volumes with assignments and records of copies, with everything that a test does not care about filled in.
import { timestamp } from '../../../node/base/clock.ts'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { provisionedBy } from '../../../node/objects/volumes/annotations.ts'
import { ownProvisioner } from '../../../node/objects/volumes/classes.ts'
import { assignmentAnnotation, type CopyAssignment } from '../../../node/copies/model/assignment.ts'
import { type CopyRecord, recordAnnotation, type Repository, type Snapshot } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { makeVolume, onNode } from '../volumes/volume-fixtures.ts'

export const minuteMs = 60_000
export const hourMs = 60 * minuteMs
export const dayMs = 24 * hourMs
/** Where a ManualClock begins. */
export const startMs = Date.UTC(2026, 0, 1)
export const testKey = '00000000000000aa'

export const makeAssignment = (fields: Partial<CopyAssignment> = {}): CopyAssignment => ({
  key: testKey,
  holders: ['b'],
  everyMs: 5 * minuteMs,
  since: timestamp(startMs),
  requests: [],
  ...fields,
})

export const makeSnapshot = (round: number, atMs = startMs, fields: Partial<Snapshot> = {}): Snapshot => ({
  id: round.toString(16).padStart(12, '0'),
  round,
  at: timestamp(atMs),
  bytes: 1000,
  ...fields,
})

export const makeRepository = (
  holder: string,
  snapshots: readonly Snapshot[],
  fields: Partial<Repository> = {},
): Repository => ({ holder, name: `${testKey}-1-${holder.charCodeAt(0)}`, snapshots, ...fields })

/** What a volume of the claim default/data may have. */
export interface CopiedFields {
  readonly name?: string
  readonly home?: string
  readonly assignment?: CopyAssignment | undefined
  readonly record?: Partial<CopyRecord>
  readonly annotations?: { readonly [name: string]: string }
}

/** A volume of Shoal's own that lies on `a`. */
export function copiedVolume({
  name = 'v',
  home = 'a',
  assignment,
  record,
  annotations,
}: CopiedFields = {}): PersistentVolume {
  return makeVolume(
    name,
    {
      nodeAffinity: onNode(home),
      claimRef: { namespace: 'default', name: 'data', uid: 'c1' },
      local: { path: `/volumes/${name}` },
    },
    {
      annotations: {
        [provisionedBy]: ownProvisioner,
        ...(assignment === undefined ? {} : { [assignmentAnnotation]: storedText(assignment) }),
        ...(record === undefined
          ? {}
          : { [recordAnnotation]: storedText({ round: 1, repositories: [], failures: [], ...record }) }),
        ...annotations,
      },
    },
    { phase: 'Bound' },
  )
}
