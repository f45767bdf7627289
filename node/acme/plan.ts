// What is done next for one certificate, and how its record changes with what happened. All that it needs to know is in
// the record, so a peer that takes over goes on where the last one stopped, and keeps its waits. Pure.
import { timestamp } from '../base/clock.ts'
import type { Problem } from './model/account.ts'
import type { CertificateRecord, IssuedCertificate, PendingOrder } from './model/records.ts'
import type { WantedCertificate } from './model/wanted.ts'
import type { AuthorityFault } from './errors.ts'
import {
  checkLeastMs,
  checkMostMs,
  duplicatesWithinMs,
  failingNameMs,
  inconclusiveWaitsMs,
  mostDuplicates,
  mostNames,
  orderMostMs,
  orderPollLeastMs,
  orderPollMostMs,
  refusedSecretMs,
  urgentRenewalPart,
} from './limits.ts'
import { isPrivateName, isPublicAuthority, type Obstacle } from './reachability.ts'
import { afterPart, lifetimeMs } from './renewal.ts'
import { afterRetry, clamp, isAhead, isTooFar, problemOf, retryAfterMs, timeAfter } from './waits.ts'

/** An account that can be used. */
export interface AccountView {
  readonly url: string
  readonly directory: string
  readonly revision: string
  /** What the authority has said to another certificate's order, and meant for all. */
  readonly pause?: Problem | undefined
}

/** What is observed of one Secret. */
export interface Situation {
  readonly namespace: string
  readonly secret: string
  /** Undefined if nobody wants it any more. */
  readonly wanted: WantedCertificate | undefined
  /** What the Secret holds, if that is Shoal's. */
  readonly held: IssuedCertificate | undefined
  /** Undefined while it cannot be used. */
  readonly account: AccountView | undefined
  readonly nowMs: number
}

/** The next thing to do. */
export type Step =
  | { readonly kind: 'wait'; readonly untilMs: number }
  | { readonly kind: 'follow'; readonly order: PendingOrder }
  | { readonly kind: 'askRenewal'; readonly issued: IssuedCertificate }
  /** See which of them lead to the cluster, and order if that is of use. */
  | { readonly kind: 'check'; readonly hosts: readonly string[] }
  /** The record can go, and the Secret if it is Shoal's. */
  | { readonly kind: 'forget' }

/** In `failures`: what concerned no single host. */
const allHosts = '*'

/** The reasons of problems that follow from what is wanted, and end when that changes. */
const lastingReasons: ReadonlySet<string> = new Set([
  'WildcardHost',
  'HostOfOtherNamespace',
  'NameNotPublic',
  'TooManyNames',
])

const notPublic = 'is no public name, and this certificate authority issues for no others. Use a domain of your own.'

function lastingProblems({ wanted, account, nowMs }: Situation): readonly Problem[] {
  const hosts = wanted?.hosts ?? []
  const unfit = account !== undefined && isPublicAuthority(account.directory) ? hosts.filter(isPrivateName) : []
  const surplus = hosts.filter((host) => !unfit.includes(host)).slice(mostNames)
  return [
    ...(wanted?.refused ?? []),
    ...unfit.map((host) => ({ host, reason: 'NameNotPublic', message: `${host} ${notPublic}` })),
    ...surplus.map((host) => ({
      host,
      reason: 'TooManyNames',
      message: `A certificate holds ${mostNames} names. Give ${host} another Secret.`,
    })),
  ].map((problem) => ({ ...problem, since: timestamp(nowMs) }))
}

/** Whether two problems are one and the same to people, whatever their particulars. */
export const isSameProblem = (a: Problem, b: Problem): boolean => a.host === b.host && a.reason === b.reason

/** The record in which problems that were there before have their old age. */
export function sinceBefore(record: CertificateRecord, before: CertificateRecord | undefined): CertificateRecord {
  const aged = (problem: Problem): Problem => ({
    ...problem,
    since: before?.problems.find((one) => isSameProblem(one, problem))?.since ?? problem.since,
  })
  return { ...record, problems: record.problems.map(aged) }
}

/** What is left of a record under the account as it is now. */
function underAccount(record: CertificateRecord, account: AccountView | undefined, nowMs: number): CertificateRecord {
  if (account === undefined || (account.url === record.account && account.revision === record.revision)) return record
  const fresh = { ...record, account: account.url, revision: account.revision, failures: {}, history: [] }
  if (account.url !== record.account) return { ...fresh, order: undefined, problems: [] }
  return { ...fresh, problems: record.problems.flatMap((problem) => afterRetry(problem, nowMs) ?? []) }
}

/** The record without the times that a clock has set which was far ahead. */
function withSoundTimes(record: CertificateRecord, nowMs: number): CertificateRecord {
  const { issued, order, problems, history } = record
  const now = timestamp(nowMs)
  return {
    ...record,
    issued: issued !== undefined && isTooFar(issued.askAt, nowMs) ? { ...issued, askAt: undefined } : issued,
    order: order !== undefined && isTooFar(order.pollAt, nowMs) ? { ...order, since: now, pollAt: now } : order,
    problems: problems.filter(({ retryAt }) => !isTooFar(retryAt, nowMs)),
    history: history.filter(({ until }) => !isTooFar(until, nowMs)),
  }
}

/** The problem for which nothing at all is asked of the authority now. */
const pauseIn = (problems: readonly Problem[], nowMs: number): Problem | undefined =>
  problems.find(({ host, retryAt }) => host === undefined && isAhead(retryAt, nowMs))

const withoutPause = (problems: readonly Problem[]): readonly Problem[] =>
  problems.filter(({ host }) => host !== undefined)

/** The wait of this record that the other certificates are to keep too, unless the account has it already. */
export function pauseToShare(
  { problems }: CertificateRecord,
  account: AccountView,
  nowMs: number,
): Problem | undefined {
  const own = afterRetry(
    problems.find(({ isOfAccount }) => isOfAccount),
    nowMs,
  )
  const known = afterRetry(account.pause, nowMs)
  return (own?.retryAt ?? '') > (known?.retryAt ?? '') ? own : undefined
}

const isDue = (issued: IssuedCertificate | undefined, { account, nowMs }: Situation): boolean =>
  issued === undefined || issued.directory !== account?.directory || !isAhead(issued.renewAt, nowMs)

const isCovered = (host: string, { issued }: CertificateRecord): boolean => issued?.hosts.includes(host) === true

/** The record as the cluster is now. */
export function currentRecord(stored: CertificateRecord | undefined, situation: Situation): CertificateRecord {
  const { namespace, secret, wanted, held, account, nowMs } = situation
  const blank: CertificateRecord = {
    namespace,
    secret,
    hosts: [],
    account: '',
    revision: '',
    problems: [],
    failures: {},
    history: [],
  }
  const record = underAccount(withSoundTimes(stored ?? blank, nowMs), account, nowMs)
  const hosts = [...(wanted?.hosts ?? []), ...(wanted?.refused ?? []).map(({ host }) => host)]
  const lasting = lastingProblems(situation)
  const issued = held?.id === record.issued?.id && held?.notAfter === record.issued?.notAfter ? record.issued : held
  const isNeeded = (host: string): boolean =>
    hosts.includes(host) && (isDue(issued, situation) || issued?.hosts.includes(host) !== true)
  // While one name is to be ordered all are checked, so the problem of one that has its certificate stands too.
  const isToCheck = hosts.some((host) => isNeeded(host) && !lasting.some((one) => one.host === host))
  const isStanding = ({ reason, host, retryAt }: Problem): boolean => {
    if (lastingReasons.has(reason) || lasting.some((one) => one.host === host)) return false
    // A wait holds also for a host that is taken away and wanted again.
    return isAhead(retryAt, nowMs) || (isToCheck && (host === undefined || hosts.includes(host)))
  }
  const order = record.order?.hosts.every((host) => wanted?.hosts.includes(host)) === true ? record.order : undefined
  const own = [...lasting, ...record.problems.filter(isStanding)]
  const isToOrder = order === undefined && isToCheck && pauseIn(own, nowMs) === undefined
  const shared = isToOrder ? afterRetry(account?.pause, nowMs) : undefined
  return {
    ...record,
    hosts,
    issued,
    order,
    problems: shared === undefined ? own : [...withoutPause(own), shared],
    history: record.history.filter(({ until }) => isAhead(until, nowMs)),
  }
}

const timesOf = (times: readonly (string | undefined)[]): readonly number[] =>
  times.flatMap((time) => (time === undefined ? [] : [Date.parse(time)]))

/** A certificate that nobody wants stays until it expires: its host may come back, and then needs no order. */
function stepWhenUnwanted({ issued, problems, history }: CertificateRecord, nowMs: number): Step {
  const untilMs = Math.max(
    ...timesOf([issued?.notAfter, ...problems.map(({ retryAt }) => retryAt), ...history.map(({ until }) => until)]),
  )
  return untilMs > nowMs ? { kind: 'wait', untilMs } : { kind: 'forget' }
}

/** What to do for a current record. */
export function nextStep(record: CertificateRecord, situation: Situation): Step {
  const { wanted, account, nowMs } = situation
  const { issued, order, problems } = record
  if (wanted === undefined) return stepWhenUnwanted(record, nowMs)
  if (account === undefined) return { kind: 'wait', untilMs: Number.POSITIVE_INFINITY }
  const pause = pauseIn(problems, nowMs)?.retryAt
  if (pause !== undefined) return { kind: 'wait', untilMs: Date.parse(pause) }
  if (order !== undefined)
    return isAhead(order.pollAt, nowMs)
      ? { kind: 'wait', untilMs: Date.parse(order.pollAt) }
      : { kind: 'follow', order }
  const isOfAuthority = issued?.directory === account.directory && isAhead(issued.notAfter, nowMs)
  if (isOfAuthority && !isAhead(issued.askAt, nowMs)) return { kind: 'askRenewal', issued }
  const isHeldBack = (host: string): boolean =>
    problems.some((one) => one.host === host && (lastingReasons.has(one.reason) || isAhead(one.retryAt, nowMs)))
  const hosts = wanted.hosts.filter((host) => !isHeldBack(host))
  if (hosts.some((host) => isDue(issued, situation) || !isCovered(host, record))) return { kind: 'check', hosts }
  const times = timesOf([issued?.renewAt, issued?.askAt, ...problems.map(({ retryAt }) => retryAt)])
  return { kind: 'wait', untilMs: Math.min(...times.filter((ms) => ms > nowMs)) }
}

/** The record after a check, and the names to order now; none if no order is to be made. */
export interface Checked {
  readonly record: CertificateRecord
  readonly names: readonly string[]
}

/** Whether a certificate for just these names is better than the one that is held. */
function isWorthOrdering(names: readonly string[], record: CertificateRecord, situation: Situation): boolean {
  const { issued } = record
  if (names.length === 0) return false
  if (issued === undefined) return true
  const { account, wanted, nowMs } = situation
  // A name that fails now would lose the certificate that it has, so the others wait for it as long as they can.
  const mayWait = nowMs < afterPart(issued, 5 / 6)
  const awaited = issued.hosts.filter(
    (host) => mayWait && wanted?.hosts.includes(host) === true && !names.includes(host),
  )
  const isNew = issued.directory !== account?.directory || names.some((host) => !isCovered(host, record))
  if (!isNew) return isDue(issued, situation) && awaited.length === 0
  return awaited.every((host) =>
    record.problems.some((one) => one.host === host && nowMs - Date.parse(one.since) >= failingNameMs),
  )
}

/** The obstacle that a check has found, or undefined if the authority should be asked despite it. */
export function blockingObstacle(
  host: string,
  obstacle: Obstacle | undefined,
  { issued, problems, failures }: CertificateRecord,
  nowMs: number,
): Obstacle | undefined {
  if (obstacle === undefined) return undefined
  const { isInconclusive = false, reason, message } = obstacle
  if (issued?.hosts.includes(host) === true && isAhead(issued.notAfter, nowMs))
    return isInconclusive || nowMs >= afterPart(issued, urgentRenewalPart) ? undefined : obstacle
  const waitMs = inconclusiveWaitsMs[failures[host] ?? 0]
  if (!isInconclusive || waitMs === undefined) return obstacle
  // The wait lets people see the finding first: most often the record really is wrong.
  const known = problems.find((one) => one.host === host && one.reason === reason)
  if (known !== undefined && nowMs - Date.parse(known.since) >= waitMs) return undefined
  return { reason, message: `${message} The name may work from outside, so Shoal will still try to order.` }
}

/** Takes in what stands in the way of each checked host, if anything does. */
export function afterCheck(
  record: CertificateRecord,
  found: ReadonlyMap<string, Obstacle | undefined>,
  situation: Situation,
): Checked {
  const since = timestamp(situation.nowMs)
  const passed = [...found.keys()].filter((host) => found.get(host) === undefined)
  const names = isWorthOrdering(passed, record, situation) ? passed : []
  const obstacles = [...found].flatMap(([host, obstacle]) =>
    obstacle === undefined ? [] : [{ reason: obstacle.reason, message: obstacle.message, host, since }],
  )
  const problems = [...record.problems.filter(({ host }) => host !== undefined && !found.has(host)), ...obstacles]
  const duplicates = record.history.filter(({ hosts }) => hosts.join() === names.join())
  if (duplicates.length < mostDuplicates) return { record: { ...record, problems }, names }
  const message =
    `${duplicates.length} certificates for ${names.join(', ')} were issued within a short time, and more could use up a rate limit. ` +
    'See that nothing deletes the Secret; `shoal acme retry` orders one now.'
  return {
    record: {
      ...record,
      problems: [...problems, { reason: 'TooManyCertificates', message, since, retryAt: duplicates[0]?.until }],
    },
    names: [],
  }
}

/** How long until names that were checked in vain are checked again. */
export function checkAgainMs({ problems }: CertificateRecord, nowMs: number): number {
  const youngestMs = Math.max(...timesOf(problems.map(({ since }) => since)))
  return clamp((nowMs - youngestMs) / 10, checkLeastMs, checkMostMs)
}

/** The record with an order that the authority has just taken. */
export const withOrder = (
  record: CertificateRecord,
  url: string,
  hosts: readonly string[],
  nowMs: number,
  dnsHosts: readonly string[] = [],
): CertificateRecord => ({
  ...record,
  order: {
    url,
    hosts,
    ...(dnsHosts.length === 0 ? {} : { dnsHosts }),
    since: timestamp(nowMs),
    isAnswered: false,
    pollAt: timestamp(nowMs),
  },
})

/** Whether an order has taken too long to hope for. */
export const isOverdue = ({ since }: PendingOrder, nowMs: number): boolean => nowMs - Date.parse(since) > orderMostMs

/** The record with an order that the authority is still working on. */
export function afterPoll(
  record: CertificateRecord,
  order: PendingOrder,
  retryAfter: string | undefined,
  nowMs: number,
  isAnswered = true,
): CertificateRecord {
  const ownMs = clamp((nowMs - Date.parse(order.since)) / 5, orderPollLeastMs, orderPollMostMs)
  const pollAt = timeAfter(nowMs, Math.max(ownMs, retryAfterMs(retryAfter, nowMs) ?? 0))
  return { ...record, order: { ...order, isAnswered, pollAt }, problems: withoutPause(record.problems) }
}

/** The record after the Secret got a new certificate. */
export function afterIssue(record: CertificateRecord, issued: IssuedCertificate, nowMs: number): CertificateRecord {
  const until = timeAfter(nowMs, Math.min(duplicatesWithinMs, lifetimeMs(issued)))
  const failures = Object.entries(record.failures).filter(
    ([host]) => record.hosts.includes(host) && !issued.hosts.includes(host),
  )
  const history = [...record.history, { hosts: issued.hosts, until }]
  return {
    ...record,
    issued,
    order: undefined,
    problems: withoutPause(record.problems),
    failures: Object.fromEntries(failures),
    history,
  }
}

/**
 * The hosts that a refusal is about, each with the authority's words. Not every authority lists them, but each names
 * them.
 */
function blamedIn({ detail, subproblems = [] }: AuthorityFault, hosts: readonly string[]): ReadonlyMap<string, string> {
  const listed = subproblems.filter(({ host }) => hosts.includes(host))
  if (listed.length > 0) return new Map(listed.map((one) => [one.host, one.detail]))
  const words = new Set(detail.toLowerCase().match(/(\*\.)?[a-z\d-]+(\.[a-z\d-]+)*/g))
  return new Map(hosts.filter((host) => words.has(host)).map((host) => [host, detail]))
}

/** The record after an order for these hosts has met a fault. If that is about some of them, only they wait. */
export function afterFault(
  record: CertificateRecord,
  fault: AuthorityFault,
  hosts: readonly string[],
  nowMs: number,
): CertificateRecord {
  const isPassing = fault.isOutage || fault.type === 'rateLimited'
  const blamed = isPassing || fault.retryAfter !== undefined ? [] : [...blamedIn(fault, hosts)]
  const failures = new Map(Object.entries(record.failures))
  const counted = (key: string): number => failures.set(key, (failures.get(key) ?? 0) + 1).get(key) ?? 1
  const problems =
    blamed.length === 0
      ? [problemOf(fault, counted(allHosts), nowMs)]
      : blamed.map(([host, detail]) => problemOf({ ...fault, detail }, counted(host), nowMs, host))
  const keepsOrder = isPassing && record.order !== undefined && !isOverdue(record.order, nowMs)
  const others = withoutPause(record.problems).filter((one) => !problems.some(({ host }) => host === one.host))
  return {
    ...record,
    order: keepsOrder ? record.order : undefined,
    problems: [...others, ...problems],
    failures: Object.fromEntries(failures),
  }
}

/** The record after the API has refused a Secret. The order stays, so the same certificate is fetched again. */
export function afterRefusedSecret(record: CertificateRecord, why: string, nowMs: number): CertificateRecord {
  const message = `A Secret for the certificate cannot be written: ${why}.`
  const problem = {
    reason: 'SecretRefused',
    message,
    since: timestamp(nowMs),
    retryAt: timeAfter(nowMs, refusedSecretMs),
  }
  return { ...record, problems: [...withoutPause(record.problems), problem] }
}
