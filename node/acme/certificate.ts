// One look at one certificate: observes, takes the step that plan.ts names, keeps the record, and tells people what is
// new.
import { required } from '../../protocol/base/assert.ts'
import { delay } from '../base/clock.ts'
import { topicAnnotations } from '../base/findings/event-topics.ts'
import type { WorkResult } from '../base/work-queue.ts'
import { ApiError } from '../client/errors.ts'
import { groupVersion, ingresses } from '../client/resource-types.ts'
import { gateways } from '../ingress/client/resource-types.ts'
import { directoryOf } from './model/own-secrets.ts'
import { type CertificateRecord, type IssuedCertificate, problemText } from './model/records.ts'
import { textIn } from './model/secret-data.ts'
import type { WantedCertificate } from './model/wanted.ts'
import type { Secret } from '../objects/generated/core-v1.ts'
import { Authority } from './authority.ts'
import { factsOf } from './certificate-facts.ts'
import { awaitsRecords, mayUseDns } from './dns-challenge.ts'
import { dnsRecordWaitMs, firstProbeMs, firstProbePauseMs, sleepMostMs } from './limits.ts'
import { checkName, type NameCheck, type ProxyPorts } from './name-check.ts'
import { Ordering } from './ordering.ts'
import {
  afterCheck,
  afterRefusedSecret,
  blockingObstacle,
  checkAgainMs,
  currentRecord,
  isSameProblem,
  nextStep,
  pauseToShare,
  sinceBefore,
  type Situation,
  type Step,
} from './plan.ts'
import type { Obstacle } from './reachability.ts'
import { type Account, type AcmeParts, usableAccount } from './registration.ts'
import { issuedFrom } from './renewal.ts'
import type { SecretName } from './store.ts'

/** What certificates are kept with. */
export interface CertificateParts extends AcmeParts {
  readonly ports: ProxyPorts
  /** The addresses of the cluster. */
  readonly ownAddresses: () => readonly string[]
}

/** A step that needs the account. */
type Action = Exclude<Step, { readonly kind: 'wait' | 'forget' }>

async function heldIn(secret: Secret | undefined): Promise<IssuedCertificate | undefined> {
  if (secret === undefined) return undefined
  const facts = await factsOf(textIn(secret, 'tls.crt'), textIn(secret, 'tls.key'))
  return facts && issuedFrom(facts, directoryOf(secret))
}

/** A name that had no problem so far gets a moment: the proxies learn of it at the same time as this peer. */
async function checkPatiently(
  { clock }: CertificateParts,
  host: string,
  check: NameCheck,
  record: CertificateRecord,
): Promise<Obstacle | undefined> {
  const isKnown = record.problems.some((problem) => problem.host === host)
  const untilMs = clock.bootMs() + (isKnown ? 0 : firstProbeMs)
  for (;;) {
    const obstacle = await checkName(host, check)
    const mayPass = obstacle?.reason === 'PeerNotAnswering' || obstacle?.reason === 'NameLeadsElsewhere'
    if (!mayPass || clock.bootMs() >= untilMs) return obstacle
    await delay(clock, firstProbePauseMs)
  }
}

/** Whether the host is to be proved by DNS-01. While that fails, HTTP-01 takes turns with it where it can work. */
async function usesDns(
  { store, clock }: CertificateParts,
  host: string,
  check: NameCheck,
  record: CertificateRecord,
): Promise<boolean> {
  const isKnown = record.problems.some((problem) => problem.host === host)
  const untilMs = clock.bootMs() + (isKnown ? 0 : dnsRecordWaitMs)
  while (awaitsRecords(host, store.publicDns()) && clock.bootMs() < untilMs) {
    await delay(clock, firstProbePauseMs)
    check.signal.throwIfAborted()
  }
  if (!mayUseDns(host, record.namespace, store.publicDns())) return false
  const { status } = store.publicDns()
  // Any other host may rely on a wildcard, which a challenge record below it would switch off (RFC 4592, 2.2.2).
  const isManaged = status?.hosts.some((entry) => entry.host === host && entry.state === 'managed') === true
  const isFailing = status?.problem !== undefined || (record.failures[host] ?? 0) % 2 === 1
  return (isManaged && !isFailing) || host.startsWith('*') || (await checkName(host, check)) !== undefined
}

async function take(
  parts: CertificateParts,
  step: Action,
  record: CertificateRecord,
  situation: Situation,
  account: Account,
  signal: AbortSignal,
): Promise<CertificateRecord> {
  const ordering = new Ordering(parts, account, await Authority.of(account.settings, account.key, account.url, signal))
  if (step.kind === 'follow') return ordering.follow(record, step.order)
  if (step.kind === 'askRenewal') return ordering.askRenewal(record, step.issued)
  const check = {
    settings: account.settings,
    thumbprint: account.thumbprint,
    own: parts.ownAddresses(),
    ports: parts.ports,
    signal,
  }
  const byDns = await Promise.all(step.hosts.map((host) => usesDns(parts, host, check, record)))
  const dnsHosts = step.hosts.filter((_, index) => byDns[index])
  const found = await Promise.all(
    step.hosts.map(async (host) => {
      if (dnsHosts.includes(host)) return [host, undefined] as const
      const obstacle = await checkPatiently(parts, host, check, record)
      return [host, blockingObstacle(host, obstacle, record, situation.nowMs)] as const
    }),
  )
  const checked = afterCheck(record, new Map(found), situation)
  return checked.names.length === 0 ? checked.record : ordering.begin(checked.record, checked.names, dnsHosts)
}

/** A quota or a policy of the namespace may refuse the Secret. Any other failure is the queue's to repeat. */
function refusalIn(error: unknown): string {
  if (error instanceof ApiError && [400, 403, 422].includes(error.code)) return error.message
  throw error
}

function tell(
  { events }: CertificateParts,
  wanted: WantedCertificate | undefined,
  before: CertificateRecord | undefined,
  after: CertificateRecord,
): void {
  const { issued, order, secret } = after
  const fresh = after.problems.filter((problem) => before?.problems.some((one) => isSameProblem(one, problem)) !== true)
  for (const {
    kind,
    metadata: { namespace, name, uid },
  } of wanted?.wishers ?? []) {
    const about = { apiVersion: groupVersion(kind === 'Ingress' ? ingresses : gateways), kind, namespace, name, uid }
    for (const problem of fresh) {
      const hosts = problem.host === undefined ? (wanted?.hosts ?? []) : [problem.host]
      events.event(about, 'Warning', problem.reason, problemText(problem), topicAnnotations(hosts))
    }
    if (order !== undefined && order.url !== before?.order?.url) {
      events.event(about, 'Normal', 'CertificateOrdered', `A certificate for ${order.hosts.join(', ')} is ordered.`)
    }
    if (issued !== undefined && before?.order !== undefined && issued.id !== before.issued?.id) {
      events.event(
        about,
        'Normal',
        'CertificateIssued',
        `The Secret ${secret} has a certificate for ${issued.hosts.join(', ')} until ${issued.notAfter}.`,
        topicAnnotations(issued.hosts),
      )
    }
  }
}

/** It comes after the record is written: if it fails, the next look finds the wait there. */
async function sharePause({ store, clock }: CertificateParts, record: CertificateRecord): Promise<void> {
  const [account, status] = [usableAccount(store), store.status()]
  const pause = account?.url === record.account ? pauseToShare(record, account, clock.wallMs()) : undefined
  if (pause !== undefined && status !== undefined) await store.writeStatus({ ...status, pause })
}

/** Writes the record and tells what is new in it. The key of an order goes with its order. */
async function keep(
  parts: CertificateParts,
  wanted: WantedCertificate | undefined,
  next: CertificateRecord,
): Promise<CertificateRecord> {
  const before = parts.store.record(next)
  const record = sinceBefore(next, before)
  await parts.store.writeRecord(record, record)
  tell(parts, wanted, before, record)
  await sharePause(parts, record)
  if (record.order === undefined) await parts.store.writeOrderKey(record, undefined)
  return record
}

async function forget({ store }: CertificateParts, of: SecretName): Promise<WorkResult> {
  await store.writeOrderKey(of, undefined)
  await store.writeRecord(of, undefined)
  return {}
}

/** Brings one Secret's certificate a step nearer to what is wanted of it. */
export async function reconcileCertificate(
  parts: CertificateParts,
  of: SecretName,
  wanted: WantedCertificate | undefined,
  signal: AbortSignal,
): Promise<WorkResult> {
  const { store, clock } = parts
  const held = await heldIn(store.ownSecret(of))
  if (store.settings() === undefined) return forget(parts, of)
  const account = usableAccount(store)
  const situation: Situation = { ...of, wanted, held, account, nowMs: clock.wallMs() }
  const observed = currentRecord(store.record(of), situation)
  const step = nextStep(observed, situation)
  if (step.kind === 'forget') {
    await store.deleteCertificate(of)
    return forget(parts, of)
  }
  // First of all: where no record can be kept, nothing is ordered.
  const current = await keep(parts, wanted, observed)
  if (step.kind === 'wait') return { againAfterMs: Math.min(step.untilMs - clock.wallMs(), sleepMostMs) }
  const taken = await take(parts, step, current, situation, required(account, 'the account of a step'), signal).catch(
    (error: unknown) => afterRefusedSecret(current, refusalIn(error), clock.wallMs()),
  )
  const record = await keep(parts, wanted, taken)
  return {
    againAfterMs: step.kind === 'check' && record.order === undefined ? checkAgainMs(record, clock.wallMs()) : 0,
  }
}
