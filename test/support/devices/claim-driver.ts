// The part of a driver for dynamic resource allocation that runs on a machine: it registers with the kubelet, prepares
// claims and tells the health of its devices. `devicesOf` says what it answers for a claim, `before` where it fails or
// hangs, and `calls` what it was asked.
import { join } from 'node:path'
import type { Server, ServerWritableStream } from '@grpc/grpc-js'
import { methodDefinition, readDefinitions } from '../../../node/kubelet/rpc.ts'
import { gpuDriver } from './device-fixtures.ts'
import { serve } from '../kubelet/grpc-server.ts'
import { PluginRegistrar } from '../kubelet/plugin-registrar.ts'

const folder = join(import.meta.dirname, '../../../node/kubelet/devices/claims')
const health = readDefinitions(
  new URL('../../../node/kubelet/devices/claims/health.proto', import.meta.url),
).lookupService('DRAResourceHealth')

export interface AskedClaim {
  readonly uid: string
  readonly name: string
  readonly namespace: string
}

/** A device as a driver answers it. */
export interface AnsweredDevice {
  readonly requestNames?: readonly string[]
  readonly poolName: string
  readonly deviceName: string
  readonly cdiDeviceIds: readonly string[]
  readonly shareId?: string | undefined
}

export interface ClaimDriverOptions {
  /** The kubelet's `plugins_registry`. */
  readonly registry: string
  readonly devicesOf: (claim: AskedClaim) => readonly AnsweredDevice[] | Promise<readonly AnsweredDevice[]>
  readonly version?: 'v1' | 'v1beta1'
  /** Tells its sockets from those of another driver of the same name. */
  readonly instance?: string
}

export class TestClaimDriver {
  /** As `prepare NAME` and `unprepare NAME`, in their order. */
  readonly calls: string[] = []
  /** Is awaited before each answer; a rejection becomes the error of that claim. */
  before: (call: string) => Promise<void> = () => Promise.resolve()
  readonly #options: ClaimDriverOptions
  readonly #streams = new Set<ServerWritableStream<object, object>>()
  #server: Server | undefined
  #registrar: PluginRegistrar | undefined

  constructor(options: ClaimDriverOptions) {
    this.#options = options
  }

  get isRegistered(): boolean {
    return this.#registrar?.isRegistered === true
  }

  /** Whether a kubelet listens to what it says of health. */
  get isFollowed(): boolean {
    return this.#streams.size > 0
  }

  async start(): Promise<this> {
    const { registry, devicesOf, version = 'v1', instance = 'first' } = this.#options
    // The kubelet takes no hidden socket for a registration.
    const endpoint = join(registry, `.${instance}.sock`)
    const handlers = {
      NodePrepareResources: this.#handler('prepare', async (claim) => ({ devices: await devicesOf(claim) })),
      NodeUnprepareResources: this.#handler('unprepare', () => Promise.resolve({})),
    }
    this.#server = await serve(endpoint, [
      {
        file: join(folder, `plugin-${version}.proto`),
        name: `k8s.io.kubelet.pkg.apis.dra.${version}.DRAPlugin`,
        handlers,
      },
    ])
    this.#server.addService(
      Object.fromEntries(health.methodsArray.map((method) => [method.name, methodDefinition(method)])),
      {
        NodeWatchResources: (stream: ServerWritableStream<object, object>) => {
          this.#streams.add(stream)
          stream.on('cancelled', () => this.#streams.delete(stream))
        },
      },
    )
    const supportedVersions = [`${version}.DRAPlugin`, 'v1alpha1.DRAResourceHealth']
    this.#registrar = await PluginRegistrar.at(join(registry, `${instance}-reg.sock`), {
      type: 'DRAPlugin',
      name: gpuDriver,
      endpoint,
      supportedVersions,
    })
    return this
  }

  /** Says how one device is. */
  tell(
    poolName: string,
    deviceName: string,
    said: { readonly health: 'HEALTHY' | 'UNHEALTHY'; readonly message?: string },
  ): void {
    for (const stream of this.#streams) stream.write({ devices: [{ device: { poolName, deviceName }, ...said }] })
  }

  /** Ends; one that is killed leaves the socket of its registration behind. */
  stop({ isKilled = false } = {}): void {
    this.#server?.forceShutdown()
    this.#registrar?.stop({ isKilled })
    this.#streams.clear()
  }

  #handler(
    verb: string,
    answer: (claim: AskedClaim) => Promise<object>,
  ): (request: { readonly claims: readonly AskedClaim[] }) => Promise<object> {
    return async ({ claims }) => {
      const answers = claims.map(async (claim) => {
        const call = `${verb} ${claim.name}`
        this.calls.push(call)
        return [
          claim.uid,
          await this.before(call)
            .then(() => answer(claim))
            .catch((error: Error) => ({ error: error.message })),
        ] as const
      })
      return { claims: Object.fromEntries(await Promise.all(answers)) }
    }
  }
}
