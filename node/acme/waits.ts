// How long the authority is left alone after a failure, and what people are told of it. Pure.
import { backOffMs } from '../base/back-off.ts'
import { timestamp } from '../base/clock.ts'
import type { Problem } from './model/account.ts'
import type { AuthorityFault } from './errors.ts'
import {
  afterOutage,
  afterRefusal,
  type Backoff,
  detailMostCharacters,
  retryAfterMostMs,
  waitMostMs,
} from './limits.ts'

/** The value, or the bound that it passes. */
export const clamp = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most)

/** The time of a record that is not before so long from now: records count in whole seconds. */
export const timeAfter = (nowMs: number, waitMs: number): string =>
  timestamp(Math.ceil((nowMs + waitMs) / 1_000) * 1_000)

/** Whether the time is still to come. */
export const isAhead = (time: string | undefined, nowMs: number): boolean =>
  time !== undefined && Date.parse(time) > nowMs

/**
 * Whether the time is further ahead than any wait reaches. Then a clock that was wrong has set it, and it would hold
 * for as long.
 */
export const isTooFar = (time: string | undefined, nowMs: number): boolean => isAhead(time, nowMs + waitMostMs)

/** How long a Retry-After says to wait, in seconds or as a date (RFC 9110, 10.2.3); undefined if it says neither. */
export function retryAfterMs(header: string | undefined, nowMs: number): number | undefined {
  const waitMs = /^\d+$/.test(header ?? '') ? Number(header) * 1_000 : Date.parse(header ?? '') - nowMs
  return Number.isNaN(waitMs) ? undefined : clamp(waitMs, 0, retryAfterMostMs)
}

const backoffMs = ({ firstMs, factor, mostMs }: Backoff, failures: number): number =>
  backOffMs(failures, firstMs, mostMs, factor)

/** The authority's words as one sentence that a terminal can show. */
function sentenceOf(detail: string): string {
  const line = detail
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(0, detailMostCharacters)
  return line.endsWith('.') ? line : `${line}.`
}

/** The type of the fault that stands for a challenge that failed; RFC 8555 has one for each way to fail. */
export const validationFailed = 'validationFailed'

function wordsOf(
  { type, detail, isOutage }: AuthorityFault,
  host: string | undefined,
): Pick<Problem, 'reason' | 'message'> {
  const said = sentenceOf(detail)
  if (type === 'rateLimited')
    return { reason: 'RateLimited', message: `A rate limit of the certificate authority is reached: ${said}` }
  if (isOutage) {
    const hint = /self.signed|unable to (verify|get)/.test(detail)
      ? ' If it is a private one, name its root with `shoal acme setup --ca FILE`.'
      : ''
    return { reason: 'AuthorityUnavailable', message: `The certificate authority is not available: ${said}${hint}` }
  }
  if (type === validationFailed) {
    const remedy = 'See that the name leads to the cluster and that port 80 is open, then type `shoal acme retry`.'
    return {
      reason: 'ValidationFailed',
      message: `The certificate authority could not validate ${host ?? 'a name'}: ${said} ${remedy}`,
    }
  }
  return {
    reason: 'AuthorityRefused',
    message: `The certificate authority refuses${host === undefined ? '' : ` ${host}`}: ${said}`,
  }
}

/** Limits of a domain or of a set of names must not count: one namespace could have all others wait by them. */
function concernsAccount({ type, detail, isOutage }: AuthorityFault): boolean {
  if (isOutage) return type !== 'orderNotReady'
  const namesDomain = /"[^"]+"/.test(detail)
  return type === 'rateLimited' && /\baccount\b/i.test(detail) && !namesDomain
}

/** The problem after so many failures in a row, of which this is the last. */
export function problemOf(fault: AuthorityFault, failures: number, nowMs: number, host?: string): Problem {
  const ownMs = backoffMs(fault.isOutage ? afterOutage : afterRefusal, failures)
  const namedMs = retryAfterMs(fault.retryAfter, nowMs)
  const retryAt = timeAfter(nowMs, Math.max(ownMs, namedMs ?? 0))
  const retryAfter = namedMs === undefined ? undefined : timeAfter(nowMs, namedMs)
  const isOfAccount = (retryAfter !== undefined && concernsAccount(fault)) || undefined
  return { ...wordsOf(fault, host), host, since: timestamp(nowMs), retryAt, retryAfter, isOfAccount }
}

/** What is left of a problem when somebody asks to try again: only the wait that the authority has named. */
export const afterRetry = (problem: Problem | undefined, nowMs: number): Problem | undefined =>
  problem !== undefined && isAhead(problem.retryAfter, nowMs) && !isTooFar(problem.retryAfter, nowMs)
    ? { ...problem, retryAt: problem.retryAfter }
    : undefined
