// Who has which devices, in memory and on disk: a daemon that is killed must not give away what containers use. The
// file has the name and the form of Kubernetes' kubelet (release 1.32), since tools read it; its checksum, which only
// that kubelet looks at, is left at 0.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { messageShape } from '../rpc.ts'
import { devicePluginDefinitions } from './plugin.ts'
import type { Device, DeviceFittings } from './types.ts'

/** Devices of one resource that a container has. */
export interface Holding {
  readonly podUid: string
  readonly container: string
  readonly resource: string
  readonly devices: readonly Pick<Device, 'id' | 'nodes'>[]
  /** Undefined as long as the plugin makes them ready. */
  readonly fittings: DeviceFittings | undefined
}

const fileName = 'kubelet_internal_checkpoint'
/** Stands for devices that belong to no NUMA node. */
const noNode = -1

interface Entry {
  readonly PodUID: string
  readonly ContainerName: string
  readonly ResourceName: string
  /** By NUMA node. */
  readonly DeviceIDs: { readonly [node: string]: readonly string[] }
  readonly AllocResp: string
}

interface Checkpoint {
  readonly Data: {
    readonly PodDeviceEntries: readonly Entry[] | null
    readonly RegisteredDevices: { readonly [resource: string]: readonly string[] } | null
  }
  readonly Checksum: number
}

const fittingsType = devicePluginDefinitions.lookupType('v1beta1.ContainerAllocateResponse')

function toEntry({ podUid, container, resource, devices }: Holding, fittings: DeviceFittings): Entry {
  const byNode: { [node: string]: string[] } = {}
  for (const { id, nodes } of devices)
    for (const node of nodes.length === 0 ? [noNode] : nodes) (byNode[node] ??= []).push(id)
  const answer = Buffer.from(fittingsType.encode(fittingsType.fromObject(fittings)).finish()).toString('base64')
  return { PodUID: podUid, ContainerName: container, ResourceName: resource, DeviceIDs: byNode, AllocResp: answer }
}

function toHolding({ PodUID, ContainerName, ResourceName, DeviceIDs, AllocResp }: Entry): Holding {
  const nodesOf = new Map<string, number[]>()
  for (const [node, ids] of Object.entries(DeviceIDs))
    for (const id of ids)
      nodesOf.set(id, [...(nodesOf.get(id) ?? []), ...(Number(node) === noNode ? [] : [Number(node)])])
  // The definitions say what the message has.
  const fittings = fittingsType.toObject(
    fittingsType.decode(Buffer.from(AllocResp, 'base64')),
    messageShape,
  ) as DeviceFittings
  return {
    podUid: PodUID,
    container: ContainerName,
    resource: ResourceName,
    devices: [...nodesOf].map(([id, nodes]) => ({ id, nodes })),
    fittings,
  }
}

export class DeviceRecord {
  readonly #path: string
  readonly #registered: () => { readonly [resource: string]: readonly string[] }
  readonly #holdings = new Map<string, Holding[]>()
  #saving: Promise<void> = Promise.resolve()

  /** `registered` are the devices that could be given now, by resource; the next daemon begins with them. */
  constructor(folder: string, registered: () => { readonly [resource: string]: readonly string[] }) {
    this.#path = join(folder, fileName)
    this.#registered = registered
  }

  /**
   * Reads what the last daemon wrote; answers the devices that were registered with it. Throws SyntaxError if the file
   * is damaged.
   */
  async load(): Promise<{ readonly [resource: string]: readonly string[] }> {
    const text = await readFile(this.#path, 'utf8').catch(ifMissing(undefined))
    if (text === undefined) return {}
    const { Data }: Checkpoint = JSON.parse(text)
    for (const entry of Data.PodDeviceEntries ?? []) this.put(toHolding(entry))
    return Data.RegisteredDevices ?? {}
  }

  /** Resolves when the disk has what is known now. Holdings that are not ready yet are nobody's after a restart. */
  save(): Promise<void> {
    // In turn, since all write to one file; whatever the one before it met, this one tries.
    const saved = this.#saving.catch(() => undefined).then(() => this.#write())
    this.#saving = saved
    return saved
  }

  async #write(): Promise<void> {
    const entries = [...this.#holdings.values()]
      .flat()
      .flatMap((holding) => (holding.fittings === undefined ? [] : [toEntry(holding, holding.fittings)]))
    const checkpoint: Checkpoint = {
      Data: { PodDeviceEntries: entries, RegisteredDevices: this.#registered() },
      Checksum: 0,
    }
    await writeFileAtomic(this.#path, JSON.stringify(checkpoint), { mode: 0o600 })
  }

  /** In place of what the container had of the resource. */
  put(holding: Holding): void {
    const others = this.of(holding.podUid).filter(
      (each) => each.container !== holding.container || each.resource !== holding.resource,
    )
    this.#holdings.set(holding.podUid, [...others, holding])
  }

  /** What a Pod has. */
  of(podUid: string): readonly Holding[] {
    return this.#holdings.get(podUid) ?? []
  }

  /** Pods that have something. */
  pods(): readonly string[] {
    return [...this.#holdings.keys()]
  }

  /** Which Pod has which device of a resource, by the device's id. */
  holders(resource: string): ReadonlyMap<string, string> {
    const holders = new Map<string, string>()
    for (const [podUid, holdings] of this.#holdings)
      for (const each of holdings)
        if (each.resource === resource) for (const { id } of each.devices) holders.set(id, podUid)
    return holders
  }

  /** False if the Pod had none. */
  free(podUid: string): boolean {
    return this.#holdings.delete(podUid)
  }
}
