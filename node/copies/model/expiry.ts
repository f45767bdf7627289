// How long copies stay that no volume has any more. The Secret of their key remembers since when that is so. Pure.
import type { Secret } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'

/** On a key's Secret: since when nothing has used it. */
export const keyUnusedAnnotation = 'shoal.dev/unused-since'
/** A repository that gets no more copies is removed after this time. */
export const keptUnusedMs = 3 * 86_400_000

/**
 * Of a key that nothing uses: `unused`, which the Secret says or has yet to say; or `expired`, when it has said so for
 * long enough.
 */
export function stateOfUnused({ metadata }: Secret, nowMs: number): 'unmarked' | 'unused' | 'expired' {
  const unusedMs = nowMs - (timeMs(metadata.annotations?.[keyUnusedAnnotation]) ?? Number.POSITIVE_INFINITY)
  if (unusedMs < 0) return 'unmarked'
  return unusedMs < keptUnusedMs ? 'unused' : 'expired'
}
