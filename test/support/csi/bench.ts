// A kubelet's volumes with a storage driver beside them, in folders of their own, on the fake API. `restart` puts a new
// daemon's volumes in the place of the old ones; what is mounted and written stays. Needs root.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createClient } from '../../../node/client/client.ts'
import { copyWithData } from '../../../node/copies/api.ts'
import { PluginWatcher } from '../../../node/kubelet/plugins/plugin-watcher.ts'
import { readPodObjects } from '../../../node/kubelet/objects-reader.ts'
import { CsiStorage } from '../../../node/kubelet/volumes/csi/storage.ts'
import { unmountAll } from '../../../node/kubelet/volumes/mount-table.ts'
import { TokenKeeper } from '../../../node/kubelet/volumes/tokens.ts'
import { Volumes } from '../../../node/kubelet/volumes/volumes.ts'
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeSpec,
  Pod,
  PodSpec,
} from '../../../node/objects/generated/core-v1.ts'
import type { CSIDriverSpec } from '../../../node/objects/generated/storage-v1.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { eventually } from '../eventually.ts'
import { FakeApi } from '../api/fake-api.ts'
import { makeClaim, makeVolume } from '../volumes/volume-fixtures.ts'
import { CsiDriver } from './driver.ts'
import type { CsiDriverOptions } from './driver.ts'

const nodePath = '/api/v1/nodes/n1'

export class CsiBench {
  readonly folder = mkdtempSync(join(tmpdir(), 'csi-'))
  readonly api = new FakeApi()
  readonly events: string[] = []
  /** Uids of Pods whose volumes are ready, or failed, after nobody waited any more. */
  readonly woken: string[] = []
  /** Pods that can never start here, each with the reason. */
  readonly refused: string[] = []
  driver!: CsiDriver
  storage!: CsiStorage
  volumes!: Volumes
  #watcher: PluginWatcher | undefined
  #options: Partial<CsiDriverOptions> = {}
  #signals = new Map<string, AbortController>()

  /** With a driver that serves, and the CSIDriver object that says so. */
  static async start(
    options: Partial<CsiDriverOptions> = {},
    declared: CSIDriverSpec | undefined = { attachRequired: false },
  ): Promise<CsiBench> {
    const bench = new CsiBench()
    bench.api.put('/api/v1/nodes', { metadata: { name: 'n1' }, status: {} } as Node)
    if (declared !== undefined)
      bench.api.put('/apis/storage.k8s.io/v1/csidrivers', { metadata: { name: 'test.csi' }, spec: declared } as never)
    for (const name of ['pods', 'plugins', 'plugins_registry'])
      mkdirSync(join(bench.folder, 'kubelet', name), { recursive: true })
    bench.#makeDaemon()
    await bench.startDriver(options)
    return bench
  }

  get node(): Node | undefined {
    return this.api.get<Node>(nodePath)
  }

  async startDriver(options: Partial<CsiDriverOptions> = this.#options): Promise<void> {
    this.#options = options
    this.driver = await CsiDriver.start({
      name: 'test.csi',
      nodeId: 'node-1',
      data: join(this.folder, 'data'),
      socket: join(this.folder, 'csi.sock'),
      registration: join(this.folder, 'kubelet/plugins_registry/test.csi-reg.sock'),
      onDeath: () => this.driver.stop({ isKilled: true }),
      ...options,
    })
    await eventually('the driver is registered', () => this.driver.isRegistered)
  }

  #makeDaemon(): void {
    const clock = systemClock()
    const deps = {
      clock,
      logger: silentLogger,
      client: createClient(this.api),
      node: () => this.node,
      transport: this.api,
      tokens: new TokenKeeper({ transport: this.api, clock }),
    }
    const dataDirectory = join(this.folder, 'kubelet')
    this.storage = new CsiStorage(
      {
        ...deps,
        wake: (uid) => this.woken.push(uid),
        refuse: (uid, { reason }) => this.refused.push(`${uid} ${reason}`),
        recorder: { event: (_object, type, reason, message) => this.events.push(`${type} ${reason} ${message}`) },
      },
      { nodeName: 'n1', dataDirectory, knownDirectory: join(this.folder, 'known') },
    )
    this.volumes = new Volumes(
      { copyWithData, ...deps, metrics: noMetrics, csi: this.storage, recorder: this.storage.deps.recorder },
      {
        podsDirectory: join(dataDirectory, 'pods'),
        volumesDirectory: join(this.folder, 'claimed'),
        volatileDirectory: join(this.folder, 'volatile'),
      },
    )
    this.#watcher = new PluginWatcher(
      { ...deps, handlers: { CSIPlugin: this.storage.drivers } },
      join(dataDirectory, 'plugins_registry'),
    )
    void this.#watcher.start()
  }

  /** As when the daemon was killed: nothing is taken down. */
  async restart(): Promise<void> {
    await this.#stopDaemon()
    const heard = this.driver.isRegistered
    this.#makeDaemon()
    if (heard)
      await eventually('the driver is registered anew', () => this.storage.drivers.get('test.csi') !== undefined)
  }

  async #stopDaemon(): Promise<void> {
    for (const each of this.#signals.values()) each.abort()
    this.#signals.clear()
    await Promise.all([this.#watcher?.stop(), this.storage.stop()])
  }

  async stop(): Promise<void> {
    await this.#stopDaemon()
    this.driver.stop()
    await unmountAll(this.folder)
    rmSync(this.folder, { recursive: true, force: true })
  }

  /** A volume of the driver, with its claim; `id` names all of them. */
  addVolume(id: string, spec: PersistentVolumeSpec = {}, csi: object = {}): void {
    this.driver.store.save({ id, name: id, capacityBytes: 8 * 1024 * 1024 })
    const volumeMode = spec.volumeMode ?? 'Filesystem'
    this.api.put(
      '/api/v1/persistentvolumes',
      makeVolume(`pv-${id}`, {
        capacity: { storage: '8Mi' },
        claimRef: { namespace: 'default', name: id, uid: `uid-${id}` },
        csi: { driver: 'test.csi', volumeHandle: id, ...csi },
        ...spec,
      }),
    )
    this.api.put(
      '/api/v1/namespaces/default/persistentvolumeclaims',
      makeClaim(
        { volumeName: `pv-${id}`, volumeMode },
        { name: id, uid: `uid-${id}`, annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
        { phase: 'Bound', capacity: { storage: '8Mi' } },
      ),
    )
    // The fake API gives uids of its own.
    const { uid } = this.api.get<Pod>(`/api/v1/namespaces/default/persistentvolumeclaims/${id}`)?.metadata ?? {}
    this.api.change(`/api/v1/persistentvolumes/pv-${id}`, (volume: { spec: { claimRef: object } }) => ({
      ...volume,
      spec: { ...volume.spec, claimRef: { ...volume.spec.claimRef, uid } },
    }))
  }

  claim(id: string): PersistentVolumeClaim | undefined {
    return this.api.get(`/api/v1/namespaces/default/persistentvolumeclaims/${id}`)
  }

  /** Changes the size that the claim asks for. */
  request(id: string, storage: string): void {
    this.api.change(`/api/v1/namespaces/default/persistentvolumeclaims/${id}`, (claim: PersistentVolumeClaim) => ({
      ...claim,
      spec: { ...claim.spec, resources: { requests: { storage } } },
    }))
  }

  /** Does what a user and a resizer do, up to the node's part. */
  expand(id: string, storage: string): void {
    this.request(id, storage)
    this.api.change(`/api/v1/persistentvolumes/pv-${id}`, (volume: PersistentVolume) => ({
      ...volume,
      spec: { ...volume.spec, capacity: { storage } },
    }))
    this.api.change(`/api/v1/namespaces/default/persistentvolumeclaims/${id}`, (claim: PersistentVolumeClaim) => ({
      ...claim,
      status: { ...claim.status, allocatedResourceStatuses: { storage: 'NodeResizePending' } },
    }))
  }

  pod(uid: string, volumes: PodSpec['volumes'], spec: Partial<PodSpec> = {}): Pod {
    return {
      metadata: { name: `pod-${uid}`, namespace: 'default', uid },
      spec: {
        nodeName: 'n1',
        serviceAccountName: 'web',
        containers: [
          {
            name: 'main',
            image: 'busybox',
            volumeMounts: (volumes ?? []).map(({ name }) => ({ name, mountPath: `/${name}` })),
          },
        ],
        volumes,
        ...spec,
      },
    }
  }

  /** A Pod that has the claims, each under its own name. */
  podOf(uid: string, ...claims: readonly string[]): Pod {
    return this.pod(
      uid,
      claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    )
  }

  /** One look of the Pod's worker at its volumes. */
  async look(pod: Pod): Promise<ReadonlyMap<string, string>> {
    const uid = pod.metadata.uid ?? ''
    const controller = this.#signals.get(uid) ?? new AbortController()
    this.#signals.set(uid, controller)
    return this.volumes.setUp(pod, {
      objects: await readPodObjects(this.api, pod),
      podAddresses: [],
      hostAddresses: [],
      allocatable: {},
      signal: controller.signal,
    })
  }

  /** Looks until all volumes are there. */
  setUp(pod: Pod): Promise<ReadonlyMap<string, string>> {
    return eventually('the volumes are ready', () => this.look(pod).catch(() => undefined))
  }

  async delete(pod: Pod): Promise<void> {
    const uid = pod.metadata.uid ?? ''
    this.#signals.get(uid)?.abort()
    this.#signals.delete(uid)
    await this.volumes.tearDown(uid)
  }

  /** Names of the calls that the driver had, without those by which it is known. */
  get calls(): readonly string[] {
    return this.driver.store
      .calls()
      .map(({ method }) => method)
      .filter((method) => !method.startsWith('NodeGet'))
  }
}
