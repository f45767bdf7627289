// Why a volume cannot be had as of one instant.
import { defineError } from '../../../base/errors.ts'

/** What stands in the way: a hook, the disk, a program that is not installed, too many changes, or anything else. */
export type Obstacle = 'hook' | 'room' | 'program' | 'time' | 'other'

/** Why there is no instant. */
export interface InstantRefusal {
  readonly volume: string
  readonly obstacle: Obstacle
  readonly reason: string
  /** How much more room it would take, where that is known. */
  readonly lackingBytes?: number
}

/** A volume cannot be copied as of one instant now. The reason ends with what to do, where there is something. */
export const noInstant = defineError<InstantRefusal>({
  code: 'SHOAL_NO_INSTANT',
  message: ({ volume, reason }) => `cannot make a point-in-time copy of the volume ${volume}: ${reason}`,
  remedy: 'Fix the cause. The volume, its existing copies and its Pods are not affected.',
})
