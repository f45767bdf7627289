// What a peer measures of its audit log, under the names of the reference.
import { counter } from '../../base/metrics.ts'

export const auditEvents = counter('apiserver_audit_event_total', 'Events for the audit log.')

export const auditErrors = counter(
  'apiserver_audit_error_total',
  'Events that are missing from the audit log, because the disk failed or was too slow.',
  ['plugin'],
)
