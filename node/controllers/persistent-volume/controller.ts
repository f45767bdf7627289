// Binds claims and volumes, has volumes made and reclaimed, keeps both while they are in use, gives claims other volumes (recovery.ts), and
// tells Pods that wait for a peer with their data. Keys are claims; volumes and Pods with a prefix. See the plans for what is decided.
import type { WorkResult } from '../../base/work-queue.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { persistentVolumeClaims as claimType, persistentVolumes as volumeType, pods as podType } from '../../client/resource-types.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { isOnInternet } from '../../objects/node-address.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { volumesDirectory } from '../../objects/volumes/annotations.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { defaultClassOf } from '../../objects/volumes/classes.ts'
import { classNameOf, homeOf, isBound } from '../../objects/volumes/matching.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { volumeRetellMs } from '../limits.ts'
import { Telling } from '../telling.ts'
import { actOnClaim, actOnVolume } from './act.ts'
import { type StorageInformers, storageInformers } from './informers.ts'
import { planClaim } from './plan.ts'
import type { RecoveryFactory, VolumeRecovery } from './recovery.ts'
import type { Tell } from './types.ts'
import { planVolume } from './volume-plan.ts'

const volumePrefix = 'volume:'
const podPrefix = 'pod:'
const claimIndex = 'claim'
const homeIndex = 'home'
const freeVolumes = 'free'

/** The claim that a volume names, by key; volumes that name none are found together. */
function claimRefOf(volume: PersistentVolume): string {
  const reference = volume.spec?.claimRef
  return reference === undefined ? freeVolumes : `${reference.namespace}/${reference.name}`
}

/** Events do not live for ever: what is still so is told again. */
const retold = (tell: Tell | undefined): WorkResult => (tell === undefined ? settled : { againAfterMs: volumeRetellMs })

/** The controller of claims and volumes. */
export function persistentVolumeController(deps: ControllerDeps, recovery: RecoveryFactory): Controller {
  return new PersistentVolumeController(deps, recovery)
}

class PersistentVolumeController implements Controller {
  readonly name = 'persistentvolume'
  readonly #deps: ControllerDeps
  readonly #informers: StorageInformers
  readonly #events
  readonly #telling: Telling
  readonly #replacer: VolumeRecovery

  constructor(deps: ControllerDeps, recovery: RecoveryFactory) {
    this.#deps = deps
    this.#telling = new Telling(deps.clock)
    this.#informers = storageInformers(deps)
    this.#informers.volumes.addIndex(claimIndex, (volume) => [claimRefOf(volume)])
    this.#informers.volumes.addIndex(homeIndex, (volume) => [homeOf(volume) ?? ''])
    this.#informers.pods.addIndex(claimIndex, claimKeysOf)
    this.#events = deps.events('persistentvolume-controller')
    this.#replacer = recovery({
      ...deps, events: this.#events,
      ...this.#informers,
      meantFor: (key) => this.#informers.volumes.cache.byIndex(claimIndex, key),
      usersOf: (key) => this.#informers.pods.cache.byIndex(claimIndex, key),
    })
  }

  watch(sink: KeySink): () => void {
    return together(
      this.#informers.claims.onChange(({ object }) => this.#claimChanged(sink, object)),
      this.#informers.volumes.onChange(({ object, previous }) => this.#volumeChanged(sink, object, previous)),
      this.#informers.classes.onChange(() => this.#informers.claims.cache.keys().forEach((key) => sink.add(key))),
      this.#informers.nodes.onChange(({ kind, object, previous }) => {
        const isSame = kind === 'updated' && isUnreachable(object) === isUnreachable(previous) && object.metadata.annotations?.[volumesDirectory] === previous.metadata.annotations?.[volumesDirectory]
        if (!isSame || object.spec?.unschedulable !== previous?.spec?.unschedulable) this.#nodeChanged(sink, object)
      }),
      this.#informers.pods.onChange(({ object }) => {
        const keys = claimKeysOf(object)
        keys.forEach((key) => sink.add(key))
        if (keys.length > 0) sink.add(`${podPrefix}${keyOf(object)}`)
      }),
    )
  }

  #claimChanged(sink: KeySink, claim: PersistentVolumeClaim): void {
    const key = keyOf(claim)
    sink.add(key)
    for (const pod of this.#informers.pods.cache.byIndex(claimIndex, key)) sink.add(`${podPrefix}${keyOf(pod)}`)
    const named = claim.spec?.volumeName ?? ''
    if (named !== '') sink.add(`${volumePrefix}${named}`)
    for (const volume of this.#informers.volumes.cache.byIndex(claimIndex, key)) sink.add(`${volumePrefix}${volume.metadata.name}`)
  }

  #volumeChanged(sink: KeySink, volume: PersistentVolume, previous: PersistentVolume | undefined): void {
    sink.add(`${volumePrefix}${volume.metadata.name}`)
    for (const key of new Set([claimRefOf(volume), ...(previous === undefined ? [] : [claimRefOf(previous)])])) {
      if (key !== freeVolumes) sink.add(key)
      else this.#unbound(sink)
    }
  }

  /** A free volume may be what a claim waits for. */
  #unbound(sink: KeySink): void {
    for (const claim of this.#informers.claims.cache.list()) if (!isBound(claim)) sink.add(keyOf(claim))
  }

  #nodeChanged(sink: KeySink, node: Node): void {
    this.#replacer.nodeChanged(node)
    this.#unbound(sink)
    // Whether the volumes of a public machine that is gone may be given up depends on which others are there.
    const homes = [node, ...this.#informers.nodes.cache.list().filter((one) => isUnreachable(one) && isOnInternet(one))]
    for (const volume of homes.flatMap(({ metadata }) => this.#informers.volumes.cache.byIndex(homeIndex, metadata.name ?? ''))) {
      sink.add(`${volumePrefix}${volume.metadata.name}`)
      const key = claimRefOf(volume)
      if (key === freeVolumes) continue
      sink.add(key)
      for (const pod of this.#informers.pods.cache.byIndex(claimIndex, key)) sink.add(`${podPrefix}${keyOf(pod)}`)
    }
  }

  async reconcile(key: string): Promise<WorkResult> {
    if (key.startsWith(volumePrefix)) return this.#volume(key, key.slice(volumePrefix.length))
    if (key.startsWith(podPrefix)) return this.#waiting(key, key.slice(podPrefix.length))
    const claim = this.#informers.claims.cache.get(key)
    if (claim === undefined) {
      this.#telling.tell(key, [])
      return settled
    }
    const volumes = this.#informers.volumes.cache
    const classes = this.#informers.classes.cache
    const plan = planClaim({
      rules: this.#replacer.rules,
      claim,
      named: volumes.get(claim.spec?.volumeName ?? ''),
      meant: volumes.byIndex(claimIndex, key),
      free: volumes.byIndex(claimIndex, freeVolumes),
      storageClass: classes.get(classNameOf(claim)),
      defaultClass: defaultClassOf(classes.list()),
      nodes: this.#informers.nodes.cache.list(),
      volumesOn: (node) => volumes.byIndex(homeIndex, node).length,
      users: this.#informers.pods.cache.byIndex(claimIndex, key),
    })
    this.#tell(key, plan.tell, (tell) => this.#events.event(referenceTo(claimType, claim), tell.type, tell.reason, tell.message))
    if (plan.step === undefined) return await this.#replacer.claim(claim) ?? retold(plan.tell)
    await actOnClaim({ client: this.#deps.client, ...this.#informers }, claim, plan.step)
    if (plan.step.kind === 'provision') this.#events.event(referenceTo(claimType, claim), 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${plan.step.volume.metadata.name}`)
    return settled
  }

  async #volume(key: string, name: string): Promise<WorkResult> {
    const volume = this.#informers.volumes.cache.get(name)
    if (volume === undefined) {
      this.#telling.tell(key, [])
      return settled
    }
    const claim = this.#informers.claims.cache.get(claimRefOf(volume))
    if (await this.#replacer.volume(volume, claim)) return settled
    const plan = planVolume({ volume, claim, nodes: this.#informers.nodes.cache.list() })
    this.#tell(key, plan.tell, (tell) => this.#events.event(referenceTo(volumeType, volume), tell.type, tell.reason, tell.message))
    if (plan.step === undefined) return retold(plan.tell)
    await actOnVolume({ client: this.#deps.client, ...this.#informers }, volume, plan.step)
    return settled
  }

  async #waiting(key: string, podKey: string): Promise<WorkResult> {
    const pod = this.#informers.pods.cache.get(podKey)
    if (pod !== undefined) await this.#replacer.pod(pod)
    const message = pod === undefined ? undefined : this.#replacer.whyWaiting(pod)
    const tell: Tell | undefined = message === undefined ? undefined : { type: 'Warning', reason: 'WaitingForPeer', message }
    this.#tell(key, tell, ({ type, reason }) => {
      if (pod !== undefined) this.#events.event(referenceTo(podType, pod), type, reason, tell?.message ?? '')
    }, pod?.metadata.uid)
    return retold(tell)
  }

  /** Tells what was not told lately of this object; of another object of the name (another `uid`) everything anew. */
  #tell(key: string, tell: Tell | undefined, say: (tell: Tell) => void, uid = ''): void {
    this.#telling.tell(key, tell === undefined ? [] : [{ text: `${uid} ${tell.reason} ${tell.message}`, say: () => say(tell) }])
  }
}
