// A cluster for tests of volumes that come back or move: the real controllers and scheduler, and kubelets in a few
// lines each. The data of a volume is a number that its Pod raises at each step. The world fails at once if two Pods
// have a claim, or one gets a folder that is not whole.
import assert from 'node:assert/strict'
import { timestamp } from '../../../../node/base/clock.ts'
import { createClient } from '../../../../node/client/client.ts'
import { persistentVolumeClaims, persistentVolumes, pods } from '../../../../node/client/resource-types.ts'
import { isTrialPod } from '../../../../node/deploy/rollout/trial-pod.ts'
import type {
  Event,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../node/objects/generated/core-v1.ts'
import { tieOf } from '../../../../node/objects/pods/tie.ts'
import { claimsOf } from '../../../../node/objects/volumes/claims.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { answersTo, sourcesOf } from '../../../../node/copies/model/copies.ts'
import { recordAnnotation, recordOf } from '../../../../node/copies/model/record.ts'
import { requestsOf, tagOf } from '../../../../node/copies/model/requests.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { homeOf } from '../../../../node/objects/volumes/matching.ts'
import { isToBeFilled, whyClosed } from '../../../../node/objects/volumes/replacement.ts'
import { type Filling, fillingAnnotation, fillingOf } from '../../../../node/copies/model/replacing/filling.ts'
import { type Progress, progressOf } from '../../../../node/copies/model/replacing/progress.ts'
import { type AnnotationPatch, requestOf, requestPatch } from '../../../../node/copies/model/replacing/request.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const inDefault = '/api/v1/namespaces/default'
const hex = (count: number, digits: number): string => count.toString(16).padStart(digits, '0')

/** What a test says of the StatefulSet `db`. */
export interface Workload {
  readonly claims?: readonly string[]
  readonly annotations?: { readonly [name: string]: string }
  readonly pod?: object
}

export class World {
  readonly plane = new ControlPlane()
  /** By the names of volumes; NaN while one is being filled. */
  readonly folders = new Map<string, number>()
  /** The data of each copy, by its id. */
  readonly copies = new Map<string, number>()
  /** Ids of copies that cannot be read, and peers that take none. */
  readonly unreadable = new Set<string>()
  readonly full = new Set<string>()
  /** Nodes that cannot pull images. */
  readonly offline = new Set<string>()
  /** What the volumes' own peers lack for a copy. */
  lack: 'restic' | 'instant' | undefined
  /** The data that the Pod found in its first claim at each start. */
  readonly starts: { readonly node: string; readonly found: number }[] = []
  /** The last value that a Pod has written there. */
  written = 0
  /** The volumes that Pods have, by the uids of Pods. */
  readonly #running = new Map<string, { readonly node: string; readonly volumes: readonly string[] }>()
  readonly #keys = new Map<string, string>()
  readonly #client = createClient(this.plane.api)

  static async of(nodes: readonly string[], { claims = ['data'], annotations, pod }: Workload = {}): Promise<World> {
    const world = new World()
    const { plane } = world
    plane.api.put('/api/v1/namespaces', { metadata: { name: 'kube-system' } })
    plane.addNode('a')
    await plane.start()
    const template = { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'c', image: 'i' }], ...pod } }
    const claimSpec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'local-path',
      resources: { requests: { storage: '1Gi' } },
    }
    const volumeClaimTemplates = claims.map((name) => ({ metadata: { name, annotations }, spec: claimSpec }))
    const set = {
      metadata: { name: 'db' },
      spec: { replicas: 1, selector: { matchLabels: { app: 'db' } }, template, volumeClaimTemplates },
    }
    plane.api.put('/apis/apps/v1/namespaces/default/statefulsets', set)
    await world.until('the Pod runs', () => world.written > 0)
    for (const name of nodes) plane.addNode(name)
    return world
  }

  claim(name = 'data'): PersistentVolumeClaim {
    const claim = this.plane.api.get<PersistentVolumeClaim>(`${inDefault}/persistentvolumeclaims/${name}-db-0`)
    assert.ok(claim !== undefined, 'the claim is there')
    return claim
  }

  volumes(): readonly PersistentVolume[] {
    return this.plane.api.all<PersistentVolume>('/api/v1/persistentvolumes')
  }

  /** The volume that a claim has. */
  volume(name = 'data'): PersistentVolume {
    const volume = this.volumes().find(({ metadata }) => metadata.name === this.claim(name).spec?.volumeName)
    assert.ok(volume !== undefined, 'the claim has its volume')
    return volume
  }

  pod(): Pod | undefined {
    return this.plane.pods()[0]
  }

  /** Where the Pod runs. */
  runsOn(): string | undefined {
    return [...this.#running.values()][0]?.node
  }

  progress(name = 'data'): Progress | undefined {
    return progressOf(this.claim(name))
  }

  told(reason: string): readonly string[] {
    return this.plane.api
      .all<Event>('/api/v1/events')
      .filter((event) => event.reason === reason)
      .map(({ message = '' }) => message)
  }

  ask(
    source: string,
    { peer, claim = 'data' }: { readonly peer?: string; readonly claim?: string } = {},
  ): Promise<void> {
    return this.annotate(requestPatch(this.claim(claim), source, peer).metadata.annotations, claim)
  }

  async annotate(annotations: AnnotationPatch, claim = 'data'): Promise<void> {
    await this.#client.resource(persistentVolumeClaims).patch(`${claim}-db-0`, 'default', { metadata: { annotations } })
  }

  changeNode(name: string, edit: (node: Node) => Node): void {
    this.plane.api.change(`/api/v1/nodes/${name}`, edit)
  }

  /** The machine stops answering. Its Pods go on until its lease ends. */
  kill(name: string, { isLeaseOver = true } = {}): void {
    this.plane.membership.set(name, 'dead')
    if (isLeaseOver) this.endLease(name)
  }

  endLease(name: string): void {
    this.plane.takeover.over.add(name)
    for (const [uid, { node }] of this.#running) if (node === name) this.#running.delete(uid)
  }

  revive(name: string): void {
    this.plane.takeover.over.delete(name)
    this.plane.membership.set(name, 'alive')
    this.changeNode(name, (node) => ({
      ...node,
      status: { ...node.status, conditions: [{ type: 'Ready', status: 'True' }] },
    }))
  }

  /** Takes a round of copies of a claim's volume; answers the id of the first. */
  async copy(holders: readonly string[], claim = 'data'): Promise<string> {
    const [id = ''] = await this.#round(this.volume(claim), holders, [])
    return id
  }

  /** One step of all kubelets, and then of the controllers, which may die after so many writes. */
  async step({
    ms = 250,
    diesAfter,
  }: { readonly ms?: number; readonly diesAfter?: number | undefined } = {}): Promise<void> {
    const { plane } = this
    if (diesAfter !== undefined) await plane.stop()
    await this.#kubelets()
    plane.clock.advance(ms)
    if (diesAfter === undefined) return plane.run()
    plane.api.breakAfter(diesAfter)
    await plane.start()
    await plane.stop()
    plane.api.repair()
  }

  async steps(count: number, ms?: number): Promise<void> {
    for (let step = 0; step < count; step++) await this.step(ms === undefined ? {} : { ms })
  }

  async until(what: string, holds: () => boolean, ms = 500): Promise<void> {
    for (let step = 0; step < 100 && !holds(); step++) await this.step({ ms })
    assert.ok(holds(), what)
  }

  /** Until the request has ended and the Pod runs; answers how it ended. */
  async settled(claim = 'data'): Promise<Progress | undefined> {
    await this.until('the request ends', () => requestOf(this.claim(claim)) === undefined)
    await this.steps(3)
    if (this.#isAlive(homeOf(this.volume()))) await this.until('the Pod runs', () => this.runsOn() !== undefined)
    return this.progress(claim)
  }

  #isAlive(node: string | undefined): boolean {
    return this.plane.membership.members().some(({ name, state }) => name === node && state === 'alive')
  }

  async #kubelets(): Promise<void> {
    for (const pod of this.plane.pods()) if (this.#isAlive(pod.spec?.nodeName)) await this.#tendPod(pod)
    for (const [uid, { node, volumes }] of this.#running) {
      if (this.#isAlive(node) && !this.plane.pods().some(({ metadata }) => metadata.uid === uid))
        this.#running.delete(uid)
      else for (const name of volumes) this.folders.set(name, (this.folders.get(name) ?? 0) + 1)
      this.written = this.folders.get(volumes[0] ?? '') ?? 0
    }
    for (const volume of this.volumes()) if (this.#isAlive(homeOf(volume))) await this.#tendVolume(volume)
  }

  async #tendPod(pod: Pod): Promise<void> {
    const { name = '', uid = '', deletionTimestamp } = pod.metadata
    const node = pod.spec?.nodeName ?? ''
    if (deletionTimestamp !== undefined) {
      this.#running.delete(uid)
      await this.#client.resource(pods).delete(name, 'default', { gracePeriodSeconds: 0 })
      return
    }
    if (isTrialPod(pod)) {
      const waiting = { reason: this.offline.has(node) ? 'ErrImagePull' : 'RunContainerError', message: `on ${node}` }
      const status = { containerStatuses: [{ name: 'c', state: { waiting } }] }
      await this.#client.resource(pods).patch(name, 'default', { status }, { subresource: 'status' })
      return
    }
    if (tieOf(pod)?.isRevoked === true) this.plane.confirmFencing(pod)
    const volumes = claimsOf(pod).map((claim) => this.volume(claim.name.replace('-db-0', '')))
    const isClosed = pod.status?.phase !== 'Running' && volumes.some((volume) => whyClosed(volume) !== undefined)
    if (this.#running.has(uid) || isClosed || volumes.some((volume) => homeOf(volume) !== node)) return
    const names = volumes.map(({ metadata }) => metadata.name ?? '')
    assert.equal(this.#running.size, 0, 'nothing runs twice')
    assert.ok(
      names.every((one) => !Number.isNaN(this.folders.get(one))),
      'no Pod gets a folder that is half filled',
    )
    this.#running.set(uid, { node, volumes: names })
    this.starts.push({ node, found: this.folders.get(names[0] ?? '') ?? 0 })
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
    await this.#client.resource(pods).patch(name, 'default', { status }, { subresource: 'status' })
  }

  async #tendVolume(volume: PersistentVolume): Promise<void> {
    const { name = '', deletionTimestamp, finalizers = [] } = volume.metadata
    if (deletionTimestamp !== undefined) {
      if (volume.status?.phase === 'Bound' || volume.spec?.persistentVolumeReclaimPolicy !== 'Delete') return
      this.folders.delete(name)
      await this.#client.resource(persistentVolumes).patch(name, undefined, {
        metadata: { finalizers: finalizers.filter((one) => one !== 'shoal.dev/local-path') },
      })
    } else if (isToBeFilled(volume)) await this.#fill(volume)
    else
      for (const request of requestsOf(volume))
        if (answersTo(volume, request).length === 0) await this.#round(volume, [request.to ?? ''], [tagOf(request)])
  }

  /** In two steps, between which the folder is not whole. */
  async #fill(volume: PersistentVolume): Promise<void> {
    const { name = '' } = volume.metadata
    const state = fillingOf(volume)?.state
    if (sourcesOf(volume).length === 0 || state === 'filled' || state === 'failed') return
    const copy = sourcesOf(volume).find(({ id, holder }) => this.#isAlive(holder) && !this.unreadable.has(id))
    const outcome: Filling =
      copy === undefined ? { state: 'failed', message: 'no copy reads' } : { state: 'filled', copy }
    this.folders.set(name, state === undefined ? Number.NaN : (this.copies.get(copy?.id ?? '') ?? Number.NaN))
    await this.#write(
      name,
      fillingAnnotation(volume, state === undefined ? { state: 'working', message: 'unpacks' } : outcome),
    )
  }

  async #round(
    volume: PersistentVolume,
    holders: readonly string[],
    tags: readonly string[],
  ): Promise<readonly string[]> {
    const { name = '' } = volume.metadata
    const key = this.#keys.get(name) ?? hex(this.#keys.size + 1, 16)
    this.#keys.set(name, key)
    const before = recordOf(volume)
    const round = before.round + 1
    const isStill = requestsOf(volume).some((request) => request.isStill === true && request.isLast === true)
    const lack = this.lack === 'instant' && isStill ? undefined : this.lack
    const why =
      lack === undefined
        ? { reason: 'its disk is full', kind: 'full' }
        : { reason: `no ${lack}`, kind: 'volume', lacksInstant: lack === 'instant' }
    const fails = (holder: string): boolean => lack !== undefined || this.full.has(holder)
    const failures = holders
      .filter(fails)
      .map((holder) => ({ holder, ...why, tags, tries: (before.failures[0]?.tries ?? 0) + 1 }))
    const made = holders
      .filter((holder) => !fails(holder))
      .map((holder) => {
        const id = hex(this.copies.size + 1, 12)
        this.copies.set(id, this.folders.get(name) ?? 0)
        return {
          holder,
          name: `${key}-${round}`,
          snapshots: [{ id, round, at: timestamp(this.plane.clock.wallMs()), bytes: 1, tags }],
        }
      })
    await this.#write(name, {
      [assignmentAnnotation]: storedText({ key, holders, everyMs: 300_000 }),
      [recordAnnotation]: storedText({ round, failures, repositories: [...before.repositories, ...made] }),
    })
    return made.flatMap(({ snapshots }) => snapshots.map(({ id }) => id))
  }

  async #write(name: string, annotations: AnnotationPatch): Promise<void> {
    await this.#client.resource(persistentVolumes).patch(name, undefined, { metadata: { annotations } })
  }
}
