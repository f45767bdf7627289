// Declares the routes of the backup policy. They are part of `controlRoutes`.
import type { PolicyView, StoredBackup } from '../../backup/model/policy.ts'
import { textsByName } from '../fields.ts'
import { route, value } from '../route.ts'

/** See the head of this file. */
export const policyRoutes = {
  backupPolicy: route('GET', '/backup/policy', {
    access: 'administrator',
    scope: 'cluster',
    isForDashboard: true,
    answer: value<{ readonly policy?: PolicyView | undefined }>(),
  }),
  // A daemon that has the route above keeps the fields that are left out, and removes those that are empty.
  scheduleBackups: route('PUT', '/backup/schedule', {
    access: 'administrator',
    scope: 'cluster',
    body: { fields: textsByName },
    destroys: 'the previous schedule, and backups beyond the number to keep',
    reveals: 'all objects, and volumes if asked, to the destination',
  }),
  unscheduleBackups: route('DELETE', '/backup/schedule', {
    access: 'administrator',
    scope: 'cluster',
    destroys: 'the schedule',
  }),
  storedBackups: route('GET', '/backup/list', {
    access: 'administrator',
    scope: 'cluster',
    isForDashboard: true,
    answer: value<{ readonly backups: readonly StoredBackup[] }>(),
  }),
  backUpNow: route('POST', '/backup/now', { access: 'administrator', scope: 'cluster', isForDashboard: true }),
}
