// What is said of devices between the kubelet and their plugins, in Shoal's own words where the wire has more to it.
import type { Labels, RuntimeDevice } from '../runtime/types.ts'

/** One device of this machine, as its plugin reports it. */
export interface Device {
  readonly id: string
  readonly isHealthy: boolean
  /** The NUMA nodes that it is near to; none where the plugin does not say. */
  readonly nodes: readonly number[]
}

/** What a container needs to use its devices, as their plugin says it. */
export interface DeviceFittings {
  readonly envs: Labels
  readonly mounts: readonly { readonly containerPath: string; readonly hostPath: string; readonly readOnly: boolean }[]
  readonly devices: readonly RuntimeDevice[]
  readonly annotations: Labels
  /**
   * Devices by their names in the Container Device Interface; the runtime knows from files of the machine what each of
   * them needs.
   */
  readonly cdiDevices: readonly { readonly name: string }[]
}
