// What the control socket answers about the rotation of the cluster's keys: that it is wished, how far it is, and what
// ends with the old ones.
import type { Clock } from '../base/clock.ts'
import { timestamp } from '../base/clock.ts'
import type { ClusterStatus, RotationView } from '../base/control.ts'
import type { Client } from '../client/client.ts'
import { secrets as secretType } from '../client/resource-types.ts'
import type { Peer } from '../peer/peer.ts'
import type { RotationRecord } from '../peer/keys/rotation.ts'
import { rotationOverlapMs } from '../peer/limits.ts'
import type { ControlRoutes } from './control-server.ts'
import { handling } from './handlers.ts'

export interface RotationParts {
  readonly peer: Pick<Peer, 'rotation' | 'keys'>
  readonly client: Client
  readonly clock: Clock
}

/** The record as people read it. Pure. */
export function rotationView(
  record: RotationRecord | undefined,
  tokenSecrets: readonly string[],
  nowMs: number,
): RotationView {
  if (record === undefined) return { stage: 'none', tokenSecrets }
  if (record.endedMs !== undefined) return { stage: 'done', tokenSecrets }
  if (record.begunMs === undefined) return { stage: 'wished', tokenSecrets }
  return { stage: 'moving', ends: timestamp(Math.max(nowMs, record.begunMs + rotationOverlapMs)), tokenSecrets }
}

/** The same for `shoal status`; undefined if no rotation is under way. Pure. */
export function rotationUnderWay(record: RotationRecord | undefined, nowMs: number): ClusterStatus['rotation'] {
  const { stage, ends } = rotationView(record, [], nowMs)
  if (stage === 'none' || stage === 'done') return undefined
  return ends === undefined ? { stage } : { stage, ends }
}

/** Routes about the rotation of the keys. */
export function rotationRoutes({ peer, client, clock }: RotationParts): ControlRoutes {
  return handling({
    rotation: async () => {
      const { items } = await client
        .resource(secretType)
        .list({ fieldSelector: 'type=kubernetes.io/service-account-token' })
      const view = rotationView(
        peer.rotation.record(),
        items.map(({ metadata }) => `${metadata.namespace ?? ''}/${metadata.name ?? ''}`),
        clock.wallMs(),
      )
      return { ...view, keepsKubeconfigs: peer.keys.notesIssued() }
    },
    rotateKeys: () => peer.rotation.wish(),
  })
}
