// Tells other programs on this machine which Pod has which device: monitors of GPUs put the Pod's name on what they
// measure (Kubernetes documentation, Monitoring device plugin resources). No container has processors or memory of its
// own here, and so none are named, as with Kubernetes' kubelet unless it is told to hand them out.
import { join } from 'node:path'
import type { Startable } from '../../base/lifecycle.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { podNotHere } from '../errors.ts'
import { readDefinitions } from '../rpc.ts'
import { RpcServer } from '../rpc-server.ts'
import { containersOf, identityOf } from '../view.ts'
import type { ClaimUse } from './claims/plan.ts'
import type { Devices } from './devices.ts'
import type { Device } from './types.ts'

interface Query {
  readonly podName: string
  readonly podNamespace: string
}

/** Each device by itself, and once for each NUMA node that it is near to. */
function messagesOf(resource: string, devices: readonly Pick<Device, 'id' | 'nodes'>[]): readonly object[] {
  const named = (id: string): object => ({ resourceName: resource, deviceIds: [id] })
  return devices.flatMap(({ id, nodes }) =>
    nodes.length === 0 ? [named(id)] : nodes.map((node) => ({ ...named(id), topology: { nodes: [{ ID: node }] } })),
  )
}

function claimMessageOf({ claim, devices }: ClaimUse): object {
  const claimResources = devices.map(({ driver, pool, device, cdiNames, shareId }) => ({
    driverName: driver,
    poolName: pool,
    deviceName: device,
    cdiDevices: cdiNames.map((name) => ({ name })),
    shareId: shareId === '' ? undefined : shareId,
  }))
  return { claimName: claim.name, claimNamespace: claim.namespace, claimResources }
}

type KnownDevices = Pick<Devices, 'heldBy' | 'claimedBy' | 'healthy'>

export class PodResources implements Startable {
  readonly #devices: KnownDevices
  readonly #pods: () => readonly Pod[]
  readonly #findFolder: () => Promise<string>
  readonly #server = new RpcServer()

  constructor(devices: KnownDevices, pods: () => readonly Pod[], findFolder: () => Promise<string>) {
    this.#devices = devices
    this.#pods = pods
    this.#findFolder = findFolder
    const list = (): object => ({
      podResources: this.#pods()
        .filter((pod) => !isPodTerminal(pod))
        .map((pod) => this.#describe(pod)),
    })
    this.#server.serve<Query>(
      readDefinitions(new URL('./pod-resources.proto', import.meta.url)).lookupService('v1.PodResourcesLister'),
      {
        List: list,
        GetAllocatableResources: () => ({
          devices: [...this.#devices.healthy()].flatMap(([resource, devices]) => messagesOf(resource, devices)),
        }),
        Get: ({ podName, podNamespace }) => {
          const pod = this.#pods().find(
            ({ metadata }) => metadata.name === podName && metadata.namespace === podNamespace,
          )
          if (pod === undefined) throw podNotHere.make({ name: podName, namespace: podNamespace })
          return { podResources: this.#describe(pod) }
        },
      },
    )
    this.#server.serve(
      readDefinitions(new URL('./pod-resources-old.proto', import.meta.url)).lookupService(
        'v1alpha1.PodResourcesLister',
      ),
      { List: list },
    )
  }

  async start(): Promise<void> {
    await this.#server.listen(join(await this.#findFolder(), 'kubelet.sock'))
  }

  stop(): Promise<void> {
    return this.#server.stop()
  }

  #describe(pod: Pod): object {
    const { name, namespace, uid } = identityOf(pod)
    const held = this.#devices.heldBy(uid)
    const containers = containersOf(pod)
      .filter(({ kind }) => kind === 'app' || kind === 'sidecar')
      .map(({ container }) => ({
        name: container.name,
        devices: held
          .filter((each) => each.container === container.name)
          .flatMap(({ resource, devices }) => messagesOf(resource, devices)),
        dynamicResources: this.#devices.claimedBy(pod, container).map(claimMessageOf),
      }))
    return { name, namespace, containers }
  }
}
