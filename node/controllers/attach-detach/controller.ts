// Has volumes of CSI drivers attached to the Nodes whose Pods need them, and detached from others, see plan.ts. Keys
// are Nodes. A Node that is gone cannot say that it uses a volume no more: there the end of its lease counts, by which
// its kubelet has stopped what must be unique. The Node is read before the leader is asked and written in that version,
// so one that came back meanwhile wins.
import type { WorkResult } from '../../base/work-queue.ts'
import { ifAlreadyExists } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import {
  csiDrivers as driverType,
  nodes as nodeType,
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  pods as podType,
  volumeAttachments as attachmentType,
} from '../../client/resource-types.ts'
import type { Node, PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import {
  attachedName,
  type CsiVolume,
  csiVolumeOf,
  isAttachable,
  isOwnAttachment,
} from '../../objects/volumes/attachments.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isBound } from '../../objects/volumes/matching.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { takeoverPollMs } from '../limits.ts'
import { Telling } from '../telling.ts'
import { deleteObject } from '../writing.ts'
import { type AttachPlan, type Holder, planAttachments, type WantedVolume } from './plan.ts'

const nodeIndex = 'node'
const claimIndex = 'claim'
const volumeIndex = 'volume'
const attachedIndex = 'attached'

/** The volume's name in a Node's status, or undefined if it is of no CSI driver. */
const nameOf = (volume: PersistentVolume): string | undefined => {
  const csi = csiVolumeOf(volume)
  return csi === undefined ? undefined : attachedName(csi)
}

const nodeOf = (pod: Pod): string => pod.spec?.nodeName ?? ''

/** What of a Node decides what is attached to it. */
const relevant = (node: Node): unknown => [node.status?.volumesAttached, node.status?.volumesInUse, isUnreachable(node)]

/** The controller that attaches and detaches volumes. */
export function attachDetachController(deps: ControllerDeps): Controller {
  return new AttachDetachController(deps)
}

class AttachDetachController implements Controller {
  readonly name = 'attachdetach'
  readonly #deps: ControllerDeps
  readonly #nodes
  readonly #pods
  readonly #claims
  readonly #volumes
  readonly #drivers
  readonly #attachments
  readonly #events
  readonly #telling: Telling
  /** Volumes by their names in a Node's status, with the Node for which an attachment is being made right now. */
  readonly #beginning = new Map<string, string>()

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#nodes = deps.informers.of(nodeType)
    this.#pods = deps.informers.of(podType)
    this.#claims = deps.informers.of(claimType)
    this.#volumes = deps.informers.of(volumeType)
    this.#drivers = deps.informers.of(driverType)
    this.#attachments = deps.informers.of(attachmentType)
    this.#pods.addIndex(nodeIndex, (pod) => (pod.spec?.nodeName === undefined ? [] : [pod.spec.nodeName]))
    this.#pods.addIndex(claimIndex, claimKeysOf)
    this.#volumes.addIndex(attachedIndex, (volume) => [nameOf(volume) ?? ''])
    this.#attachments.addIndex(nodeIndex, ({ spec }) => [spec.nodeName])
    this.#attachments.addIndex(volumeIndex, ({ spec }) => [spec.source.persistentVolumeName ?? ''])
    this.#events = deps.events('attachdetach-controller')
    this.#telling = new Telling(deps.clock)
  }

  watch(sink: KeySink): () => void {
    const usersOf = (claimKey: string): void =>
      this.#pods.cache
        .byIndex(claimIndex, claimKey)
        .map(nodeOf)
        .filter((name) => name !== '')
        .forEach((name) => sink.add(name))
    /** Nodes whose Pods use this volume, under whatever name. */
    const waitingFor = (volume: PersistentVolume | undefined): void => {
      for (const one of volume === undefined ? [] : this.#sameAs(volume))
        usersOf(`${one.spec?.claimRef?.namespace}/${one.spec?.claimRef?.name}`)
    }
    return together(
      this.#nodes.onChange(({ object, previous, kind }) => {
        if (kind !== 'updated' || !sameJson(relevant(object), relevant(previous))) sink.add(object.metadata.name ?? '')
      }),
      this.#pods.onChange(({ object, previous, kind }) => {
        const isSame =
          kind === 'updated' && nodeOf(object) === nodeOf(previous) && isPodTerminal(object) === isPodTerminal(previous)
        if (!isSame && nodeOf(object) !== '' && claimKeysOf(object).length > 0) sink.add(nodeOf(object))
      }),
      this.#claims.onChange(({ object, previous }) => {
        if (isBound(object) && (previous === undefined || !isBound(previous)))
          usersOf(`${object.metadata.namespace}/${object.metadata.name}`)
      }),
      this.#volumes.onChange(({ object, kind }) => {
        if (kind === 'added') waitingFor(object)
      }),
      this.#attachments.onChange(({ object }) => {
        sink.add(object.spec.nodeName)
        waitingFor(this.#volumes.cache.get(object.spec.source.persistentVolumeName ?? ''))
      }),
      this.#drivers.onChange(() => this.#nodes.cache.keys().forEach((name) => sink.add(name))),
    )
  }

  async reconcile(nodeName: string): Promise<WorkResult> {
    const node = this.#nodes.cache.get(nodeName)
    let plan = this.#plan(nodeName, node, false)
    const isGone = node === undefined || isUnreachable(node)
    if (plan.isHeldBack && isGone && (await this.#deps.takeover.nodeIsOver(nodeName)))
      plan = this.#plan(nodeName, node, true)
    const end = this.#begin(plan)
    try {
      await this.#act(node, plan)
      this.#tell(nodeName, plan)
    } finally {
      end()
    }
    return plan.isHeldBack && isGone ? { againAfterMs: takeoverPollMs } : settled
  }

  #plan(nodeName: string, node: Node | undefined, isOver: boolean): AttachPlan {
    const own = this.#attachments.cache.byIndex(nodeIndex, nodeName).filter((one) => isOwnAttachment(one))
    return planAttachments({
      nodeName,
      node,
      isOver,
      wanted: node === undefined ? [] : this.#wantedOn(nodeName),
      attachments: new Map(own.map((one) => [one.metadata.name ?? '', one])),
      holders: (csi) => this.#holders(csi, nodeName),
    })
  }

  #wantedOn(nodeName: string): readonly WantedVolume[] {
    const found = new Map<string, WantedVolume>()
    for (const pod of this.#pods.cache.byIndex(nodeIndex, nodeName)) {
      for (const volume of isPodTerminal(pod) ? [] : this.#volumesOf(pod)) {
        const csi = csiVolumeOf(volume)
        if (csi === undefined || !isAttachable(this.#drivers.cache.get(csi.driver))) continue
        const name = attachedName(csi)
        found.set(name, { volume, csi, pods: [...(found.get(name)?.pods ?? []), pod] })
      }
    }
    return [...found.values()]
  }

  #volumesOf(pod: Pod): readonly PersistentVolume[] {
    return claimKeysOf(pod).flatMap((key) => {
      const claim = this.#claims.cache.get(key)
      return claim !== undefined && isBound(claim) ? (this.#volumes.cache.get(claim.spec?.volumeName ?? '') ?? []) : []
    })
  }

  /** Objects that stand for the same volume of a driver. */
  #sameAs(volume: PersistentVolume): readonly PersistentVolume[] {
    const name = nameOf(volume)
    return name === undefined ? [] : this.#volumes.cache.byIndex(attachedIndex, name)
  }

  #holders(csi: CsiVolume, nodeName: string): readonly Holder[] {
    const name = attachedName(csi)
    const volumes = this.#volumes.cache.byIndex(attachedIndex, name)
    const podsOn = (node: string): readonly string[] =>
      volumes
        .flatMap(({ spec }) =>
          this.#pods.cache.byIndex(claimIndex, `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`),
        )
        .filter((pod) => nodeOf(pod) === node && !isPodTerminal(pod))
        .map(({ metadata }) => metadata.name ?? '')
    const attached = volumes
      .flatMap(({ metadata }) => this.#attachments.cache.byIndex(volumeIndex, metadata.name ?? ''))
      .map((attachment): Holder => ({
        nodeName: attachment.spec.nodeName,
        attachment,
        pods: podsOn(attachment.spec.nodeName),
      }))
    const begun = this.#beginning.get(name)
    return [
      ...attached,
      ...(begun === undefined ? [] : [{ nodeName: begun, attachment: undefined, pods: podsOn(begun) }]),
    ].filter((one) => one.nodeName !== nodeName)
  }

  /** Two Nodes that want a volume are looked at side by side: whose plan is first has it. The answer ends it. */
  #begin({ attach }: AttachPlan): () => void {
    const names = attach.flatMap(({ spec }) => {
      const volume = this.#volumes.cache.get(spec.source.persistentVolumeName ?? '')
      const name = volume === undefined ? undefined : nameOf(volume)
      if (name !== undefined) this.#beginning.set(name, spec.nodeName)
      return name ?? []
    })
    return () => names.forEach((name) => this.#beginning.delete(name))
  }

  async #act(node: Node | undefined, plan: AttachPlan): Promise<void> {
    const { client } = this.#deps
    if (node !== undefined && plan.listed !== undefined) {
      const { name = '', uid, resourceVersion } = node.metadata
      const status = { volumesAttached: plan.listed.length === 0 ? null : plan.listed }
      this.#nodes.assume(
        await client
          .resource(nodeType)
          .patch(name, undefined, { metadata: { uid, resourceVersion }, status }, { subresource: 'status' }),
      )
    }
    await Promise.all([
      ...plan.detach.map((attachment) => deleteObject(client, this.#attachments, attachment)),
      ...plan.attach.map((attachment) =>
        client
          .resource(attachmentType)
          .create(attachment)
          .then((made) => this.#attachments.assume(made), ifAlreadyExists(undefined)),
      ),
    ])
  }

  #tell(nodeName: string, { tell }: AttachPlan): void {
    this.#telling.tell(
      nodeName,
      tell.flatMap(({ pods, type, reason, message }) =>
        pods.map((pod) => ({
          text: `${pod.metadata.uid} ${message}`,
          say: () => this.#events.event(referenceTo(podType, pod), type, reason, message),
        })),
      ),
    )
  }
}
