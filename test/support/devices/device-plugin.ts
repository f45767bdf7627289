// A device plugin, as those of GPUs are: it serves some devices at a socket beside the kubelet's and registers there.
// Whenever the kubelet makes its own socket anew, it does both again. `TestDevicePlugin.start(folder,
// 'example.com/gpu', ['gpu-0',
// 'gpu-1'])` begins one with two devices, and `set` changes them; `fittings`, `preferred` and `before` say what it
// answers, and where it fails or hangs.
import { type FSWatcher, rmSync, statSync, watch } from 'node:fs'
import { join } from 'node:path'
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import type { sendUnaryData, ServerUnaryCall, ServerWritableStream } from '@grpc/grpc-js'
import { methodDefinition, readDefinitions } from '../../../node/kubelet/rpc.ts'

export interface TestDevice {
  readonly ID: string
  readonly health?: 'Healthy' | 'Unhealthy'
  readonly topology?: { readonly nodes: readonly { readonly ID: number }[] }
}

const definitions = readDefinitions(new URL('../../../node/kubelet/devices/device-plugin.proto', import.meta.url))
const service = definitions.lookupService('v1beta1.DevicePlugin')
const register = methodDefinition(definitions.lookupService('v1beta1.Registration').methods['Register']!)

export class TestDevicePlugin {
  /** Calls in their order, as `Allocate gpu-0`. */
  readonly calls: string[] = []
  /** What a container gets with devices; by default a variable with their names. */
  fittings: (ids: readonly string[]) => object = (ids) => ({ envs: { DEVICES: ids.join() } })
  /** Waits or fails before each answer. */
  before: (method: string) => Promise<void> = () => Promise.resolve()
  /** It says what it has after this. */
  listing: Promise<unknown> = Promise.resolve()
  preferred: readonly string[] = []
  options = { preStartRequired: false, getPreferredAllocationAvailable: false }
  /** Why the kubelet refused the last registration; empty if it did not. */
  refusal: string | undefined
  readonly #folder: string
  readonly #resource: string
  #server = new Server()
  readonly #streams = new Set<ServerWritableStream<object, object>>()
  #devices: readonly TestDevice[]
  #watcher: FSWatcher | undefined
  #registeredAt: number | undefined

  constructor(folder: string, resource: string, ids: readonly string[]) {
    this.#folder = folder
    this.#resource = resource
    this.#devices = ids.map((ID) => ({ ID }))
  }

  static async start(folder: string, resource: string, ids: readonly string[]): Promise<TestDevicePlugin> {
    const plugin = new TestDevicePlugin(folder, resource, ids)
    await plugin.start()
    return plugin
  }

  get #endpoint(): string {
    return `${this.#resource.replaceAll('/', '-')}.sock`
  }

  /** Serves and registers as soon as there is a kubelet. */
  async start(): Promise<void> {
    this.#watcher = watch(this.#folder, () => void this.#look())
    await this.#look()
  }

  /** Serves without registering; answers where. */
  async serve(): Promise<string> {
    this.#server.forceShutdown()
    this.#server = new Server()
    const answers =
      (method: string, answer: (request: never) => object) =>
      (call: ServerUnaryCall<object, object>, done: sendUnaryData<object>): void => {
        this.before(method).then(
          () => done(null, answer(call.request as never)),
          (error: Error) => done({ code: 2, details: error.message }),
        )
      }
    this.#server.addService(
      Object.fromEntries(Object.entries(service.methods).map(([name, method]) => [name, methodDefinition(method)])),
      {
        GetDevicePluginOptions: answers('GetDevicePluginOptions', () => this.options),
        ListAndWatch: (stream: ServerWritableStream<object, object>) => {
          this.#streams.add(stream)
          stream.on('cancelled', () => this.#streams.delete(stream))
          void this.listing.then(() => stream.write(this.#list()))
        },
        GetPreferredAllocation: answers(
          'GetPreferredAllocation',
          ({
            containerRequests,
          }: {
            containerRequests: readonly {
              readonly availableDeviceIDs: readonly string[]
              readonly mustIncludeDeviceIDs: readonly string[]
              readonly allocationSize: number
            }[]
          }) => {
            for (const each of containerRequests)
              this.calls.push(
                `GetPreferredAllocation ${each.allocationSize} of ${each.availableDeviceIDs.join()} with ${each.mustIncludeDeviceIDs.join()}`,
              )
            return { containerResponses: [{ deviceIDs: this.preferred }] }
          },
        ),
        Allocate: answers(
          'Allocate',
          ({ containerRequests }: { containerRequests: readonly { readonly devicesIds: readonly string[] }[] }) => {
            for (const { devicesIds } of containerRequests) this.calls.push(`Allocate ${devicesIds.join()}`)
            return { containerResponses: containerRequests.map(({ devicesIds }) => this.fittings(devicesIds)) }
          },
        ),
        PreStartContainer: answers('PreStartContainer', ({ devicesIds }: { devicesIds: readonly string[] }) => {
          this.calls.push(`PreStartContainer ${devicesIds.join()}`)
          return {}
        }),
      },
    )
    const socket = join(this.#folder, this.#endpoint)
    rmSync(socket, { force: true })
    await new Promise<void>((resolve, reject) => {
      this.#server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      )
    })
    return socket
  }

  /** Tells the kubelet, as plugins do; the authority is what those written in Go make of the path. */
  async register(version = 'v1beta1', socket = join(this.#folder, 'kubelet.sock')): Promise<void> {
    const client = new Client(`unix:${socket}`, credentials.createInsecure(), {
      'grpc.default_authority': '/var/lib/kubelet/device-plugins/kubelet.sock',
    })
    const request = { version, endpoint: this.#endpoint, resourceName: this.#resource, options: this.options }
    this.refusal = await new Promise((resolve) => {
      client.makeUnaryRequest(
        register.path,
        register.requestSerialize,
        register.responseDeserialize,
        request,
        (error) => resolve(error === null ? '' : error.details),
      )
    })
    client.close()
  }

  /** Other devices, or in other health, from now on. */
  set(devices: readonly TestDevice[]): void {
    this.#devices = devices
    for (const stream of this.#streams) stream.write(this.#list())
  }

  /** Ends as if it had been killed: its socket stays. */
  async stop(): Promise<void> {
    this.#watcher?.close()
    this.#server.forceShutdown()
  }

  #list(): object {
    return { devices: this.#devices.map((each) => ({ health: 'Healthy', ...each })) }
  }

  async #look(): Promise<void> {
    const made = statSync(join(this.#folder, 'kubelet.sock'), { throwIfNoEntry: false })?.ctimeMs
    if (made === undefined || made === this.#registeredAt) return
    this.#registeredAt = made
    await this.serve()
    await this.register()
    // Nobody listened yet, or no more.
    if (this.refusal !== '') this.#registeredAt = undefined
  }
}
