// Errors of finding and watching this machine's own address.
import { defineError } from '../../base/errors.ts'

export const noAddress = defineError<Record<string, never>>({
  code: 'SHOAL_NO_ADDRESS',
  message: () => 'this machine has no IPv4 address that others could reach',
  remedy: 'Bring an interface up, or name an address with --address.',
})
