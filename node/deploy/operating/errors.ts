// Why a command cannot do something with a deployed service.
import { defineError } from '../../base/errors.ts'

export const noSuchService = defineError<{
  readonly project: string
  readonly service: string
  readonly deployed: readonly string[]
}>({
  code: 'SHOAL_NO_SUCH_SERVICE',
  message: ({ project, service, deployed }) =>
    `${project} has no deployed service ${service}; it has: ${deployed.join(', ') || 'none'}`,
  remedy: 'Check the name. If the service is new, or in a profile, deploy it first.',
})

export const serviceNotRunning = defineError<{ readonly service: string; readonly reason: string }>({
  code: 'SHOAL_SERVICE_NOT_RUNNING',
  message: ({ service, reason }) => `${service} ${reason}`,
  remedy:
    '`shoal ps --all` lists its containers, `shoal why` explains failures, ' +
    'and `shoal start` starts a stopped service. ' +
    "`shoal run` reaches the service's volumes while it is down, also on a full disk.",
})

export const operationRefused = defineError<{
  readonly operation: string
  readonly service: string
  readonly reason: string
}>({
  code: 'SHOAL_OPERATION_REFUSED',
  message: ({ operation, service, reason }) => `cannot ${operation} ${service}: ${reason}`,
  remedy: 'Nothing was changed. See docs/service-commands.md.',
})
