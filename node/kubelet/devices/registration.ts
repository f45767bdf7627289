// Where device plugins register: at a socket in the folder `device-plugins` that every kubelet has, or through the
// watcher of plugins. They watch the folder, and register again when a daemon makes the socket anew; some look for
// their own socket instead, so a new daemon removes those too, as Kubernetes' kubelet does.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Startable } from '../../base/lifecycle.ts'
import { isExtendedResource } from '../../objects/devices/extended-resources.ts'
import { pluginRefused } from '../errors.ts'
import type { Plugin, PluginHandler } from '../plugins/types.ts'
import { RpcServer } from '../rpc-server.ts'
import type { Devices } from './devices.ts'
import { devicePluginDefinitions, devicePluginVersion } from './plugin.ts'

interface RegisterMessage {
  readonly version: string
  readonly endpoint: string
  readonly resourceName: string
}

function check(resource: string, versions: readonly string[]): void {
  const refused = (reason: string): Error => pluginRefused.make({ plugin: resource, reason })
  if (!versions.includes(devicePluginVersion))
    throw refused(
      `requested API version "${versions.join(' ')}" is not supported by kubelet. Supported version is ["${devicePluginVersion}"]`,
    )
  if (!isExtendedResource(resource)) throw refused(`the ResourceName "${resource}" is invalid`)
}

export class DeviceRegistration implements Startable, PluginHandler {
  readonly #devices: Pick<Devices, 'connect' | 'disconnect'>
  readonly #findFolder: () => Promise<string>
  readonly #server = new RpcServer()
  #folder = ''

  constructor(devices: Pick<Devices, 'connect' | 'disconnect'>, findFolder: () => Promise<string>) {
    this.#devices = devices
    this.#findFolder = findFolder
    this.#server.serve<RegisterMessage>(devicePluginDefinitions.lookupService('v1beta1.Registration'), {
      Register: async ({ version, endpoint, resourceName }) => {
        check(resourceName, [version])
        await devices.connect(resourceName, join(this.#folder, endpoint))
        return {}
      },
    })
  }

  async start(): Promise<void> {
    this.#folder = await this.#findFolder()
    for (const entry of await readdir(this.#folder, { withFileTypes: true }))
      if (entry.isSocket()) await rm(join(this.#folder, entry.name), { force: true })
    await this.#server.listen(join(this.#folder, 'kubelet.sock'))
  }

  stop(): Promise<void> {
    return this.#server.stop()
  }

  async register({ name, endpoint, versions }: Plugin): Promise<void> {
    check(name, versions)
    await this.#devices.connect(name, endpoint)
  }

  async deregister({ name, endpoint }: Plugin): Promise<void> {
    this.#devices.disconnect(name, endpoint)
  }
}
