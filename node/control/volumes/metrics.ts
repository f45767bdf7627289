// What every full peer says of all volumes that Shoal made, wherever they lie. `node` is the peer that has the volume.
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
  'Holders that get no copy of a volume, and copies of it that are damaged.',
  ofVolumes,
)

export const deletedBytes = gauge(
  'shoal_deleted_volumes_bytes',
  'What a peer keeps of deleted volumes, for `shoal undo`.',
  ['node'],
)
