// The audit log as the rest of the API server sees it. A cluster without one pays one look-up for each request, and
// loads nothing more.
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { nodeOf, type User } from '../../identity/users.ts'
import { auditSetting, teamPaths } from '../../objects/team/settings.ts'
import type { Answer, Call } from '../call.ts'
import { noSuchResource } from '../status.ts'
import type { Storage } from '../storage.ts'
import { StoredSetting, type StoredSettingDeps } from '../team/stored-setting.ts'
import type { Auditor } from './auditor.ts'
import type { AuditPlace } from './desk.ts'
import type { LogFiles } from './log-files.ts'

export interface AuditingDeps extends StoredSettingDeps {
  /** Undefined for a server that has nowhere to keep a log. */
  readonly place: AuditPlace | undefined
  readonly storage: Pick<Storage, 'store' | 'decodeOnce'>
  readonly clock: Clock
  readonly uid: () => string
  readonly logger: Logger
  readonly metrics: Metrics
}

export class Auditing {
  readonly #deps: AuditingDeps
  readonly #setting: StoredSetting<Auditor> | undefined
  #files: Promise<LogFiles> | undefined

  constructor(deps: AuditingDeps) {
    this.#deps = deps
    const { place } = deps
    this.#setting =
      place === undefined
        ? undefined
        : new StoredSetting(deps, auditSetting.name, async (data) => {
            const [{ Auditor }, { auditSettingOf }, files] = await Promise.all([
              import('./auditor.ts'),
              import('./setting.ts'),
              this.#logFiles(place),
            ])
            return new Auditor({ ...deps, files }, await auditSettingOf(data, deps.logger))
          })
  }

  /** Who audits a request that arrives now; undefined if nobody does. */
  auditor(): Promise<Auditor> | undefined {
    return this.#setting?.current()
  }

  /**
   * Whether another full peer asks for this one's log. It has allowed that to somebody, and holds all Secrets anyway.
   */
  isPeerReading(user: User, path: string): boolean {
    const { place } = this.#deps
    if (place === undefined || !path.startsWith(teamPaths.audit)) return false
    const node = nodeOf(user)
    return node !== undefined && path === `${teamPaths.audit}/${place.self}` && place.peers().includes(node)
  }

  /** Answers a request that reads the log, also after auditing was switched off. */
  async answer(call: Call): Promise<Answer> {
    const { place } = this.#deps
    if (place === undefined) throw noSuchResource()
    const [{ answerAudit }, files] = await Promise.all([import('./desk.ts'), this.#logFiles(place)])
    return answerAudit(place, files, call)
  }

  /** Resolves when the events so far are on the disk. */
  async flush(): Promise<void> {
    await (await this.#files)?.flush()
  }

  #logFiles({ directory }: AuditPlace): Promise<LogFiles> {
    this.#files ??= import('./log-files.ts').then(({ LogFiles }) => new LogFiles(this.#deps, directory))
    return this.#files
  }
}
