// Makes backups on the cluster's schedule, on whichever peer runs the controllers. How each ended is noted in the
// agreed state. The new one is there, and was read back, before old ones go, so a place that is full or away keeps what
// it has.
import type { Write } from '../../protocol/message/transaction.ts'
import { scheduleChanged } from '../backup/errors.ts'
import { imageLacksOf } from '../backup/file/images.ts'
import type { SurveyParts } from '../backup/state/contents.ts'
import { heldText, versioningText } from '../backup/model/policy.ts'
import { scheduledTimeoutMs, trialNamespace } from '../backup/model/report.ts'
import type { StartingParts } from '../backup/projects/starting.ts'
import { hasStagedVolumes } from '../backup/state/transient.ts'
import { namespaceKey } from '../backup/state/writes.ts'
import { openPlace } from '../backup/places/place.ts'
import { thinOut } from '../backup/places/thinning.ts'
import { Watchdog, type Watching } from '../backup/places/watchdog.ts'
import { backupRequestKey } from '../backup/policy/requests.ts'
import {
  afterFailure,
  dueMs,
  hasAttempt,
  type HeldBackup,
  heldUntil,
  type Schedule,
  type ScheduleRecord,
  scheduleSecret,
  whileRunning,
} from '../backup/schedule.ts'
import { longPatienceMs, shortPatienceMs } from '../backup/state/limits.ts'
import { rehearsalIn } from '../backup/state/objects.ts'
import { type Saved, saveObjects, saveWithVolumes } from '../backup/state/saving.ts'
import {
  readSchedule,
  readScheduleRecord,
  scheduleFields,
  scheduleRecordKey,
  scheduleRecordWrite,
  scheduleSecretKey,
  storedReportLease,
} from '../backup/state/scheduled.ts'
import { tidyFolders, tidyPlaceholders, tidyPlaces, tidyRequests } from '../backup/state/tidying.ts'
import type { Place } from '../backup/places/types.ts'
import { lacksOf, scheduleAsker } from '../backup/volumes/saving.ts'
import { selectionIn } from '../backup/volumes/selection.ts'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import type { WorkResult } from '../base/work-queue.ts'
import type { Client } from '../client/client.ts'
import type { Controller, ControllerDeps, KeySink } from '../controllers/controller.ts'
import { bucketHolder } from '../copies/api.ts'
import type { OpenImages } from '../images/model/contents.ts'
import { revealing } from '../peer/keys/secrets-at-rest.ts'
import type { Peer } from '../peer/peer.ts'
import { unchanged } from '../peer/records.ts'
import type { StateReader } from '../store/types.ts'
import { backupLookMs, backupRecordCommitMs, backupTidyMs, lacksNamed, skippedNamed } from './limits.ts'

const backupKey = 'backup'
const tidyKey = 'tidy'
const trialKey = 'trial'
const reportKey = 'report'

export interface ScheduledParts extends SurveyParts, Pick<StartingParts, 'summaryOf'> {
  readonly peer: Pick<Peer, 'identity' | 'keys' | 'peers' | 'agreed'>
  readonly clock: Clock
  readonly logger: Logger
  /** The images that no registry has. */
  readonly images?: OpenImages | undefined
}

/** Makes the controller. Each task has a key, so that the others go on while a backup or a trial takes its time. */
export const scheduledBackup =
  (parts: ScheduledParts) =>
  (deps: Pick<ControllerDeps, 'client' | 'events'>): Controller =>
    new ScheduledBackup(parts, deps)

class ScheduledBackup implements Controller {
  readonly name = 'scheduled-backup'
  readonly #parts: ScheduledParts & { readonly client: Client }
  readonly #events: ControllerDeps['events']
  /** The state with Secrets as people wrote them. */
  readonly #state: StateReader
  #tidied: { readonly atMs: number; readonly revision: number | undefined } | undefined
  #unnamedPlaces: readonly string[] = []

  constructor(parts: ScheduledParts, { client, events }: Pick<ControllerDeps, 'client' | 'events'>) {
    this.#parts = { ...parts, client }
    this.#events = events
    this.#state = revealing(
      parts.store,
      () => parts.peer.keys.dataKey(),
      () => parts.peer.keys.dataKeys()?.earlier,
    )
  }

  watch(sink: KeySink): () => void {
    for (const key of [backupKey, tidyKey, trialKey, reportKey]) sink.add(key)
    return () => undefined
  }

  async reconcile(key: string, signal: AbortSignal): Promise<WorkResult> {
    // Tidying changes only this cluster's objects, and completes a restore.
    if (key !== tidyKey && rehearsalIn(this.#parts.store) !== undefined) return { againAfterMs: backupLookMs }
    if (key === tidyKey) await this.#tidy()
    else if (key === trialKey) await this.#try(signal)
    else if (key === reportKey) await this.#report()
    else await this.#look(signal)
    return { againAfterMs: backupLookMs }
  }

  /** Of the Secret. */
  get #revision(): number | undefined {
    return this.#parts.store.get(scheduleSecretKey)?.revision
  }

  async #try(signal: AbortSignal): Promise<void> {
    // A trial that was interrupted has left its clone.
    if (this.#parts.store.get(namespaceKey(trialNamespace)) !== undefined)
      await (await import('../backup/projects/starting.ts')).removeTrial(this.#parts)
    if (this.#revision === undefined) return
    const { tryNewestBackup } = await import('./backup-trial.ts')
    const outcome = await tryNewestBackup({ ...this.#parts, state: this.#state }, signal)
    if (outcome !== undefined && 'reason' in outcome) this.#warn('TrialRestoreFailed', outcome.reason)
  }

  async #report(): Promise<void> {
    const { store, client, clock } = this.#parts
    if (this.#revision === undefined && storedReportLease(store) === undefined) return
    const { publishReport } = await import('../backup/state/reporting.ts')
    await publishReport(this.#state, client, clock)
  }

  async #tidy(): Promise<void> {
    const parts = this.#parts
    await tidyPlaceholders(parts)
    const now = { atMs: parts.clock.bootMs(), revision: this.#revision }
    const isDue = this.#tidied === undefined || now.atMs - this.#tidied.atMs >= backupTidyMs
    if (!isDue && now.revision === this.#tidied?.revision) return
    await tidyRequests(parts, scheduleFields(this.#state)?.['volumes'] === 'true')
    await tidyFolders(parts)
    if (hasStagedVolumes(parts.store))
      await (await import('../backup/projects/staging.ts')).discardAbandoned(parts, parts.clock.wallMs())
    if (isDue) this.#unnamedPlaces = await tidyPlaces(parts, this.#unnamedPlaces)
    this.#tidied = now
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { store, peer, clock, logger } = this.#parts
    const record = readScheduleRecord(store)
    const revision = this.#revision
    const isRequested = store.get(backupRequestKey) !== undefined
    // What was made for one schedule must not pass for the first backup of the next, nor answer a later request.
    const conditions = [
      unchanged(store, scheduleSecretKey),
      ...(isRequested ? [unchanged(store, backupRequestKey)] : []),
    ]
    const answer: readonly Write[] = isRequested ? [{ kind: 'delete', key: backupRequestKey }] : []
    const note = async (next: ScheduleRecord | undefined): Promise<void> => {
      await peer.agreed.commit({ conditions, writes: [scheduleRecordWrite(next), ...answer] }, backupRecordCommitMs)
    }
    const check = (): void => {
      signal.throwIfAborted()
      if (this.#revision !== revision) throw scheduleChanged.make({})
    }
    let of = { to: '', every: '' }
    try {
      const found = readSchedule(this.#state)
      if (found === undefined) return record === undefined && !isRequested ? undefined : await note(undefined)
      const { schedule, access } = found
      of = { to: schedule.to, every: schedule.every }
      const begunMs = clock.wallMs()
      // A stall in the record is that of an attempt that ended with its node.
      if (!isRequested && record?.stalled === undefined && begunMs < dueMs(schedule, record, begunMs)) return
      const place = await openPlace(schedule.to, access)
      const watching = { check, report: this.#stallReporter(of, revision) }
      const saved = await new Watchdog(clock, place, watching).run((watched, proceed) =>
        this.#save(schedule, watched, isRequested || !hasAttempt(record), proceed),
      )
      const heldBefore = (record?.to === of.to ? record.held : undefined) ?? []
      const pruned = await this.#prune(schedule, place, saved, heldBefore, watching)
      const keepsDeleted = await this.#noticeVersioning(place, record?.to === of.to && record.keepsDeleted === true)
      const finished = { ...this.#finish(schedule, place, saved), ...pruned, keepsDeleted }
      const isReadable = place.warning === undefined
      // A trial may have ended meanwhile.
      const trial = isReadable && record?.to === of.to ? readScheduleRecord(store)?.trial : undefined
      await note({ ...of, begunMs, ...finished, isReadable, trial })
    } catch (error) {
      if (signal.aborted || scheduleChanged.is(error)) return
      const reason = messageOf(error)
      // What is wrong with the Secret is said once.
      if (record?.reason === reason && record.to === of.to && of.to === '' && !isRequested) return
      logger.warn('the backup on schedule failed', { to: of.to, error })
      this.#warn('BackupFailed', reason)
      await note(afterFailure(of, readScheduleRecord(store), clock.wallMs(), reason))
    }
  }

  /** Makes the function that keeps the record's word of a stalled step up to date. */
  #stallReporter(of: Pick<ScheduleRecord, 'to' | 'every'>, revision: number | undefined): Watching['report'] {
    const { store, peer, clock, logger } = this.#parts
    let isWriting = false
    return (stalled) => {
      const record = readScheduleRecord(store)
      if (isWriting || record?.stalled === stalled || this.#revision !== revision) return
      isWriting = true
      const next = whileRunning(of, record, stalled === undefined ? undefined : { stalled, stalledMs: clock.wallMs() })
      const conditions = [unchanged(store, scheduleSecretKey), unchanged(store, scheduleRecordKey)]
      void peer.agreed
        .commit({ conditions, writes: [scheduleRecordWrite(next)] }, backupRecordCommitMs)
        .catch((error: unknown) => logger.debug('a stalled backup could not be recorded', { error }))
        .finally(() => (isWriting = false))
    }
  }

  /** Somebody waits for a first or requested backup; later ones give a machine the time to start again. */
  #save(
    { passphrase, withVolumes, everyMs }: Schedule,
    place: Place,
    isAwaited: boolean,
    check: () => void,
  ): Promise<Saved> {
    const sealed = passphrase === undefined ? undefined : { passphrase, withKeys: false }
    if (sealed === undefined || !withVolumes) return saveObjects(this.#parts, place, sealed)
    const patienceMs = isAwaited ? shortPatienceMs : longPatienceMs
    return saveWithVolumes(this.#parts, place, sealed, {
      by: scheduleAsker,
      to: bucketHolder,
      patienceMs,
      timeoutMs: Math.min(everyMs, scheduledTimeoutMs),
      check,
      selection: selectionIn(scheduleFields(this.#state)),
    })
  }

  /** Applies the retention. A place that gives nothing up has the backup all the same. */
  async #prune(
    schedule: Schedule,
    place: Place,
    saved: Saved,
    heldBefore: readonly HeldBackup[],
    watching: Watching,
  ): Promise<Pick<ScheduleRecord, 'held' | 'unthinned'>> {
    const { store, peer, clock } = this.#parts
    const { planPruning } = await import('../backup/policy/pruning.ts')
    try {
      const held = await new Watchdog(clock, place, watching).run(async (watched) => {
        const plan = await planPruning({ store, agreed: peer.agreed, clock }, watched, schedule, saved, heldBefore)
        const removed = await thinOut(watched, plan.keeping)
        return plan.held.filter(({ name }) => !removed.includes(name))
      })
      const added = held.filter(({ name }) => !heldBefore.some((known) => known.name === name))
      for (const one of added) this.#warn('LastBackupOfData', heldText(heldUntil(one, schedule)))
      return held.length === 0 ? {} : { held }
    } catch (error) {
      watching.check?.()
      this.#warn('BackupsNotThinned', messageOf(error))
      return { held: heldBefore, unthinned: messageOf(error) }
    }
  }

  /** Warns the first time. It comes after the pruning, whose answers tell of versioning too. */
  async #noticeVersioning(place: Place, wasNoticed: boolean): Promise<true | undefined> {
    const keepsDeleted = await place.keepsDeleted?.().catch((error: unknown) => {
      this.#parts.logger.debug("the bucket's settings could not be read", { error })
      return wasNoticed
    })
    if (keepsDeleted !== true) return undefined
    if (!wasNoticed) this.#warn('BucketKeepsDeletedFiles', versioningText(place.address))
    return true
  }

  /** Tells of what is amiss. */
  #finish(
    { to }: Schedule,
    place: Place,
    { name, savedMs, sizeBytes, volumes, images, head, uncovered, skipped = [] }: Saved,
  ): Partial<ScheduleRecord> {
    const { logger } = this.#parts
    const lacks = volumes === undefined ? [] : [...lacksOf(volumes), ...imageLacksOf(images)]
    const more = lacks.length > lacksNamed ? ` and ${lacks.length - lacksNamed} more` : ''
    const lacking =
      lacks.length === 0 ? undefined : `${name} lacks the data of ${lacks.slice(0, lacksNamed).join(', ')}${more}`
    if (lacking === undefined) logger.info('a backup was made', { to, name, sizeBytes })
    else logger.warn('a backup lacks volumes', { to, name, lacks })
    if (lacking !== undefined) this.#warn('BackupIncomplete', lacking)
    if (uncovered !== undefined) this.#warn('BackupLacksFolders', `${name} lacks ${uncovered}`)
    if (place.warning !== undefined) this.#warn('BackupNotReadBack', place.warning)
    const unnamed = skipped.length > skippedNamed ? [`${skipped.length - skippedNamed} more claims`] : []
    const named = skipped.length === 0 ? {} : { skipped: [...skipped.slice(0, skippedNamed), ...unnamed] }
    return { savedMs, name, sizeBytes, volumes: head.volumes?.saved, lacking, uncovered, ...named }
  }

  #warn(reason: string, message: string): void {
    this.#events('scheduled-backup').event(
      { apiVersion: 'v1', kind: 'Secret', ...scheduleSecret },
      'Warning',
      reason,
      message,
    )
  }
}
