// Keeps the account at the authority in step with its settings: shows the terms, makes the key, registers, and says how
// it went.
import { type Clock, timestamp } from '../base/clock.ts'
import type { WorkResult } from '../base/work-queue.ts'
import type { EventRecorder } from '../client/event-recorder.ts'
import { accountName, acmeNamespace, revisionOf, termsNotAgreed, thumbprintKey } from './model/account.ts'
import type { AccountSettings, AccountStatus, Problem } from './model/account.ts'
import { problemText } from './model/records.ts'
import { shortHash } from '../objects/pods/fnv.ts'
import { Authority, type Directory, newKey, readDirectory } from './authority.ts'
import { thumbprintOf } from './certificate-facts.ts'
import { authorityFailed } from './errors.ts'
import { sleepMostMs } from './limits.ts'
import type { AccountView } from './plan.ts'
import type { Obstacle } from './reachability.ts'
import type { AcmeStore } from './store.ts'
import { afterRetry, isAhead, isTooFar, problemOf } from './waits.ts'

/** What the account and the certificates are kept with. */
export interface AcmeParts {
  readonly store: AcmeStore
  readonly clock: Clock
  readonly events: EventRecorder
}

/** An account that can be used, with all that it takes. */
export interface Account extends AccountView {
  readonly settings: AccountSettings
  readonly key: string
  readonly thumbprint: string
}

/** Each authority has a key of its own (RFC 8555, 11.1). Whoever goes back to one finds the account again. */
const keyNameOf = ({ directory }: AccountSettings): string => `${shortHash(directory)}.key`

/** The account; undefined unless it is registered with the settings as they are now. */
export function usableAccount(store: AcmeStore): Account | undefined {
  const [settings, status] = [store.settings(), store.status()]
  if (settings === undefined || status?.url === undefined || status.revision !== revisionOf(settings)) return undefined
  const [key, thumbprint] = [store.accountValue(keyNameOf(settings)), store.accountValue(thumbprintKey)]
  // A restore may bring back another key than the one that was registered.
  if (key === '' || thumbprint !== status.thumbprint) return undefined
  return {
    url: status.url,
    directory: settings.directory,
    revision: status.revision,
    pause: status.pause,
    settings,
    key,
    thumbprint,
  }
}

/** What the settings lack for this authority. */
function lackIn(
  { agreedTerms, profile, eabKeyId }: AccountSettings,
  { terms, profiles, needsExternalAccount }: Directory,
): Obstacle | undefined {
  if (needsExternalAccount && eabKeyId === '') {
    const message =
      'The certificate authority wants an external account. Give `shoal acme setup` its --eab-key-id and --eab-hmac-key.'
    return { reason: 'ExternalAccountRequired', message }
  }
  if (profile !== '' && !profiles.includes(profile)) {
    return {
      reason: 'UnknownProfile',
      message: `The certificate authority has no profile ${profile}. It has: ${profiles.join(', ') || 'none'}.`,
    }
  }
  // Terms that change later do not stop renewals: an authority that wants them agreed to says so itself (RFC 8555,
  // 7.3.3).
  if (terms === '' || !['', 'false'].includes(agreedTerms)) return undefined
  return {
    reason: termsNotAgreed,
    message: `Nobody has agreed to the terms of the certificate authority (${terms}). Type \`shoal acme setup\`.`,
  }
}

async function register(
  { store, clock }: AcmeParts,
  settings: AccountSettings,
  signal: AbortSignal,
): Promise<Omit<AccountStatus, 'revision' | 'directory'>> {
  const directory = await readDirectory(settings, signal)
  const terms = directory.terms || undefined
  const lack = lackIn(settings, directory)
  if (lack !== undefined) return { terms, problem: { ...lack, since: timestamp(clock.wallMs()) } }
  const key = store.accountValue(keyNameOf(settings)) || (await newKey())
  const thumbprint = await thumbprintOf(key)
  // The key is kept first, so that a peer that dies here leaves no account behind that nobody can use.
  await store.writeAccountValues({ [keyNameOf(settings)]: key, [thumbprintKey]: thumbprint })
  const authority = await Authority.of(settings, key, undefined, signal)
  return { terms, thumbprint, url: await authority.register() }
}

async function nextStatus(parts: AcmeParts, settings: AccountSettings, signal: AbortSignal): Promise<AccountStatus> {
  const before = parts.store.status()
  const ofAuthority = before?.directory === settings.directory ? before : undefined
  const nowMs = parts.clock.wallMs()
  const about = {
    revision: revisionOf(settings),
    directory: settings.directory,
    pause: afterRetry(ofAuthority?.pause, nowMs),
  }
  const isCurrent = before?.revision === about.revision
  const holds = ({ retryAt }: Problem): boolean =>
    retryAt === undefined || (isAhead(retryAt, nowMs) && !isTooFar(retryAt, nowMs))
  if (isCurrent && before.problem !== undefined && holds(before.problem)) return before
  const named = afterRetry(ofAuthority?.problem, nowMs)
  if (named !== undefined) return { ...about, problem: named }
  try {
    return { ...about, ...(await register(parts, settings, signal)) }
  } catch (error) {
    if (!authorityFailed.is(error)) throw error
    const failures = (isCurrent ? (before.failures ?? 0) : 0) + 1
    return { ...about, failures, problem: problemOf(error.details, failures, parts.clock.wallMs()) }
  }
}

/** Brings the account nearer to its settings. */
export async function reconcileAccount(parts: AcmeParts, signal: AbortSignal): Promise<WorkResult> {
  const { store, clock, events } = parts
  if (usableAccount(store) !== undefined) return {}
  const [settings, before] = [store.settings(), store.status()]
  const status = settings === undefined ? undefined : await nextStatus(parts, settings, signal)
  await store.writeStatus(status)
  const problem = status?.problem
  if (problem !== undefined && problem.reason !== before?.problem?.reason && problem.reason !== termsNotAgreed) {
    events.event(
      { apiVersion: 'v1', kind: 'Secret', namespace: acmeNamespace, name: accountName },
      'Warning',
      problem.reason,
      problemText(problem),
    )
  }
  return problem?.retryAt === undefined
    ? {}
    : { againAfterMs: Math.min(Date.parse(problem.retryAt) - clock.wallMs(), sleepMostMs) }
}
