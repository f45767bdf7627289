// The connection to one device plugin, for one resource such as nvidia.com/gpu (Kubernetes documentation, Device
// Plugins). It translates calls and answers; which device goes to whom is decided elsewhere.
import { devicesFailed, pluginCallFailed } from '../errors.ts'
import { deviceCallMs, devicePluginAnswerMs } from '../limits.ts'
import { readDefinitions, RpcClient } from '../rpc.ts'
import type { Call } from '../rpc.ts'
import type { Device, DeviceFittings } from './types.ts'

/** The one version of the interface that there is. */
export const devicePluginVersion = 'v1beta1'

export const devicePluginDefinitions = readDefinitions(new URL('./device-plugin.proto', import.meta.url))

interface OptionsMessage {
  readonly preStartRequired: boolean
  readonly getPreferredAllocationAvailable: boolean
}

interface DeviceMessage {
  readonly ID: string
  readonly health: string
  readonly topology: { readonly nodes: readonly { readonly ID: number }[] } | null
}

const toDevice = ({ ID, health, topology }: DeviceMessage): Device => ({
  id: ID,
  isHealthy: health === 'Healthy',
  nodes: topology?.nodes.map((node) => node.ID) ?? [],
})

export class DevicePlugin {
  readonly socket: string
  readonly #client: RpcClient
  readonly #call: Call
  #options: OptionsMessage = { preStartRequired: false, getPreferredAllocationAvailable: false }

  constructor(resource: string, socket: string) {
    this.socket = socket
    this.#client = new RpcClient(socket, {
      timeoutMs: deviceCallMs,
      failed: (failure, cause) =>
        pluginCallFailed.make({ ...failure, plugin: `the device plugin of ${resource}` }, cause),
    })
    this.#call = this.#client.service(devicePluginDefinitions.lookupService('v1beta1.DevicePlugin'))
  }

  /** Asks what the plugin can do: the first call. Rejects with pluginCallFailed. */
  async connect(): Promise<void> {
    this.#options = await this.#call<OptionsMessage>('GetDevicePluginOptions', {}, devicePluginAnswerMs)
  }

  /** Has all devices told, now and whenever one changes. Resolves with why, when the plugin tells no more. */
  follow(onDevices: (devices: readonly Device[]) => void): Promise<string> {
    return this.#client.follow<{ readonly devices: readonly DeviceMessage[] }>(
      devicePluginDefinitions.lookupService('v1beta1.DevicePlugin'),
      'ListAndWatch',
      {},
      ({ devices }) => onDevices(devices.map(toDevice)),
    )
  }

  /** Which `count` of the free devices go together best, `included` among them; none if the plugin has no opinion. */
  async preferred(
    free: readonly string[],
    included: readonly string[],
    count: number,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    if (!this.#options.getPreferredAllocationAvailable) return []
    const wanted = { availableDeviceIDs: [...included, ...free], mustIncludeDeviceIDs: included, allocationSize: count }
    const { containerResponses } = await this.#call<{
      readonly containerResponses: readonly { readonly deviceIDs: readonly string[] }[]
    }>('GetPreferredAllocation', { containerRequests: [wanted] }, devicePluginAnswerMs, signal)
    return containerResponses[0]?.deviceIDs ?? []
  }

  /** Has devices made ready for one container. */
  async allocate(ids: readonly string[], signal: AbortSignal): Promise<DeviceFittings> {
    const {
      containerResponses: [fittings],
    } = await this.#call<{ readonly containerResponses: readonly DeviceFittings[] }>(
      'Allocate',
      { containerRequests: [{ devicesIds: ids }] },
      undefined,
      signal,
    )
    if (fittings === undefined)
      throw devicesFailed.make({ reason: 'no containers return in allocation response', mayWait: false })
    return fittings
  }

  /** The container that has them is about to start: a plugin that wants to hear of it may clean them, say. */
  async preStart(ids: readonly string[], signal: AbortSignal): Promise<void> {
    if (this.#options.preStartRequired) await this.#call('PreStartContainer', { devicesIds: ids }, undefined, signal)
  }

  close(): void {
    this.#client.close()
  }
}
