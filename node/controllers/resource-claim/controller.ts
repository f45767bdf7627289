// Makes the claims of Pods from templates, and keeps claims in step with the Pods that use them, see plan.ts. Keys are
// `pod ` or `claim ` with the key of one behind it.
import { messageOf } from '../../base/errors.ts'
import { ApiError, ifNotFound, isAlreadyExists } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import {
  pods as podType,
  resourceClaims as claimType,
  resourceClaimTemplates as templateType,
} from '../../client/resource-types.ts'
import { deviceClaimKeysOf, hasClaims, isOwnedBy } from '../../objects/devices/claims.ts'
import type { Pod, PodResourceClaim, PodResourceClaimStatus } from '../../objects/generated/core-v1.ts'
import type { ResourceClaim } from '../../objects/generated/resource-v1.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { deleteObject } from '../writing.ts'
import {
  claimFrom,
  claimNameOf,
  entriesToMake,
  isDone,
  planClaim,
  planReservation,
  podsOf,
  withoutFinalizer,
} from './plan.ts'

const claimIndex = 'device claim'
const templateIndex = 'claim template'
const podIndex = 'pod'

const templateKeysOf = ({ metadata, spec }: Pod): readonly string[] =>
  (spec?.resourceClaims ?? []).flatMap(({ resourceClaimTemplateName: name }) =>
    name === undefined ? [] : [`${metadata.namespace}/${name}`],
  )

/** The controller of claims of devices. */
export const claimsController = (deps: ControllerDeps): Controller => new ClaimsController(deps)

class ClaimsController implements Controller {
  readonly name = 'resourceclaim'
  readonly #deps: ControllerDeps
  readonly #pods
  readonly #claims
  readonly #templates
  readonly #events

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#pods = deps.informers.of(podType)
    this.#claims = deps.informers.of(claimType)
    this.#templates = deps.informers.of(templateType)
    this.#events = deps.events('resource_claim')
    this.#pods.addIndex(claimIndex, deviceClaimKeysOf)
    this.#pods.addIndex(templateIndex, templateKeysOf)
    this.#claims.addIndex(podIndex, (claim) => podsOf(claim).map(({ uid }) => uid))
  }

  watch(sink: KeySink): () => void {
    const addPods = (index: string, key: string): void => {
      for (const pod of this.#pods.cache.byIndex(index, key)) sink.add(`pod ${keyOf(pod)}`)
    }
    const addClaims = ({ metadata }: Pod): void => {
      for (const claim of this.#claims.cache.byIndex(podIndex, metadata.uid ?? '')) sink.add(`claim ${keyOf(claim)}`)
    }
    return together(
      this.#pods.onChange(({ kind, object, previous }) => {
        if (previous !== undefined && previous.metadata.uid !== object.metadata.uid) addClaims(previous)
        if (kind === 'deleted' || isDone(object)) addClaims(object)
        else if (hasClaims(object)) sink.add(`pod ${keyOf(object)}`)
      }),
      this.#claims.onChange(({ object }) => {
        sink.add(`claim ${keyOf(object)}`)
        addPods(claimIndex, keyOf(object))
      }),
      this.#templates.onChange(({ object }) => addPods(templateIndex, keyOf(object))),
    )
  }

  async reconcile(key: string): Promise<typeof settled> {
    const [kind, objectKey = ''] = key.split(' ')
    const pod = kind === 'pod' ? this.#pods.cache.get(objectKey) : undefined
    const claim = kind === 'claim' ? this.#claims.cache.get(objectKey) : undefined
    if (pod !== undefined) await this.#servePod(pod)
    if (claim !== undefined) await this.#serveClaim(claim).catch(ifNotFound(undefined))
    return settled
  }

  async #servePod(pod: Pod): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata
    const made: PodResourceClaimStatus[] = []
    for (const entry of entriesToMake(pod, (claim) => this.#claims.cache.get(`${namespace}/${claim}`))) {
      if (await this.#make(pod, entry)) made.push({ name: entry.name, resourceClaimName: claimNameOf(pod, entry) })
    }
    if (made.length > 0) {
      const others = (pod.status?.resourceClaimStatuses ?? []).filter(
        (status) => !made.some((one) => one.name === status.name),
      )
      const patch = { metadata: { uid }, status: { resourceClaimStatuses: [...others, ...made] } }
      const patched = await this.#deps.client
        .resource(podType)
        .patch(name, namespace, patch, { subresource: 'status' })
        .catch(ifNotFound(undefined))
      if (patched !== undefined) this.#pods.assume(patched)
    }
    for (const claim of deviceClaimKeysOf(pod).map((claimKey) => this.#claims.cache.get(claimKey))) {
      const reserved = claim === undefined ? undefined : planReservation(pod, claim)
      if (reserved !== undefined)
        this.#claims.assume(await this.#deps.client.resource(claimType).updateStatus(reserved))
    }
  }

  /**
   * Makes the claim of an entry, unless it is there. False if its template is not: the Pod is looked at again when that
   * comes.
   */
  async #make(pod: Pod, entry: PodResourceClaim): Promise<boolean> {
    const { namespace } = pod.metadata
    const known = this.#claims.cache.get(`${namespace}/${claimNameOf(pod, entry)}`)
    if (known !== undefined && isOwnedBy(known, pod)) return true
    const tell = (why: string): void =>
      this.#events.event(
        referenceTo(podType, pod),
        'Warning',
        'FailedResourceClaimCreation',
        `PodResourceClaim ${entry.name}: ${why}`,
      )
    const templateName = entry.resourceClaimTemplateName
    const template = this.#templates.cache.get(`${namespace}/${templateName}`)
    if (template === undefined) {
      tell(
        `resource claim template "${templateName}": resourceclaimtemplate.resource.k8s.io "${templateName}" not found`,
      )
      return false
    }
    try {
      this.#claims.assume(await this.#deps.client.resource(claimType).create(claimFrom(template, pod, entry)))
      return true
    } catch (error) {
      // Its own claim from before shows in a moment.
      const isOwn = isAlreadyExists(error) && known === undefined
      if (error instanceof ApiError && !isOwn)
        tell(`create ResourceClaim ${claimNameOf(pod, entry)}: ${messageOf(error)}`)
      throw error
    }
  }

  async #serveClaim(claim: ResourceClaim): Promise<void> {
    const client = this.#deps.client.resource(claimType)
    const step = planClaim(claim, await this.#endedPodsOf(claim))
    if (step === undefined) return
    if (step.kind === 'delete') {
      await deleteObject(this.#deps.client, this.#claims, claim)
      return
    }
    const written = step.kind === 'status' ? await client.updateStatus(step.claim) : await client.update(step.claim)
    this.#claims.assume(written)
    const isGivenBack = claim.status?.allocation !== undefined && written.status?.allocation === undefined
    if (isGivenBack) this.#claims.assume(await client.update(withoutFinalizer(written)))
  }

  /** A Pod that this copy lacks may be too new for it, so the API is asked before its devices are taken away. */
  async #endedPodsOf(claim: ResourceClaim): Promise<ReadonlySet<string>> {
    const { namespace } = claim.metadata
    const ended = new Set<string>()
    for (const { name, uid } of podsOf(claim)) {
      const known = this.#pods.cache.get(`${namespace}/${name}`)
      const pod =
        known?.metadata.uid === uid
          ? known
          : await this.#deps.client.resource(podType).get(name, namespace).catch(ifNotFound(undefined))
      if (pod?.metadata.uid !== uid || isDone(pod)) ended.add(uid)
    }
    return ended
  }
}
