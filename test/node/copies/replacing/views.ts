// What the plans for replacing a volume see, for tests of single decisions: the claim `data` has the volume `v` on the
// peer `a`, and attempt 1 brings it to `b`.
import { timestamp } from '../../../../node/base/clock.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import type { ReplacingView } from '../../../../node/copies/replacing/types.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../node/objects/generated/core-v1.ts'
import { type Copy, fillingFrom } from '../../../../node/copies/model/copies.ts'
import { copiesLevel } from '../../../../protocol/base/levels.ts'
import { replaces } from '../../../../node/objects/volumes/replacement.ts'
import { type Filling, fillingAnnotation } from '../../../../node/copies/model/replacing/filling.ts'
import { type Progress, progressAnnotation, requestText } from '../../../../node/copies/model/replacing/progress.ts'
import { asking, type Request } from '../../../../node/copies/model/replacing/request.ts'
import {
  copiedVolume,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  startMs,
} from '../../../support/copies/fixtures.ts'
import { makeClaim, makeNode } from '../../../support/volumes/volume-fixtures.ts'

/** The name of the volume that the attempt makes. */
export const newName = 'pvc-c1-1'

/** The object with further annotations; null removes one. */
export function annotated<T extends ApiObject>(object: T, patch: { readonly [name: string]: string | null }): T {
  const entries = Object.entries({ ...object.metadata.annotations, ...patch }).filter(([, value]) => value !== null)
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(entries) } }
}

/** The object while it is being deleted. */
export const deleted = <T extends ApiObject>(object: T): T => ({
  ...object,
  metadata: { ...object.metadata, deletionTimestamp: timestamp(startMs) },
})

/** The claim without a request. */
export const idleClaim = makeClaim({ volumeName: 'v' })

/** The claim with a running attempt; by default a move. */
export function claimWith(fields: Partial<Request> = {}, progress: Partial<Progress> = {}): PersistentVolumeClaim {
  const request = { volume: 'v', source: 'current', ...fields }
  const running = progressAnnotation({
    state: 'running',
    message: '',
    at: timestamp(startMs),
    request: requestText(request),
    attempt: '1',
    from: 'a',
    only: '',
    preferred: [],
    place: 'b',
    noPlace: '',
    ...progress,
  })
  return annotated(idleClaim, { ...asking(request), ...running })
}

/** The copy of a round. */
export const copyOf = (round: number, holder = 'b'): Copy => ({
  ...makeSnapshot(round),
  holder,
  repository: makeRepository(holder, []).name,
})

/** The volume `v` with these copies. */
export function volumeWith(...copies: readonly Copy[]): PersistentVolume {
  const repositories = copies.map((copy) => makeRepository(copy.holder, [copy], { damage: copy.damage }))
  return copiedVolume({ assignment: makeAssignment(), record: { repositories } })
}

/** The new volume, with its sources and what its kubelet has said. */
export function successorWith(sources: readonly Copy[], filling?: Filling): PersistentVolume {
  const volume = copiedVolume({ name: newName, home: 'b', annotations: { ...fillingFrom(sources), [replaces]: 'v' } })
  return filling === undefined ? volume : annotated(volume, fillingAnnotation(volume, filling))
}

/** The new volume once it holds this copy. */
export const filledFrom = (copy: Copy): PersistentVolume => successorWith([copy], { state: 'filled', copy })

/** Three peers, of which these are gone. */
export const nodesWithout = (...gone: readonly string[]): ReplacingView['nodes'] =>
  ['c', 'b', 'a'].map((name) => makeNode(name, { gone: gone.includes(name) }))

/** `meant` need not name the claim's own volume. */
export function viewOf({
  volume = volumeWith(copyOf(1)),
  meant = [],
  ...fields
}: Partial<ReplacingView> = {}): ReplacingView {
  return {
    claim: claimWith(),
    volume,
    meant: [volume, ...meant],
    nodes: nodesWithout(),
    users: [],
    siblings: [],
    nowMs: startMs,
    featureLevel: copiesLevel,
    whyNotMovable: () => undefined,
    ...fields,
  }
}
