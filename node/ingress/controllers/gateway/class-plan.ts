// What a GatewayClass of Shoal's should say of itself. Every cluster has one, so this is apart from the rest. Pure.
import { supportedFeatures } from '../../model/gateway/features.ts'
import type { GatewayClass } from '../../model/gateway/types.ts'
import type { Condition } from '../../../objects/generated/meta-v1.ts'
import { claim, withClaims } from './conditions.ts'

/** The conditions of a class of Shoal's. */
export function classConditions({ metadata, spec, status }: GatewayClass, nowMs: number): readonly Condition[] {
  const fault =
    spec.parametersRef === undefined
      ? undefined
      : { reason: 'InvalidParameters', message: 'Shoal takes no parameters: leave parametersRef out.' }
  return withClaims(status?.conditions, [claim('Accepted', fault)], metadata.generation, nowMs)
}

/** All of its status. */
export function classStatus(own: GatewayClass, nowMs: number): NonNullable<GatewayClass['status']> {
  return { conditions: classConditions(own, nowMs), supportedFeatures: supportedFeatures.map((name) => ({ name })) }
}
