// What can go wrong when the command makes the cluster's account at a certificate authority.
import { defineError } from '../../base/errors.ts'

export const accountNotMade = defineError<{ readonly reason: string }>({
  code: 'SHOAL_ACME_ACCOUNT_NOT_MADE',
  message: ({ reason }) => `the account at the certificate authority was not set up: ${reason}`,
  remedy: 'The settings were not changed. Fix the cause and run the command again.',
})

export const noAccount = defineError<object>({
  code: 'SHOAL_ACME_NO_ACCOUNT',
  message: () => 'the cluster has no account at a certificate authority',
  remedy: 'Create one with `shoal acme setup --email ADDRESS`.',
})
