// Which slices of devices make a pool. Pure. Source: Kubernetes API reference, ResourcePool.
import type { ResourceSlice } from '../generated/resource-v1.ts'

/** `driver/pool`. */
export const poolIdOf = ({ spec }: ResourceSlice): string => `${spec.driver}/${spec.pool.name}`

/** Those of a pool's slices that count: the ones of its newest generation. */
export function currentSlices(slices: readonly ResourceSlice[]): readonly ResourceSlice[] {
  const generation = slices.reduce((newest, { spec }) => Math.max(newest, spec.pool.generation), 0)
  return slices.filter(({ spec }) => spec.pool.generation === generation)
}
