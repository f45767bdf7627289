// What every full peer says of backups and of all volumes that Shoal made. `node` is the peer that has the volume.
import { gauge } from '../../base/metrics.ts'

const ofVolumes = ['namespace', 'persistentvolumeclaim', 'node'] as const

export const volumeBytes = gauge(
  'shoal_volume_size_bytes',
  'What the folder of a volume holds. Every full peer tells of all volumes.',
  ofVolumes,
)

export const copyAge = gauge(
  'shoal_volume_copy_age_seconds',
  'Age of the newest whole copy of a volume; absent while there is none.',
  ofVolumes,
)

export const copyOverdue = gauge(
  'shoal_volume_copy_overdue',
  '1 if the copy of a volume is overdue, else 0; absent for volumes without copies.',
  ofVolumes,
)

export const copyProblems = gauge(
  'shoal_volume_copy_problems',
  'Holders that get no copy of a volume, and copies of it that are damaged or failed their trial restore.',
  ofVolumes,
)

export const copyDailyBytes = gauge(
  'shoal_volume_copy_daily_bytes',
  'What the copies of a volume send in a day, at their recent rate; absent before the second copy.',
  ofVolumes,
)

export const deletedBytes = gauge(
  'shoal_deleted_volumes_bytes',
  'What a peer keeps of deleted volumes, for `shoal undo`.',
  ['node'],
)

export const copyTrialAge = gauge(
  'shoal_volume_copy_trial_age_seconds',
  'Time since a copy of a volume last passed a trial restore; absent until one has.',
  ofVolumes,
)

export const volumeRecovered = gauge(
  'shoal_volume_recovered',
  '1 if a volume was recovered from a copy and the volume that it replaced is still set aside, else 0.',
  ofVolumes,
)

export const backupAge = gauge(
  'shoal_backup_age_seconds',
  'Age of the newest scheduled backup; absent while there is none.',
  [],
)

export const backupFailed = gauge(
  'shoal_backup_failed',
  '1 if the last scheduled backup failed or lacks volumes or images, else 0; absent without a schedule.',
  [],
)

export const backupOverdue = gauge('shoal_backup_overdue', '1 if the scheduled backup is overdue, else 0.', [])

export const backupTrialAge = gauge(
  'shoal_backup_trial_age_seconds',
  'Time since a scheduled backup last passed a trial restore; absent until one has.',
  [],
)

export const backupTrialFailed = gauge(
  'shoal_backup_trial_failed',
  '1 if the last trial restore of a scheduled backup failed, else 0.',
  [],
)
