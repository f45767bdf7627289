// What the driver's vendors run beside a storage driver, for the tests' own one: a provisioner, an attacher and a
// resizer in a few lines each. They read and write the API as the public ones do (annotations, finalizers, status), so
// what those need is tested here. They look at their copies of the objects again and again; what fails is tried again
// at the next look.
import { type Clock, every, type Timer } from '../../../node/base/clock.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import type { Client } from '../../../node/client/client.ts'
import { ifAlreadyExists, ifNotFound } from '../../../node/client/errors.ts'
import { Informers } from '../../../node/client/informers.ts'
import {
  csiNodes,
  persistentVolumeClaims,
  persistentVolumes,
  storageClasses,
  volumeAttachments,
} from '../../../node/client/resource-types.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import type { VolumeAttachment } from '../../../node/objects/generated/storage-v1.ts'
import type { CsiStore } from './store.ts'

const lookMs = 50
const provisionerFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer'
const provisionedBy = 'pv.kubernetes.io/provisioned-by'
const bytesOf = (size: string): number =>
  Number(/^\d+/.exec(size)?.[0]) * ({ Mi: 2 ** 20, Gi: 2 ** 30 }[size.replace(/^\d+/, '')] ?? 1)

export interface SidecarDeps {
  readonly client: Client
  readonly clock: Clock
  readonly store: CsiStore
  /** The driver's name. */
  readonly driver: string
}

export class Sidecars {
  readonly #deps: SidecarDeps
  readonly #informers: Informers
  readonly #claims
  readonly #volumes
  readonly #classes
  readonly #attachments
  readonly #nodes
  readonly #busy = new Set<string>()
  readonly #works = new Set<Promise<void>>()
  #timer: Timer | undefined

  constructor(deps: SidecarDeps) {
    this.#deps = deps
    this.#informers = new Informers({ client: deps.client, clock: deps.clock, logger: silentLogger })
    this.#claims = this.#informers.of(persistentVolumeClaims)
    this.#volumes = this.#informers.of(persistentVolumes)
    this.#classes = this.#informers.of(storageClasses)
    this.#attachments = this.#informers.of(volumeAttachments)
    this.#nodes = this.#informers.of(csiNodes)
  }

  async start(): Promise<void> {
    this.#informers.start()
    await this.#informers.whenSynced()
    this.#timer = every(this.#deps.clock, lookMs, () => this.#look())
  }

  async stop(): Promise<void> {
    this.#timer?.cancel()
    await Promise.all([this.#informers.stop(), ...this.#works])
  }

  #look(): void {
    for (const claim of this.#claims.cache.list()) {
      if (this.#mustProvision(claim)) this.#work(`provision ${claim.metadata.uid}`, () => this.#provision(claim))
      else this.#work(`resize ${claim.metadata.uid}`, () => this.#resize(claim))
    }
    for (const volume of this.#volumes.cache.list())
      if (this.#mustDelete(volume)) this.#work(`delete ${volume.metadata.uid}`, () => this.#delete(volume))
    for (const one of this.#attachments.cache.list()) {
      if (one.spec.attacher !== this.#deps.driver) continue
      if (one.metadata.deletionTimestamp !== undefined)
        this.#work(`attachment ${one.metadata.uid}`, () => this.#detach(one))
      else if (one.status?.attached !== true) this.#work(`attachment ${one.metadata.uid}`, () => this.#attach(one))
    }
  }

  #work(what: string, run: () => Promise<void>): void {
    if (this.#busy.has(what)) return
    this.#busy.add(what)
    // A look at an older copy is refused by the object's version, and a peer that dies is one of several.
    const work = run()
      .catch(() => undefined)
      .then(() => {
        this.#busy.delete(what)
        this.#works.delete(work)
      })
    this.#works.add(work)
  }

  #mustProvision({ metadata, spec }: PersistentVolumeClaim): boolean {
    const isDelayed =
      this.#classes.cache.get(spec?.storageClassName ?? '')?.volumeBindingMode === 'WaitForFirstConsumer'
    return (
      (spec?.volumeName ?? '') === '' &&
      metadata.deletionTimestamp === undefined &&
      metadata.annotations?.['volume.kubernetes.io/storage-provisioner'] === this.#deps.driver &&
      (!isDelayed || metadata.annotations?.['volume.kubernetes.io/selected-node'] !== undefined)
    )
  }

  async #provision({ metadata, spec }: PersistentVolumeClaim): Promise<void> {
    const { client, driver, store } = this.#deps
    const { name, namespace, uid } = metadata
    const storage = spec?.resources?.requests?.['storage'] ?? '1Mi'
    const id = `vol-${uid}`
    store.save({ id, name: id, capacityBytes: bytesOf(storage) })
    const volume: PersistentVolume = {
      metadata: { name: `pvc-${uid}`, annotations: { [provisionedBy]: driver }, finalizers: [provisionerFinalizer] },
      spec: {
        accessModes: spec?.accessModes,
        capacity: { storage },
        volumeMode: spec?.volumeMode,
        storageClassName: spec?.storageClassName,
        persistentVolumeReclaimPolicy: this.#classes.cache.get(spec?.storageClassName ?? '')?.reclaimPolicy,
        claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid },
        csi: { driver, volumeHandle: id },
      },
    }
    await client
      .resource(persistentVolumes)
      .create(volume)
      .then((made) => this.#volumes.assume(made), ifAlreadyExists(undefined))
  }

  #mustDelete({ metadata, spec, status }: PersistentVolume): boolean {
    return (
      metadata.annotations?.[provisionedBy] === this.#deps.driver &&
      status?.phase === 'Released' &&
      spec?.persistentVolumeReclaimPolicy === 'Delete' &&
      metadata.finalizers?.includes(provisionerFinalizer) === true &&
      !this.#attachments.cache.list().some((one) => one.spec.source.persistentVolumeName === metadata.name)
    )
  }

  async #delete({ metadata, spec }: PersistentVolume): Promise<void> {
    const { client, store } = this.#deps
    const { name = '', uid } = metadata
    store.remove(spec?.csi?.volumeHandle ?? '')
    const ending = await client.resource(persistentVolumes).delete(name, undefined, { uid })
    const finalizers = (ending?.metadata.finalizers ?? []).filter((one) => one !== provisionerFinalizer)
    await client
      .resource(persistentVolumes)
      .patch(name, undefined, { metadata: { uid, resourceVersion: ending?.metadata.resourceVersion, finalizers } })
      .catch(ifNotFound(undefined))
  }

  get #attacherFinalizer(): string {
    return `external-attacher/${this.#deps.driver.replaceAll('.', '-')}`
  }

  async #attach({ metadata, spec }: VolumeAttachment): Promise<void> {
    const { client, driver, store } = this.#deps
    const { name = '', uid } = metadata
    const handle = this.#volumes.cache.get(spec.source.persistentVolumeName ?? '')?.spec?.csi?.volumeHandle
    const nodeId = this.#nodes.cache.get(spec.nodeName)?.spec.drivers?.find((one) => one.name === driver)?.nodeID
    // Watches have no order among each other: the attachment may be known before its volume.
    if (handle === undefined || nodeId === undefined) return
    const attachments = client.resource(volumeAttachments)
    await attachments.patch(name, undefined, {
      metadata: {
        uid,
        finalizers: [this.#attacherFinalizer],
        annotations: { 'csi.alpha.kubernetes.io/node-id': nodeId },
      },
    })
    const others = store.attached(handle).filter((one) => one !== nodeId)
    if (others.length === 0) store.attach(handle, nodeId, true)
    const status =
      others.length === 0
        ? { attached: true, attachError: null, attachmentMetadata: { attachedTo: nodeId } }
        : {
            attached: false,
            attachError: {
              message: `${handle} is attached to ${others.join()}`,
              time: new Date(this.#deps.clock.wallMs()).toISOString(),
            },
          }
    this.#attachments.assume(
      await attachments.patch(name, undefined, { metadata: { uid }, status }, { subresource: 'status' }),
    )
  }

  async #detach({ metadata, spec }: VolumeAttachment): Promise<void> {
    const { client, store } = this.#deps
    const { name = '', uid } = metadata
    const handle = this.#volumes.cache.get(spec.source.persistentVolumeName ?? '')?.spec?.csi?.volumeHandle ?? ''
    store.attach(handle, metadata.annotations?.['csi.alpha.kubernetes.io/node-id'] ?? '', false)
    await client
      .resource(volumeAttachments)
      .patch(name, undefined, { metadata: { uid, finalizers: [] } })
      .catch(ifNotFound(undefined))
  }

  /** The volume grows here, what is on it on its Node. */
  async #resize({ metadata, spec, status }: PersistentVolumeClaim): Promise<void> {
    const { client, store, driver } = this.#deps
    const storage = spec?.resources?.requests?.['storage'] ?? ''
    const volume = this.#volumes.cache.get(spec?.volumeName ?? '')
    const csi = volume?.spec?.csi
    if (
      status?.phase !== 'Bound' ||
      csi?.driver !== driver ||
      bytesOf(storage) <= bytesOf(volume?.spec?.capacity?.['storage'] ?? '')
    )
      return
    store.save({ id: csi.volumeHandle, name: csi.volumeHandle, capacityBytes: bytesOf(storage) })
    this.#volumes.assume(
      await client
        .resource(persistentVolumes)
        .patch(spec?.volumeName ?? '', undefined, { spec: { capacity: { storage } } }),
    )
    const condition = {
      type: 'FileSystemResizePending',
      status: 'True',
      lastTransitionTime: new Date(this.#deps.clock.wallMs()).toISOString(),
    }
    const resized = {
      conditions: [condition],
      allocatedResources: { storage },
      allocatedResourceStatuses: { storage: 'NodeResizePending' },
    }
    await client
      .resource(persistentVolumeClaims)
      .patch(
        metadata.name ?? '',
        metadata.namespace,
        { metadata: { uid: metadata.uid }, status: resized },
        { subresource: 'status' },
      )
  }
}
