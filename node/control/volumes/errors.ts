// What people are told whose claim cannot come back or move as they ask.
import { defineError } from '../../base/errors.ts'

export const volumesNeedUpgrade = defineError({
  code: 'SHOAL_VOLUMES_NEED_UPGRADE',
  message: () => 'not all peers run a Shoal that can move volumes or fill them from copies',
  remedy: 'Nothing was changed. Bring them all to this version: `shoal upgrade`.',
})

export const noSuchPlace = defineError<{ peer: string; peers: readonly string[] }>({
  code: 'SHOAL_NO_SUCH_PLACE',
  message: ({ peer, peers }) => `there is no peer ${peer} that could get the volume; there are ${peers.join(', ')}`,
  remedy: 'Nothing was changed. Name one of these, or leave --to out: the scheduler chooses then.',
})

export const volumeChanged = defineError<{ claim: string }>({
  code: 'SHOAL_VOLUME_CHANGED',
  message: ({ claim }) => `the claim ${claim} has got another volume meanwhile`,
  remedy: 'Nothing was changed. See what it has now: `shoal volume copies`.',
})

export const notSetAside = defineError<{ volume: string }>({
  code: 'SHOAL_NOT_SET_ASIDE',
  message: ({ volume }) => `${volume} is no volume that is set aside, or its claim is just going back to it`,
  remedy:
    'Nothing was changed. `shoal volume list` shows those that are. A volume that a claim has is deleted with its claim.',
})

export const peerHoldsLastCopies = defineError<{ peer: string; claims: readonly string[] }>({
  code: 'SHOAL_PEER_HOLDS_LAST_COPIES',
  message: ({ peer, claims }) => `${peer} has data that no other peer has: ${claims.join(', ')}`,
  remedy:
    'Nothing was changed. Bring it back for `shoal volume recover`, or discard what is set aside (`shoal volume list`). If it is gone for good, or in other hands, add --force.',
})

export const volumeBusy = defineError<{ claim: string; reason: string }>({
  code: 'SHOAL_VOLUME_BUSY',
  message: ({ claim, reason }) => `the volume of ${claim} ${reason}`,
  remedy: 'Wait until the move or recovery has ended (`shoal volume list`), and run the command again.',
})
