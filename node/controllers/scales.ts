// Reads the size of an object of any kind through its scale subresource, for autoscalers and disruption budgets.
import { ApiError } from '../client/errors.ts'
import type { Scale } from '../objects/generated/autoscaling-v1.ts'
import type { ControllerDeps } from './controller.ts'

/** How old the list of kinds may be in which a target's kind is looked up. */
const catalogFreshMs = 30_000

/** As an owner reference or an autoscaler names it. */
export interface ScaleTarget {
  readonly apiVersion?: string | undefined
  readonly kind: string
  readonly name: string
}

/** A scale, and where it is written. */
export interface FoundScale {
  readonly path: string
  readonly scale: Scale
}

/** The target's scale, or why there is none. */
export async function readScale(
  { catalog, client }: Pick<ControllerDeps, 'catalog' | 'client'>,
  namespace: string | undefined,
  target: ScaleTarget | undefined,
  signal: AbortSignal,
): Promise<FoundScale | string> {
  const group = target?.apiVersion?.includes('/') === true ? (target.apiVersion.split('/')[0] ?? '') : ''
  const kinds = await catalog.refresh(catalogFreshMs, signal)
  const type = kinds.find((one) => one.group === group && one.kind === target?.kind)
  if (type === undefined) return `no matches for kind ${JSON.stringify(target?.kind)} in group ${JSON.stringify(group)}`
  const path = client.resource(type).path(namespace, target?.name, 'scale')
  try {
    // The path names the kind of the answer.
    return { path, scale: (await client.transport.send({ method: 'GET', path }, signal)) as Scale }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error.message
  }
}
