// Decides when the provider is called: at once if the records should change, now and then to find changes by others,
// with a back-off after failures, and never while the provider has asked for a pause or an alarm is raised.
import { BackOff } from '../base/back-off.ts'
import type { Clock } from '../base/clock.ts'
import { faultIn } from './errors.ts'
import {
  maxHostChangesPerMinute,
  maxRetryAfterMs,
  providerBackOff,
  providerPauseMs,
  recheckMs,
  resyncMs,
} from './limits.ts'
import { type DnsSettings, zoneOf } from './model/settings.ts'
import { type DnsProblem, type DnsStatus, servingAddresses } from './model/status.ts'
import { providerProblem } from './problems.ts'
import { isExpired } from './record-plan.ts'
import type { Zone } from './types.ts'
import { syncZone, verifyZone, type ZoneJob } from './zone-sync.ts'

/** What is to be published. */
export interface Publication extends Pick<ZoneJob, 'settings' | 'draft' | 'challenges'> {
  /** The resource version of the settings. */
  readonly version: string
  readonly openZone: (name: string) => Zone
}

/** Changes whenever the records should. */
function goalOf({ draft, version, challenges }: Publication, nowMs: number): string {
  const { hosts, nodes } = draft.status
  const ofHosts = hosts.map((entry) => {
    const addresses = entry.scope === 'none' ? [] : servingAddresses(nodes, entry.scope)
    return [entry.host, entry.namespace, entry.scope, entry.adopt, isExpired(entry, nowMs), addresses]
  })
  return JSON.stringify([version, ofHosts, challenges])
}

const zonesOf = (settings: DnsSettings): ReadonlySet<string> =>
  new Set(settings.domains.flatMap((domain) => zoneOf(domain, settings) ?? []))

const needsAttention = ({ hosts }: DnsStatus): boolean =>
  hosts.some(({ state, adopt, problem }) => state === 'pending' || adopt === true || problem?.level === 'broken')

/** Its times are of the boot clock. It keeps nothing that another peer would need. */
export class Publisher {
  readonly #clock: Clock
  readonly #backOff: BackOff
  #goal = ''
  #dueMs = 0
  #earliestMs = 0
  #hostChangesMs: readonly number[] = []
  /** Until it is stored: a conflict or the loss of the quorum must not end it. */
  #alarm: DnsProblem | undefined

  constructor(clock: Clock) {
    this.#clock = clock
    this.#backOff = new BackOff(clock, providerBackOff)
  }

  /** Verifies new settings or updates the zones, if that is due, and saves the draft. Returns when to call again. */
  async publish(publication: Publication): Promise<number> {
    const { draft } = publication
    const { revision } = publication.settings
    if ((this.#alarm ?? draft.status.alarm) !== undefined) return this.#keepAlarm(publication)
    const nowMs = this.#clock.wallMs()
    const waitMs = draft.status.revision === revision ? this.#waitMs(publication) : 0
    if (waitMs > 0) {
      await draft.save()
      return waitMs
    }
    const { writes } = draft.status
    const isFirst = this.#goal === ''
    const isVerified = draft.status.verifiedRevision === revision
    // If this attempt throws, the next one is due.
    this.#goal = ''
    const hasSucceeded = await this.#inEachZone(publication, isVerified).finally(() => {
      this.#earliestMs = this.#clock.bootMs() + providerPauseMs
    })
    if (this.#alarm !== undefined) return this.#keepAlarm(publication)
    draft.set(hasSucceeded ? { revision, verifiedRevision: revision } : { revision })
    await draft.save()
    if (hasSucceeded) this.#backOff.reset()
    if (hasSucceeded && !isVerified) return 0
    const isCalm = !isFirst && draft.status.writes === writes && !needsAttention(draft.status)
    const intervalMs = isCalm ? resyncMs : recheckMs
    this.#dueMs = this.#clock.bootMs() + (hasSucceeded ? intervalMs : this.#backOff.nextMs())
    this.#goal = goalOf(publication, nowMs)
    return 0
  }

  async #keepAlarm({ draft, settings }: Publication): Promise<number> {
    const alarm = this.#alarm ?? draft.status.alarm
    draft.set({ revision: settings.revision, alarm, problem: alarm })
    await draft.save()
    this.#alarm = undefined
    return resyncMs
  }

  #waitMs(publication: Publication): number {
    const [nowMs, bootMs] = [this.#clock.wallMs(), this.#clock.bootMs()]
    const isUnchanged = goalOf(publication, nowMs) === this.#goal
    const pauseMs = (publication.draft.status.pausedUntilMs ?? 0) - nowMs
    // A longer pause was stored by a clock that was ahead.
    const soundPauseMs = pauseMs > maxRetryAfterMs ? 0 : pauseMs
    return Math.max(soundPauseMs, this.#earliestMs - bootMs, isUnchanged ? this.#dueMs - bootMs : 0)
  }

  /** A zone that fails holds up the others only by a rate limit or an alarm. Returns whether all went well. */
  async #inEachZone(publication: Publication, isVerified: boolean): Promise<boolean> {
    const { draft, settings, openZone } = publication
    const problems: DnsProblem[] = []
    const report = (problem: DnsProblem): void => void problems.push(problem)
    const common = { ...publication, report, admitHost: () => this.#admitHost(), nowMs: this.#clock.wallMs() }
    const warnings: DnsProblem[] = []
    let isComplete = true
    let pausedUntilMs: number | undefined
    for (const name of zonesOf(settings)) {
      const job = { ...common, name, zone: openZone(name) }
      try {
        if (!isVerified) warnings.push(...(await verifyZone(job)))
        else if (!(await syncZone(job))) isComplete = false
      } catch (error) {
        const fault = faultIn(error)
        if (fault.reason === 'RecordsChanged') {
          this.#alarm = providerProblem(name, fault)
          return false
        }
        report(providerProblem(name, fault))
        if (fault.reason !== 'RateLimited') continue
        pausedUntilMs = this.#clock.wallMs() + Math.min(fault.retryAfterMs ?? recheckMs, maxRetryAfterMs)
        break
      }
    }
    draft.set({ problem: problems[0], pausedUntilMs })
    if (!isVerified && problems.length === 0) draft.set({ warnings })
    return isComplete && problems.length === 0
  }

  #admitHost(): boolean {
    const nowMs = this.#clock.bootMs()
    const recent = this.#hostChangesMs.filter((atMs) => nowMs - atMs < 60_000)
    if (recent.length >= maxHostChangesPerMinute) return false
    this.#hostChangesMs = [...recent, nowMs]
    return true
  }
}
