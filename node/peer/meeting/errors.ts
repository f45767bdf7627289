// Errors of joining a cluster through a shared folder.
import { defineError } from '../../base/errors.ts'

export const meetingOtherCluster = defineError<{ directory: string; own: string; place: string; other: string }>({
  code: 'SHOAL_MEETING_OTHER_CLUSTER',
  message: ({ directory, own, place, other }) =>
    `${directory} belongs to cluster ${own}, but the meeting place ${place} belongs to cluster ${other}`,
  remedy:
    'Nothing was changed. Start it with the meeting place of its own cluster, or with an empty data directory to join this one as a new node.',
  exitStatus: 78,
})
