// Registers a plugin with a kubelet, as a device plugin does, or the registrar beside a storage driver: by a socket in
// `plugins_registry`. `PluginRegistrar.at(join(folder, 'x-reg.sock'), { type: 'DevicePlugin', name: 'example.com/gpu',
// endpoint: '', supportedVersions: ['v1beta1']
// })` makes the socket; `isRegistered` and `heard` tell what the kubelet has said, and `stop()` takes it away.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Server } from '@grpc/grpc-js'
import { serve } from './grpc-server.ts'

export interface PluginInfo {
  readonly type: string
  readonly name: string
  readonly endpoint: string
  readonly supportedVersions: readonly string[]
}

const file = join(import.meta.dirname, '../../../node/kubelet/plugins/registration.proto')

export class PluginRegistrar {
  /** What the kubelet has said, the newest last: why the plugin is not registered, or nothing if it is. */
  readonly heard: string[] = []
  /** How often the kubelet has asked what this is. */
  asked = 0
  readonly #socket: string
  #server: Server | undefined

  private constructor(socket: string) {
    this.#socket = socket
  }

  /** Registers at once; `info` is asked for each time, and may take as long as it likes. */
  static async at(socket: string, info: PluginInfo | (() => Promise<PluginInfo>)): Promise<PluginRegistrar> {
    const registrar = new PluginRegistrar(socket)
    registrar.#server = await serve(socket, [
      {
        file,
        name: 'pluginregistration.Registration',
        handlers: {
          GetInfo: () => {
            registrar.asked++
            return typeof info === 'function' ? info() : info
          },
          NotifyRegistrationStatus: ({
            pluginRegistered,
            error,
          }: {
            readonly pluginRegistered: boolean
            readonly error: string
          }) => {
            registrar.heard.push(pluginRegistered ? '' : error)
            return {}
          },
        },
      },
    ])
    return registrar
  }

  get isRegistered(): boolean {
    return this.heard.at(-1) === ''
  }

  /** Ends, and takes its socket away; one that is killed leaves it. */
  stop({ isKilled = false } = {}): void {
    this.#server?.forceShutdown()
    if (!isKilled) rmSync(this.#socket, { force: true })
  }
}
