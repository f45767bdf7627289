// Restores a backup into the cluster of this peer. node/backup/restoring decides about each object; here it is read,
// planned in portions and written, many objects in one transaction. What is written is what was stored, so no rule of
// today refuses what was good then. Each write has the state that was planned for as its condition; what others change
// meanwhile is planned anew. Safe to repeat.
import { randomUUID } from 'node:crypto'
import type { Transaction } from '../../../protocol/message/transaction.ts'
import { socketCaller } from '../../base/control.ts'
import { readBackup } from '../file/reader.ts'
import type { Backup, ReadEntry } from '../file/types.ts'
import type { SurveyParts } from './contents.ts'
import { type Candidate, inOrder, kinshipOf } from '../restoring/order.ts'
import { planObject, type RestoreView } from '../restoring/plan.ts'
import { lineOf, type Planned, titleOf } from '../restoring/planned.ts'
import { type Place, placeOf, staysAway } from '../restoring/staying.ts'
import type { Outcome } from '../restoring/types.ts'
import { type Clock, delay } from '../../base/clock.ts'
import type { ObjectRanges } from '../../base/cluster-network.ts'
import type { RestoreReport } from '../../base/control.ts'
import { messageOf } from '../../base/errors.ts'
import { Pace } from './pace.ts'
import type { Client } from '../../client/client.ts'
import { isAlreadyExists } from '../../client/errors.ts'
import type { OpenImages } from '../../images/model/contents.ts'
import { stringIn, valueIn } from '../../objects/access.ts'
import { decodeObject, metadataOf } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type LabelSelector, matchesLabels } from '../../objects/selector.ts'
import { unlessEmpty } from '../../copies/api.ts'
import { keptOn } from '../../objects/volumes/deleted.ts'
import { noAgreement } from '../../peer/errors.ts'
import type { Peer } from '../../peer/peer.ts'
import { allocationExhausted } from '../../resources/errors.ts'
import { authorWrite } from '../../store/journal/author.ts'
import type { StateReader } from '../../store/types.ts'
import { dataMissing, noKeysInside, restoreBrokeOff, secretsClosed } from '../errors.ts'
import {
  restoreAttempts,
  restoreCommitMs,
  restoreLinesMost,
  restorePace,
  restorePauseMs,
  restorePortion,
  restoreWriteBytes,
  restoreWritePace,
  restoreWrites,
} from './limits.ts'
import { concealing, openSealed, revealing } from '../../peer/keys/secrets-at-rest.ts'
import type { ListSnapshots } from './finding-data.ts'
import { nodeNamed, nodesPrefix, volumesPrefix } from './objects.ts'
import { disowned, giveOwnersBack, isOwnedClaim } from './owned-claims.ts'
import { isForData, RestoredData } from './restoring-data.ts'
import { checkVolumesLevel } from './saving.ts'
import { scheduleSecretKey } from './scheduled.ts'
import { namespaceKey, prepare, type Prepared } from './writes.ts'
import { mayNeed, noReview, type RestoreWish, type Review, selectorIn } from './restore-wish.ts'
import { Returning } from './returning.ts'

export interface RestoringParts extends SurveyParts {
  readonly peer: {
    readonly identity: { readonly file: { readonly cluster: string } }
    readonly keys: Pick<Peer['keys'], 'authorityCertificate' | 'dataKey' | 'dataKeys' | 'replace'>
    readonly agreed: Parameters<typeof concealing>[0]
  }
  readonly client: Client
  readonly clock: Clock
  /** This peer's. */
  readonly name: string
  readonly listSnapshots: ListSnapshots
  /** The images that no registry has. */
  readonly images?: OpenImages | undefined
  /** The cluster's; `earlierNetwork` when absent. */
  readonly ranges?: ObjectRanges | undefined
}

/** The review is required, since it starts a rehearsal. */
export type ReviewedParts = RestoringParts & { readonly review: Review }

/**
 * Restores a file. Throws the errors of `readBackup`, SHOAL_SECRETS_CLOSED, SHOAL_BAD_SELECTOR,
 * SHOAL_VOLUME_DATA_MISSING, and SHOAL_RESTORE_BROKE_OFF.
 */
export async function restoreBackup(
  parts: ReviewedParts,
  content: AsyncIterable<Uint8Array>,
  wish: RestoreWish,
): Promise<RestoreReport> {
  const selector = selectorIn(wish)
  const pace = new Pace(parts.clock, restorePace)
  const backup = await readBackup(content, wish.passphrase, {
    keeps: (key) => isForData(key) || mayNeed(placeOf(key), wish),
    rest: () => pace.rest(),
  })
  if (wish.takesKeys && backup.keys === undefined) throw noKeysInside.make({})
  const report = await new Restorer(parts, backup, wish, selector, pace).run()
  if (!wish.takesKeys || backup.keys === undefined || wish.isTrial || report.asks) return report
  const { keys } = parts.peer
  if (keys.authorityCertificate() !== backup.keys.authority.certificate)
    await keys.replace(parts.clock.wallMs(), backup.keys)
  return {
    ...report,
    notes: [
      ...report.notes,
      'the cluster signs by the keys of the backup: kubeconfigs of then open it, at its new address',
    ],
  }
}

/** The same for a backup that has been read, without its keys. */
export const restoreObjects = (parts: RestoringParts, backup: Backup, wish: RestoreWish): Promise<RestoreReport> =>
  new Restorer({ ...parts, review: noReview }, backup, wish, selectorIn(wish), new Pace(parts.clock, restorePace)).run()

const podResource = 'core/pods'
const uidOf = (object: JsonObject): string => stringIn(object, 'metadata', 'uid')

class Restorer {
  readonly #parts: ReviewedParts
  readonly #backup: Backup
  readonly #wish: RestoreWish
  readonly #selector: LabelSelector | undefined
  readonly #pace: Pace
  readonly #writePace: Pace
  /** The state with Secrets as people wrote them. */
  readonly #state: StateReader
  /** Volumes as they were. */
  readonly #volumes = new Map<string, JsonObject>()
  readonly #keysByUid = new Map<string, string>()
  /** What comes back under the uid that it had. */
  readonly #returning = new Set<string>()
  /** All of it is one change for `shoal diff` and `shoal undo`. */
  readonly #author: ReturnType<typeof authorWrite>
  readonly #data: RestoredData
  readonly #attempt: string
  readonly #notes: string[] = []
  readonly #failed: string[] = []
  #done = 0

  constructor(
    parts: ReviewedParts,
    backup: Backup,
    wish: RestoreWish,
    selector: LabelSelector | undefined,
    pace: Pace,
  ) {
    this.#parts = parts
    this.#pace = pace
    this.#writePace = new Pace(parts.clock, restoreWritePace)
    this.#backup = backup
    this.#wish = wish
    const { user = socketCaller.name } = wish
    this.#author = authorWrite({ user, agent: 'shoal', command: 'shoal restore', session: randomUUID() })
    this.#selector = selector
    this.#state = revealing(
      parts.store,
      () => parts.peer.keys.dataKey(),
      () => parts.peer.keys.dataKeys()?.earlier,
    )
    const nowMs = parts.clock.wallMs()
    this.#attempt = String(Math.floor(nowMs / 1000))
    this.#data = new RestoredData({
      backup,
      nowMs,
      peer: parts.name,
      listSnapshots: parts.listSnapshots,
      source: wish.source,
      wantsNewest: wish.wantsNewest === true,
      open: (entry) => entry.object ?? this.#opened(entry),
      store: parts.store,
      survey: parts.survey,
      nodes: wish.nodes,
      skipsFolders: wish.skipsFolders,
      withoutVolumes: wish.withoutVolumes,
    })
    for (const entry of backup.entries) {
      const object = entry.key.startsWith(volumesPrefix) ? entry.object : undefined
      if (object !== undefined) this.#volumes.set(entry.key, object)
    }
  }

  async run(): Promise<RestoreReport> {
    const wanted = await this.#data.find(await this.#candidates())
    await this.#parts.review.selected(this.#backup, wanted)
    const owned = new Set(wanted.filter((one) => isOwnedClaim(one) && this.#parts.store.get(one.key) === undefined))
    const ordered = await inOrder(
      wanted.map((one) => (owned.has(one) ? disowned(one) : one)),
      () => this.#pace.rest(),
    )
    // A schedule makes a backup at once, which must not be of half a cluster.
    const candidates = [
      ...ordered.filter(({ key }) => key !== scheduleSecretKey),
      ...ordered.filter(({ key }) => key === scheduleSecretKey),
    ]
    const planned: Planned[] = []
    const written = new Set<string>()
    const claims = { found: new Array<Candidate>(), missing: new Array<Candidate>() }
    for (const [at, candidate] of candidates.entries()) {
      if (at % restorePortion === 0) await this.#pace.rest()
      // A volume may have come with its claim.
      const outcome: Outcome = written.has(candidate.key) ? { kind: 'keep' } : planObject(candidate, this.#view)
      if (outcome.kind === 'keep') continue
      planned.push({ candidate, kind: outcome.kind, fields: outcome.kind === 'change' ? outcome.fields : [] })
      if (outcome.kind === 'make') for (const { key } of outcome.puts.slice(1)) written.add(key)
      if (outcome.kind === 'make' && outcome.note !== undefined)
        this.#notes.push(`${titleOf(candidate)} ${outcome.note}`)
      if (outcome.kind === 'make' && outcome.data !== undefined) claims[outcome.data].push(candidate)
    }
    this.#checkData(claims.found, claims.missing)
    const changed = planned.filter(({ kind }) => kind === 'change').length
    const asks = changed > 0 && !this.#wish.mayChange
    const acts = !this.#wish.isTrial && !asks
    // Images come first, or a Pod would pull whatever a registry has under the name of a loaded one.
    const images = await this.#data.restoreImages(this.#parts.images, acts)
    if (acts) await this.#act(planned, [...owned])
    const volumes = this.#data.described((acts ? this.#thoseBack(claims.found) : claims.found).map(({ key }) => key))
    return {
      made: this.#backup.head.made,
      isOther: !this.#isSameCluster,
      asks,
      counts: { made: planned.length - changed, changed, kept: candidates.length - planned.length },
      lines: planned.slice(0, restoreLinesMost).map(lineOf),
      notes: [...this.#data.notes, ...this.#notes, ...this.#data.folders.notes, ...images.notes],
      failed: [...this.#failed, ...this.#data.folders.failed, ...images.failed],
      volumes,
    }
  }

  /** Throws if a claim would not get its data, unless that is wished. */
  #checkData(found: readonly Candidate[], missing: readonly Candidate[]): void {
    const [first] = missing
    const data = first === undefined ? undefined : this.#data.of(first.key)
    if (first !== undefined && data !== undefined && 'missing' in data && this.#wish.withoutVolumes !== true) {
      throw dataMissing.make({
        claims: missing.length,
        first: `${first.place.namespace}/${first.place.name}`,
        reason: data.missing,
      })
    }
    if (found.length > 0) checkVolumesLevel(this.#parts.store)
    for (const claim of this.#data.living)
      this.#notes.push(
        `${claim} is there, and keeps its data; to get that of the backup, use --namespace with --replace-data`,
      )
  }

  /** Whether the object that is there now is the one of the backup. */
  #isBack({ key, uid }: Candidate): boolean {
    return stringIn(this.#now(key), 'metadata', 'uid') === uid
  }

  /** The claims that did come back. One that somebody else has made meanwhile does not get the data, and is named. */
  #thoseBack(claims: readonly Candidate[]): readonly Candidate[] {
    const taken = claims.filter((claim) => !this.#isBack(claim) && this.#now(claim.key) !== undefined)
    this.#failed.push(...taken.map((claim) => `${titleOf(claim)}: somebody made an empty one meanwhile`))
    return claims.filter((claim) => this.#isBack(claim))
  }

  get #isSameCluster(): boolean {
    return this.#backup.head.cluster === this.#parts.peer.identity.file.cluster
  }

  /** What was asked for, but what the cluster makes by itself. */
  async #candidates(): Promise<readonly Candidate[]> {
    const found: Candidate[] = []
    const namespaces = new Map<string, Candidate>()
    const closed: string[] = []
    for (const [at, entry] of this.#backup.entries.entries()) {
      if (at % restorePortion === 0) await this.#pace.rest()
      const place = placeOf(entry.key)
      const read = entry.object
      const object = read ?? this.#opened(entry)
      const candidate =
        object === undefined
          ? undefined
          : read === undefined
            ? { key: entry.key, place, object, ...kinshipOf(object) }
            : new Returning(entry, place, read)
      if (candidate !== undefined) this.#keysByUid.set(candidate.uid, entry.key)
      if (place.resource === 'core/namespaces' && candidate !== undefined && this.#state.get(entry.key) === undefined)
        namespaces.set(place.name, candidate)
      if (!this.#isWanted(place, object)) continue
      if (object === undefined || candidate === undefined) closed.push(`${place.namespace}/${place.name}`)
      else if (staysAway(place, object) === undefined) {
        found.push(candidate)
        this.#data.images.add(entry.key, entry.text)
        this.#data.images.addPinned(entry.key, object)
        if (place.resource !== podResource) this.#returning.add(entry.key)
      }
    }
    // Without its namespace nothing can come back.
    if (this.#selector !== undefined) {
      const missing = new Set(found.map(({ place }) => place.namespace))
      for (const { place } of found) if (place.resource === 'core/namespaces') missing.delete(place.name)
      found.push(...[...missing].flatMap((name) => namespaces.get(name) ?? []))
    }
    const [first] = closed
    if (first !== undefined && !this.#wish.withoutSecrets)
      throw secretsClosed.make({ cluster: this.#backup.head.cluster, secrets: closed.length, first })
    if (closed.length > 0) this.#notes.push(`${closed.length} Secrets stay away, for nothing here opens them`)
    return found
  }

  /** A Secret that is encrypted under a key of this cluster. */
  #opened({ key, encrypted }: ReadEntry): JsonObject | undefined {
    const data = this.#parts.peer.keys.dataKeys()
    if (data === undefined || encrypted === undefined) return undefined
    const plain =
      openSealed(key, encrypted, data.key) ??
      (data.earlier === undefined ? undefined : openSealed(key, encrypted, data.earlier))
    return plain === undefined ? undefined : decodeObject(plain, undefined, 0)
  }

  #isWanted(place: Place, object: JsonObject | undefined): boolean {
    const { namespace } = this.#wish
    if (namespace !== undefined) {
      const own =
        place.resource === 'core/namespaces'
          ? place.name
          : place.resource === 'core/persistentvolumes'
            ? stringIn(object, 'spec', 'claimRef', 'namespace')
            : place.namespace
      if (own !== namespace) return false
    }
    if (this.#selector === undefined) return true
    const labels = valueIn(object, 'metadata', 'labels')
    return matchesLabels(
      this.#selector,
      typeof labels === 'object' && labels !== null && !Array.isArray(labels) ? (labels as JsonObject) : undefined,
    )
  }

  readonly #now = (key: string): JsonObject | undefined => {
    const stored = this.#state.get(key)
    if (stored === undefined) return undefined
    const object = decodeObject(stored.value, undefined, stored.revision)
    const { resourceVersion: _version, ...metadata } = metadataOf(object)
    return { ...object, metadata }
  }

  get #view(): RestoreView {
    return {
      isSameCluster: this.#isSameCluster,
      now: this.#now,
      ranges: this.#parts.ranges,
      data: (key) => this.#data.of(key),
      attempt: this.#attempt,
      uidNow: (uid) => {
        const key = this.#keysByUid.get(uid)
        if (key === undefined) return undefined
        const now = this.#now(key)
        return now === undefined ? (this.#returning.has(key) ? uid : undefined) : uidOf(now)
      },
      hasNode: (name) => this.#state.get(`${nodesPrefix}${encodeURIComponent(name)}`) !== undefined,
      isKept: (node, volume) => keptOn(nodeNamed(this.#parts.store, node)).some((one) => one.volume === volume),
      volume: (name) => {
        const key = `${volumesPrefix}${encodeURIComponent(name)}`
        return { key, before: this.#volumes.get(key), now: this.#now(key) }
      },
    }
  }

  async #act(planned: readonly Planned[], owned: readonly Candidate[]): Promise<void> {
    await this.#parts.review.beforeWriting(planned.filter(({ kind }) => kind === 'change').map((one) => one.candidate))
    let waiting: Prepared[] = []
    let waitingBytes = 0
    const flush = async (): Promise<void> => {
      const items = waiting
      waiting = []
      waitingBytes = 0
      await this.#write(items)
    }
    try {
      await this.#data.savePlaces(this.#parts.client)
      await this.#data.folders.order(this.#parts.client)
      for (const { candidate } of planned) {
        const outcome = planObject(candidate, this.#view)
        if (outcome.kind === 'keep') {
          this.#done++
          continue
        }
        if (outcome.kind === 'create') {
          await flush()
          await this.#create(candidate, outcome.object)
          continue
        }
        const item = this.#prepared(candidate, outcome, waiting)
        if (item === undefined) continue
        // What others in the same transaction would only make, such as its namespace, is no condition that holds.
        const home = namespaceKey(candidate.place.namespace)
        if (waiting.some((one) => one.keys.has(home))) await flush()
        waiting.push(item)
        waitingBytes += item.sizeBytes
        if (waiting.length >= restoreWrites || waitingBytes >= restoreWriteBytes) await flush()
      }
      await flush()
      // Only an owner that is there: a claim whose owner is missing is deleted.
      const uidThere = (uid: string): string | undefined =>
        unlessEmpty(stringIn(this.#now(this.#keysByUid.get(uid) ?? ''), 'metadata', 'uid'))
      for (const claim of owned) if (this.#isBack(claim)) await giveOwnersBack(this.#parts.client, claim, uidThere)
    } catch (error) {
      throw restoreBrokeOff.make({ done: this.#done, all: planned.length, reason: messageOf(error) }, error)
    }
  }

  /**
   * `beside` goes into the same transaction. Undefined for a Service that finds a range used up: the report names it,
   * and the rest goes on.
   */
  #prepared(
    candidate: Candidate,
    outcome: Exclude<Outcome, { kind: 'keep' | 'create' }>,
    beside: readonly Prepared[] = [],
  ): Prepared | undefined {
    const { clock, ranges } = this.#parts
    const isPending = (key: string): boolean =>
      beside.some(({ writes }) => writes.some((write) => write.kind === 'put' && write.key === key))
    const note = (text: string): void => void this.#notes.push(text)
    try {
      return prepare(candidate, outcome.puts, {
        state: this.#state,
        now: this.#now,
        nowMs: clock.wallMs(),
        ranges,
        isPending,
        note,
      })
    } catch (error) {
      if (!allocationExhausted.is(error)) throw error
      this.#failed.push(`${titleOf(candidate)}: ${error.message}`)
      return undefined
    }
  }

  /** Writes objects together, and one by one if somebody else has changed one of them. */
  async #write(items: readonly Prepared[]): Promise<void> {
    if (items.length === 0) return
    const isWhole = await this.#commit({
      conditions: items.flatMap((one) => one.conditions),
      writes: items.flatMap((one) => one.writes),
    })
    await this.#writePace.rest()
    if (isWhole) this.#done += items.length
    else for (const { candidate } of items) await this.#again(candidate)
  }

  async #again(candidate: Candidate): Promise<void> {
    for (let attempt = 0; attempt < restoreAttempts; attempt++) {
      const outcome = planObject(candidate, this.#view)
      if (outcome.kind === 'keep') return void this.#done++
      if (outcome.kind !== 'create') {
        const item = this.#prepared(candidate, outcome)
        if (item === undefined) return
        if (await this.#commit(item)) return void this.#done++
      }
      await delay(this.#parts.clock, restorePauseMs)
    }
    const { namespace } = candidate.place
    const isEnding = namespace !== '' && this.#state.get(namespaceKey(namespace))?.terminating !== false
    this.#failed.push(
      `${titleOf(candidate)}: ${isEnding ? `the namespace ${namespace} is missing, or still being deleted` : 'others change it, or what it needs'}`,
    )
  }

  /** Whether it was applied. What may have been is looked at again. */
  async #commit({ conditions, writes }: Transaction): Promise<boolean> {
    const { peer } = this.#parts
    try {
      return (
        (
          await concealing(peer.agreed, () => peer.keys.dataKey()).commit(
            { conditions, writes: [...writes, this.#author] },
            restoreCommitMs,
          )
        ).kind === 'applied'
      )
    } catch (error) {
      if (!noAgreement.is(error) || !['maybe', 'overloaded', 'behind'].includes(error.details.reason)) throw error
      return false
    }
  }

  /** Pods of nobody start anew, and are judged as new ones are. Their service account may come a moment later. */
  async #create(candidate: Candidate, object: JsonObject): Promise<void> {
    const path = `/api/v1/namespaces/${encodeURIComponent(candidate.place.namespace)}/pods`
    const wasStored = (warnings: readonly string[]): void =>
      void this.#notes.push(`${titleOf(candidate)}: ${warnings.join('; ')}`)
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#parts.client.transport.send({ method: 'POST', path, body: object, wasStored })
        this.#done++
        return
      } catch (error) {
        if (isAlreadyExists(error)) return
        if (attempt === restoreAttempts) return void this.#failed.push(`${titleOf(candidate)}: ${messageOf(error)}`)
        await delay(this.#parts.clock, restorePauseMs)
      }
    }
  }
}
