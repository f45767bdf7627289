// The form of an entry in the list of known differences from the real server.
import type { DifferenceSort } from '../differences.ts'

/** Matches a difference if all of its patterns do. */
export interface KnownDifference {
  /**
   * `meant`: Shoal's answer serves users better. `newer`: Kubernetes 1.35 or 1.36 does what Shoal does. `unmended`:
   * Kubernetes is merely not imitated, which counts against the goal.
   */
  readonly because: 'meant' | 'newer' | 'unmended'
  readonly reason: string
  /** Set if it is met in the controllers' stories, and not in answers of the API server. */
  readonly inStories?: true
  /** Set if it is met only in the recordings. */
  readonly inRecordings?: true
  /** For the id of the case: `Pod/plain update spec.hostname = "a.b"`. */
  readonly id?: RegExp
  readonly sorts?: readonly DifferenceSort[]
  readonly where?: RegExp
  readonly real?: RegExp
  readonly ours?: RegExp
  /** Both sides must be the same after this. */
  readonly alike?: (text: string) => string
}
