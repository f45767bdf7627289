// How a request to a DNS provider fails. People read of it as a problem in the status.
import { defineError } from '../base/errors.ts'

/** A failure, in the same terms for all providers. */
export interface ProviderFault {
  readonly reason:
    | 'CredentialsRefused'
    | 'RateLimited'
    | 'ProviderUnreachable'
    | 'ProviderFailed'
    | 'LexiconMissing'
    | 'LexiconTooOld'
    | 'ChangeNotApplied'
    | 'RecordsChanged'
  /** Without credentials. */
  readonly detail: string
  readonly retryAfterMs?: number | undefined
}

export const providerFailed = defineError<ProviderFault>({
  code: 'SHOAL_DNS_PROVIDER_FAILED',
  message: ({ detail }) => `a request to the DNS provider failed: ${detail}`,
  remedy: 'Shoal retries automatically. `shoal dns status` shows the cause.',
})

/** The fault in a provider's error. Any other error is thrown again. */
export function faultIn(error: unknown): ProviderFault {
  if (providerFailed.is(error)) return error.details
  throw error
}
