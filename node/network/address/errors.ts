// Errors of finding and watching this machine's own address.
import { defineError } from '../../base/errors.ts'

export const noAddress = defineError<Record<string, never>>({
  code: 'SHOAL_NO_ADDRESS',
  message: () => 'this machine has no IPv4 address that other nodes can reach',
  remedy: 'Bring up a network interface, or specify an address with --address.',
})
