// A small storage driver for tests, with all three services of the Container Storage Interface. Its volumes are folders
// and files in `data`; drivers of several nodes that share `data` share their volumes, like a NAS. A volume in
// Filesystem mode is a bind mount of its folder, one in Block mode a loop device. Needs root.
//
// In the test's own process: `const driver = await CsiDriver.start({ name: 'test.csi', nodeId: 'n1', data, socket,
// registration
// })`, where `registration` is a socket in the kubelet's `plugins_registry`. As a process of its own: `node
// test/support/csi/main.ts` with the same options as JSON. In both cases `driver.store`, or `new CsiStore(data)`, has
// the volumes and the calls, and orders faults: `store.order('NodeStageVolume', { kind: 'hang' })`. `store.save({ id:
// 'v1', name: 'v1', capacityBytes: 1e6 })` makes a volume by hand.
import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Server } from '@grpc/grpc-js'
import { status as codes } from '@grpc/grpc-js'
import { refuse, serve } from '../kubelet/grpc-server.ts'
import type { Handler } from '../kubelet/grpc-server.ts'
import { PluginRegistrar } from '../kubelet/plugin-registrar.ts'
import { bind, freeLoopDevice, growLoopDevice, loopDevice, unbind } from './mounts.ts'
import { CsiStore } from './store.ts'

export interface CsiDriverOptions {
  /** As PersistentVolumes and the CSIDriver object name it. */
  readonly name: string
  /** What the driver calls this node. */
  readonly nodeId: string
  readonly data: string
  /** Where it serves. */
  readonly socket: string
  /** Where it registers with the kubelet; without it nobody does. */
  readonly registration?: string
  /** The path of `socket` as the kubelet sees it, where that is another one. */
  readonly endpoint?: string
  /** Volumes must be attached to a node before it can stage them. */
  readonly needsAttachment?: boolean
  /** NodeStageVolume comes before NodePublishVolume; true unless said otherwise. */
  readonly isStaging?: boolean
  /** Further numbers of NodeServiceCapability.RPC: 5 for SINGLE_NODE_MULTI_WRITER, 6 for VOLUME_MOUNT_GROUP. */
  readonly nodeCapabilities?: readonly number[]
  readonly volumesMost?: number
  readonly topology?: { readonly [key: string]: string }
  /** Of CSI, as it tells the kubelet. */
  readonly versions?: readonly string[]
  /** Ends the driver for a fault that kills; the process unless said otherwise. */
  readonly onDeath?: () => void
}

type Texts = { readonly [name: string]: string }
interface Wanted {
  readonly volumeId: string
  readonly volumeCapability: { readonly block?: object; readonly mount?: object }
  readonly publishContext: Texts
  readonly stagingTargetPath: string
}
interface Published extends Wanted {
  readonly targetPath: string
  readonly readonly: boolean
}
interface Grown {
  readonly volumeId: string
  readonly capacityRange: { readonly requiredBytes: number } | null
}

const file = join(import.meta.dirname, 'csi.proto')
const capabilities = (numbers: readonly number[]): object => ({
  capabilities: numbers.map((type) => ({ rpc: { type } })),
})
const isBlock = ({ volumeCapability }: Wanted): boolean => volumeCapability.block !== undefined

export class CsiDriver {
  /** Takes the place of the option while the driver runs. */
  volumesMost: number | undefined
  readonly store: CsiStore
  readonly #options: CsiDriverOptions
  #server: Server | undefined
  #registrar: PluginRegistrar | undefined
  /** Volumes with which something happens now. */
  readonly #busy = new Set<string>()

  private constructor(options: CsiDriverOptions) {
    this.#options = options
    this.store = new CsiStore(options.data)
  }

  static async start(options: CsiDriverOptions): Promise<CsiDriver> {
    const driver = new CsiDriver(options)
    const services = { Identity: driver.#identity(), Controller: driver.#controller(), Node: driver.#node() }
    driver.#server = await serve(
      options.socket,
      Object.entries(services).map(([name, handlers]) => ({
        file,
        name: `csi.v1.${name}`,
        handlers: driver.#faulty(handlers),
      })),
    )
    if (options.registration !== undefined) {
      driver.#registrar = await PluginRegistrar.at(options.registration, {
        type: 'CSIPlugin',
        name: options.name,
        endpoint: options.endpoint ?? options.socket,
        supportedVersions: options.versions ?? ['1.0.0'],
      })
    }
    return driver
  }

  /** Whether the kubelet has taken it into service. */
  get isRegistered(): boolean {
    return this.#registrar?.isRegistered === true
  }

  /** Why the kubelet does not take it into service. */
  get refusal(): string | undefined {
    return this.isRegistered ? undefined : this.#registrar?.heard.at(-1)
  }

  /** What it has mounted stays. One that is killed leaves its sockets. */
  stop(how: { readonly isKilled?: boolean } = {}): void {
    this.#registrar?.stop(how)
    this.#server?.forceShutdown()
  }

  /**
   * Each call is recorded, and meets the fault that was ordered for it. As with real drivers, a volume with which
   * something happens is not to be had.
   */
  #faulty(handlers: { readonly [method: string]: Handler }): { readonly [method: string]: Handler } {
    return Object.fromEntries(
      Object.entries(handlers).map(([method, handler]) => [
        method,
        async (request: never, signal: AbortSignal) => {
          this.store.record({ method, request })
          const { volumeId = '' }: { readonly volumeId?: string } = request
          if (this.#busy.has(volumeId))
            throw refuse(codes.ABORTED, `an operation with the volume ${volumeId} is pending`)
          if (volumeId !== '') this.#busy.add(volumeId)
          try {
            return await this.#meet(method, () => handler(request, signal), signal)
          } finally {
            this.#busy.delete(volumeId)
          }
        },
      ]),
    )
  }

  async #meet(method: string, work: () => Promise<object> | object, signal: AbortSignal): Promise<object> {
    const fault = this.store.takeFault(method)
    if (fault?.kind === 'fail') throw refuse(fault.code ?? codes.INTERNAL, `${method} fails as ordered`)
    if (fault?.kind === 'hang')
      await new Promise((_, reject) =>
        signal.addEventListener('abort', () => reject(refuse(codes.CANCELLED, 'nobody waits'))),
      )
    if (fault?.kind === 'slow') await sleep(fault.ms ?? 1_000)
    if (fault?.kind === 'die') await this.#die()
    if (fault?.kind === 'lie') return {}
    const answer = await work()
    if (fault?.kind === 'die-after') await this.#die()
    return answer
  }

  #die(): Promise<never> {
    if (this.#options.onDeath === undefined) process.exit(1)
    this.#options.onDeath()
    return new Promise(() => undefined)
  }

  #identity(): { readonly [method: string]: Handler } {
    return {
      GetPluginInfo: () => ({ name: this.#options.name, vendorVersion: '1' }),
      // CONTROLLER_SERVICE, VOLUME_ACCESSIBILITY_CONSTRAINTS, and expansion while the volume is in use.
      GetPluginCapabilities: () => ({
        capabilities: [
          { service: { type: 1 } },
          ...(this.#options.topology === undefined ? [] : [{ service: { type: 2 } }]),
          { volumeExpansion: { type: 1 } },
        ],
      }),
      Probe: () => ({ ready: { value: true } }),
    }
  }

  #controller(): { readonly [method: string]: Handler } {
    const { store } = this
    const { needsAttachment = false, topology } = this.#options
    return {
      ControllerGetCapabilities: () => capabilities([1, ...(needsAttachment ? [2] : []), 3, 4, 9]),
      CreateVolume: ({ name, capacityRange }: { readonly name: string } & Pick<Grown, 'capacityRange'>) => {
        const wanted = capacityRange?.requiredBytes ?? 1024 * 1024
        const known = store.volumes().find((volume) => volume.name === name)
        if (known !== undefined && known.capacityBytes < wanted)
          throw refuse(codes.ALREADY_EXISTS, `${name} is there, and smaller`)
        const volume = known ?? { id: `vol-${name}`, name, capacityBytes: wanted }
        if (known === undefined) store.save(volume)
        return {
          volume: {
            volumeId: volume.id,
            capacityBytes: volume.capacityBytes,
            volumeContext: { from: this.#options.name },
            accessibleTopology: topology === undefined ? [] : [{ segments: topology }],
          },
        }
      },
      DeleteVolume: ({ volumeId }: Wanted) => {
        if (store.attached(volumeId).length > 0) throw refuse(codes.FAILED_PRECONDITION, `${volumeId} is attached`)
        store.remove(volumeId)
        return {}
      },
      ControllerPublishVolume: ({ volumeId, nodeId }: { readonly volumeId: string; readonly nodeId: string }) => {
        this.#find(volumeId)
        if (store.attached(volumeId).some((other) => other !== nodeId))
          throw refuse(codes.FAILED_PRECONDITION, `${volumeId} is attached to ${store.attached(volumeId).join()}`)
        store.attach(volumeId, nodeId, true)
        return { publishContext: { attachedTo: nodeId } }
      },
      ControllerUnpublishVolume: ({ volumeId, nodeId }: { readonly volumeId: string; readonly nodeId: string }) => {
        for (const each of nodeId === '' ? store.attached(volumeId) : [nodeId]) store.attach(volumeId, each, false)
        return {}
      },
      ControllerExpandVolume: ({ volumeId, capacityRange }: Grown) => {
        const volume = this.#find(volumeId)
        const capacityBytes = Math.max(volume.capacityBytes, capacityRange?.requiredBytes ?? 0)
        store.save({ ...volume, capacityBytes })
        return { capacityBytes, nodeExpansionRequired: true }
      },
      ListVolumes: () => ({
        entries: store.volumes().map(({ id, capacityBytes }) => ({
          volume: { volumeId: id, capacityBytes },
          status: { publishedNodeIds: store.attached(id) },
        })),
      }),
      GetCapacity: () => ({ availableCapacity: 1024 ** 4 }),
    }
  }

  #node(): { readonly [method: string]: Handler } {
    const { store } = this
    const { nodeId, isStaging = true, nodeCapabilities = [], topology } = this.#options
    const place = async (wanted: Wanted): Promise<string> =>
      isBlock(wanted) ? loopDevice(store.image(wanted.volumeId)) : store.content(wanted.volumeId)
    return {
      NodeGetInfo: () => ({
        nodeId,
        maxVolumesPerNode: this.volumesMost ?? this.#options.volumesMost ?? 0,
        ...(topology === undefined ? {} : { accessibleTopology: { segments: topology } }),
      }),
      NodeGetCapabilities: () => capabilities([...(isStaging ? [1] : []), 2, 3, ...nodeCapabilities]),
      NodeStageVolume: async (wanted: Wanted) => {
        this.#check(wanted)
        const from = await place(wanted)
        if (!isBlock(wanted)) await bind(from, wanted.stagingTargetPath)
        return {}
      },
      NodeUnstageVolume: async ({ volumeId, stagingTargetPath }: Wanted) => {
        await unbind(stagingTargetPath)
        await freeLoopDevice(store.image(volumeId))
        return {}
      },
      NodePublishVolume: async (wanted: Published) => {
        // An inline volume is made here, for its Pod alone.
        const context = (wanted as { readonly volumeContext?: Texts }).volumeContext
        if (context?.['csi.storage.k8s.io/ephemeral'] === 'true')
          store.save({ id: wanted.volumeId, name: wanted.volumeId, capacityBytes: 1024 * 1024 })
        this.#check(wanted)
        const from =
          isStaging && !isBlock(wanted) && wanted.stagingTargetPath !== ''
            ? wanted.stagingTargetPath
            : await place(wanted)
        await bind(from, wanted.targetPath, { isReadOnly: wanted.readonly, isFile: isBlock(wanted) })
        return {}
      },
      NodeUnpublishVolume: async ({ volumeId, targetPath }: Published) => {
        await unbind(targetPath)
        // Inline volumes are named by the kubelet, and end with their Pod.
        if (/^csi-[0-9a-f]{64}$/.test(volumeId)) store.remove(volumeId)
        return {}
      },
      NodeExpandVolume: async ({ volumeId, volumePath }: Grown & { readonly volumePath: string }) => {
        const { capacityBytes } = this.#find(volumeId)
        if (!(await stat(volumePath)).isDirectory()) await growLoopDevice(store.image(volumeId))
        return { capacityBytes }
      },
      NodeGetVolumeStats: async ({
        volumeId,
        volumePath,
      }: {
        readonly volumeId: string
        readonly volumePath: string
      }) => {
        const { capacityBytes } = this.#find(volumeId)
        const { files, ffree } = await statfs(volumePath)
        return {
          usage: [
            { unit: 1, total: capacityBytes, used: 4096, available: capacityBytes - 4096 },
            { unit: 2, total: files, used: files - ffree, available: ffree },
          ],
        }
      },
    }
  }

  #find(id: string): ReturnType<CsiStore['volumes']>[number] {
    const found = this.store.volumes().find((volume) => volume.id === id)
    if (found === undefined) throw refuse(codes.NOT_FOUND, `there is no volume ${id}`)
    return found
  }

  #check({ volumeId, publishContext }: Wanted): void {
    this.#find(volumeId)
    const { needsAttachment = false, nodeId } = this.#options
    if (!needsAttachment) return
    if (!this.store.attached(volumeId).includes(nodeId))
      throw refuse(codes.FAILED_PRECONDITION, `${volumeId} is not attached to ${nodeId}`)
    if (publishContext['attachedTo'] !== nodeId)
      throw refuse(codes.INVALID_ARGUMENT, 'the context of the attachment is missing')
  }
}
