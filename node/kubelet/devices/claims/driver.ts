// The connection to one running driver for dynamic resource allocation. It translates calls and answers; which claim is
// prepared when is decided elsewhere. Source: Kubernetes documentation, "Dynamic Resource Allocation"; the kubelet's
// interfaces dra/v1 and dra-health.
import { connect } from 'node:net'
import { devicesFailed, pluginCallFailed, pluginRefused } from '../../errors.ts'
import type { Plugin } from '../../plugins/types.ts'
import { type Call, readDefinitions, RpcClient } from '../../rpc.ts'
import { driverCallMs } from './limits.ts'
import type { ClaimName, PreparedDevice } from './types.ts'

/** By the names under which drivers offer them, the best first. */
const services = new Map([
  ['v1.DRAPlugin', readDefinitions(new URL('./plugin-v1.proto', import.meta.url)).lookupService('DRAPlugin')],
  ['v1beta1.DRAPlugin', readDefinitions(new URL('./plugin-v1beta1.proto', import.meta.url)).lookupService('DRAPlugin')],
])
const healthService = readDefinitions(new URL('./health.proto', import.meta.url)).lookupService('DRAResourceHealth')

interface DeviceMessage {
  readonly requestNames: readonly string[]
  readonly poolName: string
  readonly deviceName: string
  readonly cdiDeviceIds: readonly string[]
  readonly shareId?: string
}

interface ClaimMessage {
  readonly error: string
  readonly devices?: readonly DeviceMessage[]
}

/** What a driver says of the health of one device. */
export interface HealthMessage {
  readonly device: { readonly poolName: string; readonly deviceName: string } | null
  readonly health: string
  readonly healthCheckTimeoutSeconds: number
  readonly message: string
}

/** See the head of this file. */
export class ClaimDriver {
  readonly name: string
  /** Whether it has said at its registration that it tells the health of its devices. */
  readonly tellsHealth: boolean
  readonly #endpoint: string
  readonly #client: RpcClient
  readonly #call: Call

  /** Throws pluginRefused if it speaks no version that is known here. */
  constructor({ name, endpoint, versions }: Plugin) {
    const [, service] = services.entries().find(([version]) => versions.includes(version)) ?? []
    if (service === undefined) {
      const reason = `none of the services supported by the plugin (${versions.join(', ')}) are supported by the kubelet (${[...services.keys()].join(', ')})`
      throw pluginRefused.make({ plugin: name, reason })
    }
    this.name = name
    this.tellsHealth = versions.includes(healthService.fullName.slice(1))
    this.#endpoint = endpoint
    this.#client = new RpcClient(endpoint, {
      timeoutMs: driverCallMs,
      failed: (failure, cause) => pluginCallFailed.make({ ...failure, plugin: `the DRA driver ${name}` }, cause),
    })
    this.#call = this.#client.service(service)
  }

  /**
   * Has the claim's devices made ready on this machine. Safe to repeat. Rejects with pluginCallFailed and
   * devicesFailed.
   */
  async prepare(claim: ClaimName, signal: AbortSignal): Promise<readonly PreparedDevice[]> {
    const { devices = [] } = await this.#ask('NodePrepareResources', claim, signal)
    return devices.map(({ requestNames, poolName, deviceName, cdiDeviceIds, shareId = '' }) => ({
      driver: this.name,
      pool: poolName,
      device: deviceName,
      requests: requestNames,
      cdiNames: cdiDeviceIds,
      shareId,
    }))
  }

  /** Has that undone. Safe to repeat, and rejects in the same way. */
  async unprepare(claim: ClaimName, signal: AbortSignal): Promise<void> {
    await this.#ask('NodeUnprepareResources', claim, signal)
  }

  /** Has the health of its devices told. Resolves when the driver tells no more. */
  async followHealth(onReport: (devices: readonly HealthMessage[]) => void): Promise<void> {
    await this.#client.follow<{ readonly devices: readonly HealthMessage[] }>(
      healthService,
      'NodeWatchResources',
      {},
      ({ devices }) => onReport(devices),
    )
  }

  /**
   * Whether anybody accepts connections at its socket. One that was killed leaves the socket behind, and so stays
   * registered.
   */
  isListening(): Promise<boolean> {
    return new Promise((resolve) => {
      const socket = connect(this.#endpoint.replace(/^unix:(\/\/)?/, ''), () => {
        socket.destroy()
        resolve(true)
      })
      socket.on('error', () => resolve(false))
    })
  }

  close(): void {
    this.#client.close()
  }

  async #ask(method: string, { uid, name, namespace }: ClaimName, signal: AbortSignal): Promise<ClaimMessage> {
    const request = { claims: [{ uid, name, namespace }] }
    const { claims } = await this.#call<{ readonly claims: { readonly [uid: string]: ClaimMessage } }>(
      method,
      request,
      undefined,
      signal,
    )
    const answer = claims[uid] ?? { error: 'its answer leaves the claim out' }
    if (answer.error === '') return answer
    throw devicesFailed.make({
      reason: `${method} failed for ResourceClaim ${namespace}/${name} with DRA driver ${this.name}: ${answer.error}`,
      mayWait: true,
    })
  }
}
