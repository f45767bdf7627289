// Errors of the API server that an operator meets. What clients meet are Status answers, made in status.ts.
import { defineError } from '../base/errors.ts'

export const cannotListen = defineError<{ readonly address: string; readonly port: number; readonly why: string }>({
  code: 'SHOAL_API_CANNOT_LISTEN',
  message: ({ address, port, why }) => `the API server cannot listen on ${address}:${port}: ${why}`,
  remedy: 'Free the port (`ss -ltnp` shows which program uses it), or choose another with --api-port.',
})

export const bootstrapFailed = defineError<{ readonly what: string; readonly why: string }>({
  code: 'SHOAL_API_BOOTSTRAP',
  message: ({ what, why }) => `could not create the cluster's initial objects: ${what}: ${why}`,
  remedy: "The daemon retries automatically. If the error persists, check the leader's log. `shoal status` shows the leader.",
})
