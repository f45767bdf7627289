// How a request to a certificate authority fails. People read of it in a problem of the account or of a certificate.
import { defineError } from '../base/errors.ts'

/** A problem document (RFC 8555, 6.7), or what stands for one where no answer came. */
export interface AuthorityFault {
  /** The last word of its URN, such as `rateLimited`; empty if there is none. */
  readonly type: string
  readonly detail: string
  /** The authority was not reached or has a fault of its own: the same request may succeed soon. */
  readonly isOutage: boolean
  /** The header, as it came. */
  readonly retryAfter?: string | undefined
  /** What it says of single names. */
  readonly subproblems?: readonly { readonly host: string; readonly detail: string }[]
}

export const authorityFailed = defineError<AuthorityFault>({
  code: 'SHOAL_ACME_AUTHORITY_FAILED',
  message: ({ detail }) => `a request to the certificate authority failed: ${detail}`,
  remedy: 'Shoal retries automatically. `shoal acme status` shows when.',
})
