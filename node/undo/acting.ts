// Carries out a plan to undo something, through the API like everybody else: one object after the other, in the order
// of the plan. What fails is told with its object, and the others go on. Nothing is decided here.
import type { UndoStep } from '../base/control.ts'
import type { Clock } from '../base/clock.ts'
import { delay, timestamp } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { ApiError, ifNotFound, isAlreadyExists, isConflict, isNotFound } from '../client/errors.ts'
import type { Transport } from '../client/types.ts'
import { mapField, objectsIn, stringIn, withFields } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { withFormerUid } from '../objects/logs/history.ts'
import { kindOf, withOwners } from '../objects/returning/as-new.ts'
import { releasePatch } from '../objects/returning/volumes.ts'
import { asking, placeholderFor, restoringFrom } from '../copies/api.ts'
import { setAside } from '../objects/volumes/set-aside.ts'
import { fieldOf } from '../base/control.ts'
import { type CopiedData, type KeptData, typed } from './claim-data.ts'
import { writerStays } from './errors.ts'
import { kindServedMs, kindServedPollMs, maxUpdateAttempts, stoppedMs, stoppedPollMs } from './limits.ts'
import { shownComeback, shownFields, shownStep } from './showing.ts'
import { type Comeback, rebased, type Revision, type UndoPlan } from './undo-plan.ts'
import { removedFirst } from './writers.ts'

export interface ActingDeps {
  readonly transport: Transport
  readonly clock: Clock
  /** The path of an object's kind, in its namespace if it has one. */
  readonly pathOf: (object: JsonObject) => string
  /** Whether somebody has this uid now. */
  readonly isThere: (uid: string) => boolean
}

/** Objects that the cluster makes as soon as it can, maybe before us: what people had added to them is put on top. */
const madeByCluster = (object: JsonObject): boolean =>
  kindOf(object) === '/ServiceAccount' && stringIn(object, 'metadata', 'name') === 'default'
const isOwned = (object: JsonObject): boolean => objectsIn(object, 'metadata', 'ownerReferences').length > 0

const nameOf = (object: JsonObject): string => encodeURIComponent(stringIn(object, 'metadata', 'name'))

/** A Service whose addresses or ports somebody else has by now gets others. */
const withoutAddresses = (service: JsonObject): JsonObject =>
  mapField(service, 'spec', (spec) =>
    withFields(spec, {
      clusterIP: undefined,
      clusterIPs: undefined,
      healthCheckNodePort: undefined,
      ports: objectsIn(spec, 'ports').map((port) => withFields(port, { nodePort: undefined })),
    }),
  )

/** Of a cluster that takes no writes every other object would be refused as well, each after a while. */
function toldUnlessAway(error: unknown): string {
  if (error instanceof ApiError && [503, 504].includes(error.code)) throw error
  return messageOf(error)
}

class Acting {
  readonly #deps: ActingDeps
  /** Present uids by those that objects had. */
  readonly #uids = new Map<string, string>()

  constructor(deps: ActingDeps) {
    this.#deps = deps
  }

  async create(comeback: Comeback): Promise<UndoStep> {
    const { data, successor } = comeback
    const step = successor === undefined ? await this.#createObject(comeback) : shownComeback(comeback)
    if (data === undefined || step.error !== undefined) return step
    const claimUid = successor === undefined ? this.#uids.get(comeback.uid) : stringIn(successor, 'metadata', 'uid')
    const { object } = comeback
    const error = await this.#told(() =>
      data.kind === 'kept' ? this.#giveData(object, claimUid, data) : this.#giveCopy(object, claimUid, data),
    )
    return error === undefined ? step : shownStep(step.verb, object, { error })
  }

  /** The volume comes after its claim and names its uid, so there is no moment in which another claim could take it. */
  async #giveData(object: JsonObject, claimUid: string | undefined, { volume, waiting }: KeptData): Promise<void> {
    const name = stringIn(volume, 'metadata', 'name')
    const present = stringIn(object, 'spec', 'volumeName')
    const isReplacing = present !== '' && present !== name
    if (waiting !== undefined)
      await this.#patch(waiting, { uid: stringIn(waiting, 'metadata', 'uid'), finalizers: null }).catch(
        ifNotFound(undefined),
      )
    const claimed = mapField(volume, 'spec', (spec) =>
      mapField(spec, 'claimRef', (claim) => withFields(claim, { uid: claimUid })),
    )
    const since = isReplacing ? timestamp(this.#deps.clock.wallMs()) : undefined
    const marked = (annotations: JsonObject): JsonObject => withFields(annotations, { [setAside]: since })
    await this.#post(
      mapField(claimed, 'metadata', (metadata) => mapField(metadata, 'annotations', marked)),
      [],
    )
    if (isReplacing)
      await this.#patch(object, { uid: claimUid, annotations: asking({ volume: present, source: name }) })
  }

  /** The claim names its placeholder first: one that no claim waits for is tidied away. */
  async #giveCopy(object: JsonObject, claimUid: string | undefined, { copies }: CopiedData): Promise<void> {
    const claim = mapField(object, 'metadata', (metadata) => withFields(metadata, { uid: claimUid }))
    const attempt = String(Math.floor(this.#deps.clock.wallMs() / 1000))
    const { metadata, spec } = placeholderFor(typed(claim), copies, attempt, 'Delete')
    await this.#patch(object, { uid: claimUid, annotations: { [restoringFrom]: metadata.name } })
    await this.#post(JSON.parse(JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec })), [])
  }

  /** Gives a claim that has come back the owners that it had, as far as they are there. Answers why that failed. */
  async giveOwners({ object, uid, owners }: Comeback): Promise<string | undefined> {
    const madeUid = this.#uids.get(uid)
    if (owners === undefined || madeUid === undefined) return undefined
    const ownerReferences = objectsIn(
      this.#withOwners({ metadata: { ownerReferences: owners } }),
      'metadata',
      'ownerReferences',
    )
    return ownerReferences.length === 0
      ? undefined
      : this.#told(() => this.#patch(object, { uid: madeUid, ownerReferences }))
  }

  #withOwners(object: JsonObject): JsonObject {
    return withOwners(object, (old) => this.#uids.get(old) ?? (this.#deps.isThere(old) ? old : undefined))
  }

  #patch(object: JsonObject, metadata: JsonObject): Promise<unknown> {
    const path = `${this.#deps.pathOf(object)}/${nameOf(object)}`
    return this.#deps.transport.send({
      method: 'PATCH',
      path,
      contentType: 'application/merge-patch+json',
      body: { metadata },
    })
  }

  async #createObject({ object, uid, releases, note }: Comeback): Promise<UndoStep> {
    const { transport } = this.#deps
    const owned = this.#withOwners(withFormerUid(object, uid))
    const notes = note === undefined ? [] : [note]
    try {
      if (releases !== undefined)
        await transport.send({
          method: 'PATCH',
          path: `/api/v1/persistentvolumes/${encodeURIComponent(releases)}`,
          contentType: 'application/merge-patch+json',
          body: releasePatch,
        })
      const made = await this.#post(owned, notes).catch((error: unknown) => {
        const isTaken =
          kindOf(owned) === '/Service' &&
          error instanceof ApiError &&
          error.reason === 'Invalid' &&
          /allocated|range/.test(error.message)
        if (!isTaken) throw error
        notes.push('others have its cluster IP or node ports by now: it got new ones')
        return this.#post(withoutAddresses(owned), notes)
      })
      this.#uids.set(uid, String(fieldOf(fieldOf(made, 'metadata'), 'uid')))
    } catch (error) {
      if (!isAlreadyExists(error) || !(madeByCluster(object) || isOwned(object)))
        return shownStep('create', object, { error: toldUnlessAway(error) })
      if (madeByCluster(object)) return this.#complete(object)
    }
    return shownStep('create', object, notes.length === 0 ? {} : { note: notes.join('; ') })
  }

  /** The kind may be one whose definition has just returned. `notes` gets what is invalid in the object today. */
  async #post(object: JsonObject, notes: string[]): Promise<unknown> {
    const { transport, clock, pathOf } = this.#deps
    const untilMs = clock.bootMs() + kindServedMs
    for (;;) {
      try {
        return await transport.send({
          method: 'POST',
          path: pathOf(object),
          body: object,
          wasStored: (warnings) => void notes.push(...warnings),
        })
      } catch (error) {
        if (!isNotFound(error) || clock.bootMs() >= untilMs) throw error
        await delay(clock, kindServedPollMs)
      }
    }
  }

  async #complete(object: JsonObject): Promise<UndoStep> {
    try {
      await this.#deps.transport.send({
        method: 'PATCH',
        path: `${this.#deps.pathOf(object)}/${nameOf(object)}`,
        contentType: 'application/merge-patch+json',
        body: object,
      })
      return shownStep('create', object)
    } catch (error) {
      return shownStep('create', object, { error: toldUnlessAway(error) })
    }
  }

  async change(revision: Revision): Promise<{ readonly error?: string; readonly note?: string }> {
    let note: string | undefined
    const wasStored = (warnings: readonly string[]): void => void (note = warnings.join('; '))
    const error = await this.#told(() => this.#put(revision, wasStored))
    if (error !== undefined) return { error }
    return note === undefined ? {} : { note }
  }

  /** Controllers update the status while earlier steps run. That must not leave an undo half done. */
  async #put(revision: Revision, wasStored: (warnings: readonly string[]) => void, attempt = 1): Promise<unknown> {
    const { transport, pathOf } = this.#deps
    const path = `${pathOf(revision.object)}/${nameOf(revision.object)}`
    try {
      return await transport.send({ method: 'PUT', path, body: revision.object, wasStored })
    } catch (error) {
      if (!isConflict(error) || attempt >= maxUpdateAttempts) throw error
      const now: JsonObject = Object(await transport.send({ method: 'GET', path }))
      const object = rebased(revision, now)
      if (object === undefined) throw error
      return this.#put({ ...revision, object }, wasStored, attempt + 1)
    }
  }

  /** It may have gone with its owner already. */
  remove(object: JsonObject): Promise<string | undefined> {
    return this.#told(() => this.#delete(object, 'Background').catch(ifNotFound(undefined)))
  }

  /** Returns when the workload and its Pods are gone. Any failure ends the undo. */
  async removeAndWait(object: JsonObject): Promise<void> {
    const { transport, clock, pathOf } = this.#deps
    await this.#delete(object, 'Foreground').catch(ifNotFound(undefined))
    const untilMs = clock.bootMs() + stoppedMs
    const path = `${pathOf(object)}/${nameOf(object)}`
    while (await transport.send({ method: 'GET', path }).then(() => true, ifNotFound(false))) {
      if (clock.bootMs() >= untilMs) throw writerStays.make({ object: `${stringIn(object, 'kind')}/${nameOf(object)}` })
      await delay(clock, stoppedPollMs)
    }
  }

  #delete(object: JsonObject, propagationPolicy: 'Background' | 'Foreground'): Promise<unknown> {
    const preconditions = { uid: stringIn(object, 'metadata', 'uid') }
    return this.#deps.transport.send({
      method: 'DELETE',
      path: `${this.#deps.pathOf(object)}/${nameOf(object)}`,
      body: { kind: 'DeleteOptions', apiVersion: 'v1', propagationPolicy, preconditions },
    })
  }

  async #told(send: () => Promise<unknown>): Promise<string | undefined> {
    try {
      await send()
      return undefined
    } catch (error) {
      return toldUnlessAway(error)
    }
  }
}

/**
 * Does what the plan says, and tells what became of each step in `done`. Throws the ApiError of a cluster that takes no
 * writes.
 */
export async function act(plan: UndoPlan, deps: ActingDeps, done: UndoStep[]): Promise<void> {
  const acting = new Acting(deps)
  const tell = (error: string | undefined): { readonly error?: string } => (error === undefined ? {} : { error })
  const first = removedFirst(plan)
  for (const object of first) {
    await acting.removeAndWait(object)
    done.push(shownStep('delete', object))
  }
  for (const one of plan.returns) done.push(await acting.create(one))
  for (const one of plan.returns) {
    const error = await acting.giveOwners(one)
    if (error !== undefined) done.push(shownStep('change', one.object, { error }))
  }
  for (const revision of plan.revisions) {
    const { object, fields } = revision
    done.push(shownStep('change', object, { fields: shownFields(object, fields), ...(await acting.change(revision)) }))
  }
  for (const object of plan.removals.filter((one) => !first.includes(one)))
    done.push(shownStep('delete', object, tell(await acting.remove(object))))
}
