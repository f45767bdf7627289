// How far a metric may be off its target before the size changes, for each direction. Pure.
// Source: Kubernetes documentation, "Horizontal Pod Autoscaling: tolerance".
import type { HorizontalPodAutoscalerBehavior, HPAScalingRules } from '../../objects/generated/autoscaling-v2.ts'
import { quantity } from '../../objects/quantity.ts'
import { tolerance } from './limits.ts'

/** As parts of the target. */
export interface Tolerance {
  readonly up: number
  readonly down: number
}

function partOf(rules: HPAScalingRules | undefined): number {
  return rules?.tolerance === undefined ? tolerance : Number(quantity(rules.tolerance).nanos) / 1e9
}

/** What an autoscaler's behavior says, and the default where it says nothing. */
export function toleranceOf(behavior: HorizontalPodAutoscalerBehavior | undefined): Tolerance {
  return { up: partOf(behavior?.scaleUp), down: partOf(behavior?.scaleDown) }
}

/** Whether a ratio of use to target changes nothing. */
export const isTolerated = (ratio: number, { up, down }: Tolerance = toleranceOf(undefined)): boolean =>
  1 - down <= ratio && ratio <= 1 + up
