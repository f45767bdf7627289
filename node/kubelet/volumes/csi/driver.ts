// One storage driver of this machine: the calls of CSI's Node service behind its socket, and what the driver has said
// that it can do. When to call what is decided elsewhere. Source: Container Storage Interface 1.x.
import type { status } from '@grpc/grpc-js'
import { pluginCallFailed } from '../../errors.ts'
import { csiCallMs, pathTimeoutMs } from '../../limits.ts'
import { readDefinitions, RpcClient } from '../../rpc.ts'
import type { Call } from '../../rpc.ts'

export interface Texts {
  readonly [name: string]: string
}

/** How a volume is to be reached: as a device, or as a folder with a file system. */
export interface VolumeCapability {
  readonly accessMode: { readonly mode: string }
  readonly block?: object
  readonly mount?: {
    readonly fsType: string
    readonly mountFlags: readonly string[]
    readonly volumeMountGroup: string
  }
}

export interface StageRequest {
  readonly volumeId: string
  readonly publishContext: Texts
  readonly stagingTargetPath: string
  readonly volumeCapability: VolumeCapability
  readonly secrets: Texts
  readonly volumeContext: Texts
}

export interface PublishRequest extends StageRequest {
  readonly targetPath: string
  readonly readonly: boolean
}

export interface ExpandRequest {
  readonly volumeId: string
  readonly volumePath: string
  readonly capacityRange: { readonly requiredBytes: number }
  readonly stagingTargetPath: string
  readonly volumeCapability: VolumeCapability
  readonly secrets: Texts
}

/** The calls that act. Each may be repeated: a driver that has done it says so. */
interface Actions {
  readonly NodeStageVolume: StageRequest
  readonly NodePublishVolume: PublishRequest
  readonly NodeUnpublishVolume: { readonly volumeId: string; readonly targetPath: string }
  readonly NodeUnstageVolume: { readonly volumeId: string; readonly stagingTargetPath: string }
  readonly NodeExpandVolume: ExpandRequest
}

/** As the driver knows this machine. */
export interface NodeInfo {
  readonly nodeId: string
  /** 0 if it sets no limit. */
  readonly maxVolumesPerNode: number
  readonly accessibleTopology: { readonly segments: Texts } | null
}

export interface VolumeUsage {
  readonly unit: string
  readonly total: number
  readonly used: number
  readonly available: number
}

export type Ability =
  | 'STAGE_UNSTAGE_VOLUME'
  | 'GET_VOLUME_STATS'
  | 'EXPAND_VOLUME'
  | 'SINGLE_NODE_MULTI_WRITER'
  | 'VOLUME_MOUNT_GROUP'

const invalidArgument: status.INVALID_ARGUMENT = 3
const notFound: status.NOT_FOUND = 5
const outOfRange: status.OUT_OF_RANGE = 11
/** In an attachment's error: the machine has no room for another volume. */
export const resourceExhausted: number = 8 satisfies status.RESOURCE_EXHAUSTED
/** After these errors the driver may still be at work. */
const transientCodes: readonly number[] = [
  1 satisfies status.CANCELLED,
  4 satisfies status.DEADLINE_EXCEEDED,
  resourceExhausted,
  10 satisfies status.ABORTED,
  14 satisfies status.UNAVAILABLE,
]

export class CsiDriver {
  readonly name: string
  readonly endpoint: string
  readonly #client: RpcClient
  readonly #call: Call
  #abilities: ReadonlySet<string> = new Set()
  #underWay = 0
  #isRetired = false

  constructor(name: string, endpoint: string) {
    this.name = name
    this.endpoint = endpoint
    this.#client = new RpcClient(endpoint, {
      timeoutMs: csiCallMs,
      failed: (failure, cause) => pluginCallFailed.make({ ...failure, plugin: name }, cause),
    })
    this.#call = this.#client.service(definitions().lookupService('csi.v1.Node'))
  }

  /** Asks the driver what it can do, and how it knows this machine. */
  async learn(): Promise<NodeInfo> {
    const [info, { capabilities }] = await Promise.all([
      this.#call<NodeInfo>('NodeGetInfo', {}),
      this.#call<{ readonly capabilities: readonly { readonly rpc: { readonly type: string } | null }[] }>(
        'NodeGetCapabilities',
        {},
      ),
    ])
    this.#abilities = new Set(capabilities.flatMap(({ rpc }) => rpc?.type ?? []))
    return info
  }

  can(ability: Ability): boolean {
    return this.#abilities.has(ability)
  }

  /** Rejects with pluginCallFailed. */
  async act<Name extends keyof Actions & string>(
    name: Name,
    request: Actions[Name],
    signal?: AbortSignal,
  ): Promise<void> {
    this.#underWay++
    try {
      await this.#call(name, request, csiCallMs, signal)
    } finally {
      this.#underWay--
      if (this.#isRetired && this.#underWay === 0) this.close()
    }
  }

  /** What the driver says of the room of a volume; only if it can. */
  async usage(volumeId: string, volumePath: string, stagingTargetPath: string): Promise<readonly VolumeUsage[]> {
    return (
      await this.#call<{ readonly usage: readonly VolumeUsage[] }>(
        'NodeGetVolumeStats',
        { volumeId, volumePath, stagingTargetPath },
        pathTimeoutMs,
      )
    ).usage
  }

  /** Nobody asks it any more; what it is doing it may end. */
  retire(): void {
    this.#isRetired = true
    if (this.#underWay === 0) this.close()
  }

  close(): void {
    this.#client.close()
  }
}

/** Whether a driver says that the volume itself does not exist. */
export const isVolumeMissing = (error: unknown): boolean =>
  pluginCallFailed.is(error) && error.details.code === notFound

/** Whether a driver says that the call has failed and that it does not go on with it. */
export const isFinal = (error: unknown): boolean =>
  pluginCallFailed.is(error) && !transientCodes.includes(error.details.code)

/** Whether a driver says that to ask again is of no use. */
export const isInfeasible = (error: unknown): boolean =>
  pluginCallFailed.is(error) && [invalidArgument, notFound, outOfRange].some((code) => code === error.details.code)

let read: ReturnType<typeof readDefinitions> | undefined
function definitions(): ReturnType<typeof readDefinitions> {
  read ??= readDefinitions(new URL('./csi.proto', import.meta.url))
  return read
}
