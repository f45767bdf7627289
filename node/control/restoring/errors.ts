// Why a restore or a backup is refused for the sake of another cluster.
import { defineError } from '../../base/errors.ts'

/** Only for a command that can ask its user. */
export const originalResponds = defineError<{ readonly endpoint: string }>({
  code: 'SHOAL_ORIGINAL_RESPONDS',
  message: ({ endpoint }) => `the cluster that made this backup seems to be running: ${endpoint} responds`,
  remedy: 'Use --rehearse to keep this cluster passive, or --replace to take over from that one.',
})

/** The cluster must not become passive, or could not stay so. */
export const cannotRehearse = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CANNOT_REHEARSE',
  message: ({ reason }) => `this cluster cannot rehearse the restore: ${reason}`,
  remedy: 'Nothing was changed. A rehearsal makes the whole cluster passive, so use a new one, such as `shoal up`.',
})

/** Its backups would be mistaken for the original's. */
export const noBackupsInRehearsal = defineError<Record<never, never>>({
  code: 'SHOAL_NO_BACKUPS_IN_REHEARSAL',
  message: () => 'this cluster is a rehearsal, and makes no backups',
  remedy: 'Back up the original cluster instead. If this one is to replace it, run `shoal promote` first.',
})
