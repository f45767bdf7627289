// What the eviction of a Pod means for its volumes. A drain is a cordon and evictions: then volumes that have copies
// move to another peer, and the eviction waits until only the last pass is left. Volumes without copies stay, as in
// Kubernetes. Pure.
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../../objects/pods/tolerations.ts'
import { assignmentOf } from '../assignment.ts'
import { homeOf } from '../../../objects/volumes/matching.ts'
import { keepVolumes, replacedBy } from '../../../objects/volumes/replacement.ts'
import { isResting, progressOf } from './progress.ts'
import { isReplaceable, requestOf } from './request.ts'

/** A claim of the Pod, with its volume. */
export interface BoundClaim {
  readonly claim: PersistentVolumeClaim
  readonly volume: PersistentVolume
}

/** What becomes of an eviction. */
export type Draining =
  /** The Pod may go now. */
  | { readonly kind: 'evict'; readonly warnings: readonly string[] }
  /** Not yet; the claims in `unasked` are to ask for their move. */
  | { readonly kind: 'wait'; readonly message: string; readonly unasked: readonly BoundClaim[] }

/** Decides about the eviction of a Pod that runs on `node` with these claims. */
export function planDraining(node: Node, claims: readonly BoundClaim[], nowMs: number): Draining {
  const isDrained =
    node.spec?.unschedulable === true && node.metadata.annotations?.[keepVolumes] === undefined && !isUnreachable(node)
  const here = claims.filter(({ volume }) => homeOf(volume) === node.metadata.name)
  const stays = ({ claim, volume }: BoundClaim): boolean =>
    assignmentOf(volume)?.everyMs === undefined || !isReplaceable(claim, volume)
  // With one volume that stays the Pod could not run elsewhere.
  if (!isDrained || here.some(stays)) return { kind: 'evict', warnings: [] }
  const said = ({ claim }: BoundClaim): string =>
    `claim ${claim.metadata.name}: ${progressOf(claim)?.message ?? 'beginning'}`
  const failed = here.filter(({ claim }) => requestOf(claim) === undefined && isResting(claim, nowMs))
  if (failed.length > 0) return { kind: 'evict', warnings: failed.map(said) }
  const unasked = here.filter(({ claim }) => requestOf(claim) === undefined)
  const late = here.find((one) => unasked.includes(one) || one.volume.metadata.annotations?.[replacedBy] === undefined)
  if (late === undefined) return { kind: 'evict', warnings: [] }
  const how = unasked.includes(late) ? `claim ${late.claim.metadata.name}` : said(late)
  return { kind: 'wait', unasked, message: `The Pod runs on while its volumes move to another node (${how})` }
}
