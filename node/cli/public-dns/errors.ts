// What can go wrong in the commands of public DNS.
import { defineError } from '../../base/errors.ts'

export const dnsNotChanged = defineError<{ readonly reason: string }>({
  code: 'SHOAL_DNS_NOT_CHANGED',
  message: ({ reason }) => `the DNS settings were not changed: ${reason}`,
  remedy: 'Fix the cause and run the command again.',
})

export const dnsNotSetUp = defineError<object>({
  code: 'SHOAL_DNS_NOT_SET_UP',
  message: () => 'the cluster has no DNS provider',
  remedy: 'Run `shoal dns setup --provider NAME --domain DOMAIN`.',
})
