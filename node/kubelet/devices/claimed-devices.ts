// The kubelet's door to claims of devices and their drivers (claims/), which are loaded when a driver registers, a Pod
// has a claim, or the last daemon has left a record. Before that it answers for a machine that has none.
import { stat } from 'node:fs/promises'
import { messageOf } from '../../base/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import { hasClaims } from '../../objects/devices/claims.ts'
import type { Container, Pod, ResourceStatus } from '../../objects/generated/core-v1.ts'
import { ifMissing } from '../../platform/failures.ts'
import { devicesFailed } from '../errors.ts'
import type { Plugin, PluginHandler } from '../plugins/types.ts'
import { identityOf } from '../view.ts'
import type { Claims } from './claims/claims.ts'
import type { ClaimUse } from './claims/plan.ts'
import type { ClaimsDeps } from './claims/types.ts'

/** See the head of this file. */
export class ClaimedDevices implements PluginHandler {
  readonly #deps: ClaimsDeps
  readonly #path: string
  /** Uids of the Pods that `abandon` is busy with. */
  readonly #abandoning = new Set<string>()
  #loading: Promise<Claims> | undefined
  #claims: Claims | undefined
  #isStopped = false

  /** `path` is that of the record. */
  constructor(deps: ClaimsDeps, path: string) {
    this.#deps = deps
    this.#path = path
  }

  async start(): Promise<void> {
    if ((await stat(this.#path).catch(ifMissing(undefined))) !== undefined) await this.#load()
  }

  stop(): void {
    this.#isStopped = true
    this.#claims?.stop()
  }

  async register(plugin: Plugin): Promise<void> {
    const { drivers } = await this.#load()
    if (!this.#isStopped) await drivers.register(plugin)
  }

  async deregister(plugin: Plugin): Promise<void> {
    this.#claims?.drivers.deregister(plugin)
  }

  /**
   * Has the Pod's claims prepared, before its sandbox is made; answers why not, which the Pod is told by an event too.
   */
  async prepare(pod: Pod, signal: AbortSignal): Promise<string | undefined> {
    return hasClaims(pod) ? (await this.#load()).prepare(pod, signal) : undefined
  }

  /**
   * The names in the Container Device Interface of what a container that is about to start gets. Rejects with
   * devicesFailed.
   */
  async cdiNames(pod: Pod, container: Container, signal: AbortSignal): Promise<readonly string[]> {
    // They are on record since the sandbox was made, unless the record was lost.
    const reason = this.#claims?.isPrepared(pod) === true ? undefined : await this.prepare(pod, signal)
    if (reason !== undefined) throw devicesFailed.make({ reason, mayWait: true })
    return this.usesOf(pod, container)
      .flatMap(({ devices }) => devices)
      .flatMap(({ cdiNames }) => cdiNames)
  }

  /** What a container has of its Pod's claims. */
  usesOf(pod: Pod, container: Container): readonly ClaimUse[] {
    return this.#claims?.usesOf(pod, container) ?? []
  }

  /** The health of those devices. */
  healthOf(pod: Pod, container: Container): readonly ResourceStatus[] {
    return this.#claims?.healthOf(pod, container) ?? []
  }

  /** Uids of the Pods that have claims. */
  holders(): readonly string[] {
    return this.#claims?.holders() ?? []
  }

  /**
   * Nothing of the Pod runs any more. Rejects, and tells the Pod why, while a driver has not let go of one of its
   * claims.
   */
  async free(pod: Pod): Promise<void> {
    try {
      await this.#claims?.free(identityOf(pod).uid)
    } catch (error) {
      const message = `Failed to unprepare dynamic resources: ${messageOf(error)}`
      if (!this.#isStopped)
        this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedUnprepareDynamicResources', message)
      throw error
    }
  }

  /** The same for a Pod that the API has no more. What fails stays on record, and is tried again with the next call. */
  async abandon(podUid: string): Promise<void> {
    // It is asked for more often than a driver that hangs is given up on.
    if (this.#claims === undefined || this.#abandoning.has(podUid)) return
    this.#abandoning.add(podUid)
    await this.#claims
      .free(podUid)
      .catch((error: unknown) =>
        this.#deps.logger.debug('a claim of a Pod that is gone is still prepared', { podUid, error }),
      )
    this.#abandoning.delete(podUid)
  }

  #load(): Promise<Claims> {
    this.#loading ??= this.#make().catch((error: unknown) => {
      this.#loading = undefined
      throw error
    })
    return this.#loading
  }

  async #make(): Promise<Claims> {
    const { Claims } = await import('./claims/claims.ts')
    const claims = new Claims(this.#deps, this.#path)
    await claims.start()
    if (this.#isStopped) claims.stop()
    this.#claims = claims
    return claims
  }
}
