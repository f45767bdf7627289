// Which events of the audit log somebody wants to see. The command writes the filter into a query, and each peer
// applies it to its own log.
import { numberIn, objectIn, stringIn } from '../access.ts'
import type { JsonObject } from '../json.ts'

/** What an event can be asked for by. Each names the one value that it must have. */
export const auditFilterFields = ['user', 'verb', 'namespace', 'resource', 'name', 'id'] as const

/** Besides those: `since` and `until` in milliseconds since 1970, and `failed`. */
export type AuditFilter = {
  readonly [field in (typeof auditFilterFields)[number] | 'since' | 'until' | 'failed']?: string
}

/** When the event was written, in milliseconds since 1970. */
export const eventTimeMs = (event: JsonObject): number => Date.parse(stringIn(event, 'stageTimestamp'))

/** Whether the event has all that the filter names. */
export function passesFilter(event: JsonObject, filter: AuditFilter): boolean {
  const target = objectIn(event, 'objectRef')
  const resource = stringIn(target, 'resource')
  const values = {
    user: [stringIn(event, 'user', 'username'), stringIn(event, 'impersonatedUser', 'username')],
    verb: [stringIn(event, 'verb')],
    namespace: [stringIn(target, 'namespace')],
    resource: [
      resource,
      `${resource}/${stringIn(target, 'subresource')}`,
      `${resource}.${stringIn(target, 'apiGroup')}`,
    ],
    name: [stringIn(target, 'name')],
    id: [stringIn(event, 'auditID')],
  }
  const hasAll = auditFilterFields.every(
    (field) => filter[field] === undefined || values[field].includes(filter[field]),
  )
  const timeMs = eventTimeMs(event)
  const isInTime = timeMs >= Number(filter.since ?? 0) && timeMs <= Number(filter.until ?? Infinity)
  const hasFailed = (numberIn(event, 'responseStatus', 'code') ?? 0) >= 400
  return hasAll && isInTime && (filter.failed === undefined || hasFailed)
}
