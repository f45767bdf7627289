// Audits requests by one setting: begins their trails, and writes the events into the log. It is loaded once a cluster
// has that setting.
import { ApiError } from '../../client/errors.ts'
import type { Answer, Call } from '../call.ts'
import type { Exchange } from '../exchange.ts'
import type { RequestInfo } from '../request-info.ts'
import { lineOf } from './event-line.ts'
import type { LogFiles } from './log-files.ts'
import type { AuditSetting } from './setting.ts'
import { type Arrival, AuditTrail, type TrailDeps } from './trail.ts'

export interface AuditorDeps extends Pick<TrailDeps, 'clock' | 'storage' | 'uid'> {
  readonly files: LogFiles
}

export class Auditor {
  readonly #trails: TrailDeps

  constructor({ files, clock, storage, uid }: AuditorDeps, { policy, sizeBytes }: AuditSetting) {
    this.#trails = { policy, clock, storage, uid, write: (event) => files.append(lineOf(event), sizeBytes) }
  }

  /** The trail of a request that has just arrived. */
  begin(arrival: Arrival): AuditTrail {
    return new AuditTrail(this.#trails, arrival)
  }

  /** The same exchange, whose answer carries the Audit-ID and is told to the trail. */
  observed(exchange: Exchange, trail: AuditTrail): Exchange {
    let hasBegun = false
    const begun = (code: number): { readonly 'audit-id': string } => {
      if (!hasBegun) trail.started(code)
      hasBegun = true
      return { 'audit-id': trail.id }
    }
    return {
      ...exchange,
      respond: (code, headers, parts) => exchange.respond(code, { ...headers, ...begun(code) }, parts),
      begin: (code, headers) => exchange.begin(code, { ...headers, ...begun(code) }),
    }
  }

  /** Audits a request from inside the daemon, which `work` allows and answers. */
  async inProcess(call: Call, info: RequestInfo, work: () => Promise<Answer>): Promise<Answer> {
    const { method, path, query, userAgent } = call
    const isLong = info.verb === 'watch'
    const target = query.size === 0 ? path : `${path}?${query}`
    const trail = this.begin({
      method,
      target,
      query,
      info,
      headers: { 'user-agent': userAgent },
      address: '',
      isLong,
      hasObjects: info.kind === 'resource' && !isLong,
    })
    trail.authenticated(call.user)
    try {
      await trail.sent(call.body)
      const answer = await trail.during(work)
      const code = 'code' in answer ? answer.code : 200
      trail.answered(answer)
      trail.started(code)
      if (isLong && !call.signal().aborted)
        call.signal().addEventListener('abort', () => trail.ended(code), { once: true })
      else trail.ended(code)
      return answer
    } catch (error) {
      if (error instanceof ApiError) trail.refused(error.status)
      trail.ended(500)
      throw error
    }
  }
}
