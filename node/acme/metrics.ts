// The metrics of certificates by ACME. The peer that runs the controllers has them.
import { gauge } from '../base/metrics.ts'

export const certificateExpiry = gauge(
  'shoal_acme_certificate_expiration_timestamp_seconds',
  'When a certificate that Shoal renews expires, in seconds since 1970.',
  ['namespace', 'secret'],
)
export const certificateProblems = gauge(
  'shoal_acme_certificate_problems',
  'How many things stand in the way of a certificate or its renewal.',
  ['namespace', 'secret'],
)
