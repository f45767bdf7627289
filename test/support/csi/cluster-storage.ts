// The tests' storage driver on all machines of a running cluster, with the vendors' programs beside it: whoever has a
// claim of the class `disk` gets a volume that must be attached to its machine. Its data lie in a folder that all
// machines see.
import { join } from 'node:path'
import { readFileSync } from 'node:fs'
import { createClient } from '../../../node/client/client.ts'
import { type HttpTransport, httpTransport } from '../../../node/client/http-transport.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import type { CSINode } from '../../../node/objects/generated/storage-v1.ts'
import { kubeconfigAccess } from '../../bench/kubeconfig-access.ts'
import { eventually } from '../eventually.ts'
import { Kubectl } from '../kubectl.ts'
import { driverManifests, driverName, volumeManifests } from './manifests.ts'
import { Sidecars } from './sidecars.ts'
import { CsiStore } from './store.ts'

export const diskClass = 'disk'

const storageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: diskClass },
  provisioner: driverName,
  volumeBindingMode: 'WaitForFirstConsumer',
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
}

export interface StorageOptions {
  /** The folder of the cluster, and its kubeconfig. */
  readonly home: string
  readonly kubeconfig: string
  readonly machines: number
}

export class ClusterStorage {
  readonly store: CsiStore
  readonly #kubectl: Kubectl
  readonly #sidecars: Sidecars
  readonly #transport: HttpTransport

  private constructor(store: CsiStore, kubectl: Kubectl, sidecars: Sidecars, transport: HttpTransport) {
    this.store = store
    this.#kubectl = kubectl
    this.#sidecars = sidecars
    this.#transport = transport
  }

  /** Resolves when every machine knows the driver. */
  static async start({ home, kubeconfig, machines }: StorageOptions): Promise<ClusterStorage> {
    const kubectl = new Kubectl(kubeconfig, home)
    const store = new CsiStore(join(home, 'storage'))
    for (const manifest of [
      driverManifests(join(home, 'storage'), { attachRequired: true }),
      JSON.stringify(storageClass),
    ])
      await kubectl.ok(['apply', '-f', '-'], manifest)
    const server = /server: (\S+)/.exec(readFileSync(kubeconfig, 'utf8'))?.[1] ?? ''
    const transport = httpTransport({ ...kubeconfigAccess(kubeconfig), servers: [server] })
    const sidecars = new Sidecars({ client: createClient(transport), clock: systemClock(), store, driver: driverName })
    await sidecars.start()
    await eventually(
      'the driver to be known on all machines',
      async () => {
        const { items }: { readonly items: readonly CSINode[] } = JSON.parse(
          await kubectl.ok(['get', 'csinodes', '-o', 'json']),
        )
        return (
          items.filter(({ spec }) => spec.drivers?.some(({ name }) => name === driverName) === true).length === machines
        )
      },
      60_000,
    )
    return new ClusterStorage(store, kubectl, sidecars, transport)
  }

  /** Makes a volume and a claim of this name that has it. */
  async make(name: string): Promise<void> {
    this.store.save({ id: name, name, capacityBytes: 8 * 1024 * 1024 })
    await this.#kubectl.ok(['apply', '-f', '-'], volumeManifests(name))
    await this.#kubectl.ok(['wait', '--for=jsonpath={.status.phase}=Bound', `pvc/${name}`, '--timeout=30s'])
  }

  async stop(): Promise<void> {
    await this.#sidecars.stop()
    await this.#transport.close()
  }
}
