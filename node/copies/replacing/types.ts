// What the plans for replacing a claim's volume see, and what they answer: one write, and what people are told.
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { AnnotationPatch, Progress, Request } from '../api.ts'
import type { Tell } from '../../controllers/persistent-volume/types.ts'

export interface ReplacingView {
  readonly claim: PersistentVolumeClaim
  /** The volume that it has. */
  readonly volume: PersistentVolume
  /** All volumes that name it. */
  readonly meant: readonly PersistentVolume[]
  readonly nodes: readonly Node[]
  readonly users: readonly Pod[]
  /** The other claims of its Pods whose volumes Shoal has made. */
  readonly siblings: readonly Sibling[]
  readonly nowMs: number
  readonly featureLevel: number
  /** Why the cluster must not give up the volume of this claim, or of a sibling, by itself. */
  readonly whyNotMovable: (bound: Sibling) => string | undefined
}

/** Another claim of the same Pod. */
export type Sibling = Pick<ReplacingView, 'claim' | 'volume' | 'meant'>

/** A request that the controller has taken up. */
export interface Attempt extends ReplacingView {
  readonly request: Request
  readonly progress: Progress
}

export type ReplacingStep =
  /** With `volumeName` the claim gets that volume. */
  | { readonly kind: 'claim'; readonly annotations: AnnotationPatch; readonly volumeName?: string }
  | {
      readonly kind: 'volume'
      readonly volume: PersistentVolume
      readonly annotations: AnnotationPatch
      readonly claimUid?: string | undefined
    }
  | { readonly kind: 'create'; readonly volume: PersistentVolume }
  /** The volume goes with its folder, whatever its reclaim policy. */
  | { readonly kind: 'discard'; readonly volume: PersistentVolume }
  | { readonly kind: 'end'; readonly pod: Pod }
  /** The Pod gets the finalizer of a move. */
  | { readonly kind: 'hold'; readonly pod: Pod }

export interface ReplacingPlan {
  readonly step?: ReplacingStep | undefined
  /**
   * The step is taken only when the API says that no Pod has the old volume, and the leader that no lease of a gone
   * peer runs.
   */
  readonly needsStandstill?: boolean
  /** Told once the step is taken. */
  readonly tell?: Tell | undefined
  /** Nothing will announce what it waits for. */
  readonly againAfterMs?: number | undefined
}
