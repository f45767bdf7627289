// When a certificate is renewed: within the window that its authority suggests (RFC 9773), else after two thirds of its
// lifetime. All of it is in parts of the lifetime, so it holds for ninety days and for six. Pure.
import { timestamp } from '../base/clock.ts'
import type { IssuedCertificate } from './model/records.ts'
import { fnv32a } from '../objects/pods/fnv.ts'
import { renewalAskLeastMs, renewalAskMostMs, renewalAskUsualMs } from './limits.ts'
import { clamp, retryAfterMs } from './waits.ts'

/** What a certificate itself says. */
export type CertificateFacts = Pick<IssuedCertificate, 'id' | 'hosts' | 'notBefore' | 'notAfter'>

/** As the authority gave it: either end may be no number. */
export interface RenewalWindow {
  readonly startMs: number
  readonly endMs: number
}

/** How long it is valid. */
export const lifetimeMs = ({ notBefore, notAfter }: CertificateFacts): number =>
  Date.parse(notAfter) - Date.parse(notBefore)

/** The time at which this part of its life is over. */
export const afterPart = (facts: CertificateFacts, part: number): number =>
  Date.parse(facts.notBefore) + lifetimeMs(facts) * part

/** A certificate of which its authority has not been asked yet. */
export const issuedFrom = (facts: CertificateFacts, directory: string): IssuedCertificate => ({
  ...facts,
  directory,
  renewAt: timestamp(afterPart(facts, 2 / 3)),
})

/** The certificate after its authority was asked. Without a sound window, the time of its renewal stays. */
export function withWindow(
  issued: IssuedCertificate,
  window: RenewalWindow | undefined,
  retryAfter: string | undefined,
  nowMs: number,
): IssuedCertificate {
  const waitMs = clamp(retryAfterMs(retryAfter, nowMs) ?? renewalAskUsualMs, renewalAskLeastMs, renewalAskMostMs)
  const askAt = timestamp(nowMs + waitMs)
  if (window === undefined || !(window.startMs < window.endMs)) return { ...issued, askAt }
  // The serial number is random, so the point is too, and it is the same whichever peer asks, and however often.
  const chosenMs = window.startMs + (window.endMs - window.startMs) * (fnv32a(issued.id) / 2 ** 32)
  // Time for failures is left, wherever the window ends.
  return { ...issued, askAt, renewAt: timestamp(Math.min(chosenMs, afterPart(issued, 0.9))) }
}
