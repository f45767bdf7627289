// Puts what plugins say of a container's devices into the runtime's configuration of the container. Pure. Where the
// Pod's spec says something of its own, that counts, as with Kubernetes' kubelet.
import type { Labels, RuntimeDevice, RuntimeMount } from '../runtime/types.ts'
import type { DeviceFittings } from './types.ts'

/** The parts of a container's configuration that devices add to. */
export interface DeviceParts {
  readonly environment: readonly { readonly key: string; readonly value: string }[]
  readonly mounts: readonly RuntimeMount[]
  readonly devices: readonly RuntimeDevice[]
  readonly annotations: Labels
  readonly cdiDevices: readonly { readonly name: string }[]
}

/** The first of each key. */
function firstOf<T>(all: readonly T[], keyOf: (each: T) => string): readonly T[] {
  const first = new Map<string, T>()
  for (const each of all) if (!first.has(keyOf(each))) first.set(keyOf(each), each)
  return [...first.values()]
}

/**
 * All of them together, and the devices of claims by their names; two resources may need the same library or device.
 */
export function devicePartsOf(fittings: readonly DeviceFittings[], claimed: readonly string[] = []): DeviceParts {
  const mounts = fittings
    .flatMap((each) => each.mounts)
    .map(({ containerPath, hostPath, readOnly }): RuntimeMount => ({
      containerPath,
      hostPath,
      readonly: readOnly,
      propagation: 'PROPAGATION_PRIVATE',
    }))
  return {
    environment: firstOf(
      fittings.flatMap(({ envs }) => Object.entries(envs)).map(([key, value]) => ({ key, value })),
      ({ key }) => key,
    ),
    mounts: firstOf(mounts, ({ containerPath }) => containerPath),
    devices: firstOf(
      fittings.flatMap(({ devices }) => devices),
      ({ containerPath }) => containerPath,
    ),
    annotations: Object.fromEntries(
      firstOf(
        fittings.flatMap(({ annotations }) => Object.entries(annotations)),
        ([key]) => key,
      ),
    ),
    cdiDevices: firstOf(
      [...fittings.flatMap(({ cdiDevices }) => cdiDevices), ...claimed.map((name) => ({ name }))],
      ({ name }) => name,
    ),
  }
}
