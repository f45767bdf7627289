// What people are told whose claim cannot come back or move as they ask.
import { defineError } from '../../base/errors.ts'

export const volumesNeedUpgrade = defineError({
  code: 'SHOAL_VOLUMES_NEED_UPGRADE',
  message: () => 'some nodes run a version of Shoal that cannot move volumes or recover them from copies',
  remedy: 'Nothing was changed. Upgrade all nodes with `shoal upgrade`.',
})

export const noSuchPlace = defineError<{ peer: string; peers: readonly string[] }>({
  code: 'SHOAL_NO_SUCH_PLACE',
  message: ({ peer, peers }) =>
    `there is no node ${peer} that can receive the volume; available nodes: ${peers.join(', ')}`,
  remedy: 'Nothing was changed. Specify an available node, or omit --to to let the scheduler choose.',
})

export const volumeChanged = defineError<{ claim: string }>({
  code: 'SHOAL_VOLUME_CHANGED',
  message: ({ claim }) => `${claim} now has a different volume`,
  remedy: 'Nothing was changed. Check its current volume with `shoal volume copies`.',
})

export const notSetAside = defineError<{ volume: string }>({
  code: 'SHOAL_NOT_SET_ASIDE',
  message: ({ volume }) => `${volume} is not a set-aside volume, or is being put back into use`,
  remedy:
    'Nothing was changed. `shoal volume list` shows the set-aside volumes. ' +
    'To delete a volume that is in use, run `shoal undeploy --volumes` or `kubectl delete pvc`.',
})

export const peerHoldsLastCopies = defineError<{ peer: string; claims: readonly string[] }>({
  code: 'SHOAL_PEER_HOLDS_LAST_COPIES',
  message: ({ peer, claims }) => `${peer} has data that no other node has: ${claims.join(', ')}`,
  remedy:
    'Nothing was changed. Start the node and run `shoal volume recover`, or discard its set-aside volumes (`shoal volume list`). If the node is permanently lost or stolen, add --force.',
})

export const volumeBusy = defineError<{ claim: string; reason: string }>({
  code: 'SHOAL_VOLUME_BUSY',
  message: ({ claim, reason }) => `the volume of ${claim} ${reason}`,
  remedy: 'Wait for the move or recovery to finish (`shoal volume list`), then run the command again.',
})
