// Errors with which the control socket refuses a command.
import { guestOnlyCode, memberStartsCode } from '../base/control.ts'
import { defineError } from '../base/errors.ts'

export const notAMember = defineError<{ name: string }>({
  code: 'SHOAL_NOT_A_MEMBER',
  message: ({ name }) => `${name} does not belong to a cluster yet`,
  remedy: 'Make one with `shoal init`, or join one with `shoal join <invitation>`.',
})

export const memberStarts = defineError<{ name: string }>({
  code: memberStartsCode,
  message: ({ name }) => `${name} is starting: it reads its state and looks for the other peers`,
  remedy: 'Ask again in a moment, or another peer. If it stays so, its log says what it waits for (`journalctl -u shoal`).',
})

export const alreadyMember = defineError<{ name: string }>({
  code: 'SHOAL_ALREADY_A_MEMBER',
  message: ({ name }) => `${name} belongs to a cluster already`,
  remedy: 'To make it a new peer, let it leave (`shoal leave`) and start it on an empty data directory.',
})

export const witnessOnly = defineError<{ name: string }>({
  code: 'SHOAL_WITNESS_ONLY',
  message: ({ name }) => `${name} is a witness: it votes, and holds no state to serve this from`,
  remedy: 'Ask another peer; `shoal status` names them.',
})

export const guestOnly = defineError<{ name: string; able: string }>({
  code: guestOnlyCode,
  message: ({ name, able }) => `${name} is a guest, which is not trusted with this; run the command on ${able}`,
  remedy: 'Any other full peer does it as well; `shoal status` shows them. `shoal peer trust NAME` there makes this machine one, too.',
})

export const noFullPeer = defineError<{ why: string }>({
  code: 'SHOAL_NO_FULL_PEER',
  message: ({ why }) => `this machine does not hold the state and leaves through a full peer, and none answers: ${why}`,
  remedy: 'Try again when one is in reach. If the cluster is gone for good, end the daemon and empty its data directory.',
})

export const noHolder = defineError<{ why: string }>({
  code: 'SHOAL_NO_HOLDER',
  message: ({ why }) => `this machine passes the command on to one that holds the state, and none answers: ${why}`,
  remedy: 'Nothing was done. `shoal doctor` says whether this machine is cut off; `shoal status` shows which machines hold the state.',
})

export const noSuchClaim = defineError<{ claim: string }>({
  code: 'SHOAL_NO_SUCH_CLAIM',
  message: ({ claim }) => `there is no claim ${claim}`,
  remedy: 'Write it as <namespace>/<claim>; `shoal volume list` shows them.',
})

export const noLocalVolume = defineError<{ claim: string }>({
  code: 'SHOAL_NO_LOCAL_VOLUME',
  message: ({ claim }) => `the claim ${claim} has no volume that lies on one peer alone: there is nothing to give up`,
  remedy: 'See `kubectl describe pvc` for what it waits for.',
})

export const noOwnVolume = defineError<{ claim: string; isBound: boolean }>({
  code: 'SHOAL_NO_OWN_VOLUME',
  message: ({ claim, isBound }) => (isBound ? `the volume of the claim ${claim} was not made by Shoal: its content is where the storage system has it` : `the claim ${claim} has no volume yet`),
  remedy: 'A claim of the class local-path gets its volume with its first Pod. What a storage system has is saved with its own means, such as its VolumeSnapshots.',
})

export const volumeInUse = defineError<{ claim: string; pods: readonly string[] }>({
  code: 'SHOAL_VOLUME_IN_USE',
  message: ({ claim, pods }) => `the volume of ${claim} is used by ${pods.join(', ')}`,
  remedy: 'End its Pods first (`kubectl scale --replicas=0`), restore it, and start them again. Nothing was changed.',
})

export const peerHoldsVolumes = defineError<{ peer: string; claims: readonly string[] }>({
  code: 'SHOAL_PEER_HOLDS_VOLUMES',
  message: ({ peer, claims }) => `${peer} has data that no other peer has: the volumes of ${claims.join(', ')}`,
  remedy: 'It has not left. These cannot be moved: save or delete them (`shoal volume list`, `kubectl get pv`), or go on from a last copy (`shoal volume recover`). Or add --force to leave all the same: what is left stays on its disk, out of reach of all Pods.',
})

export const peerLives = defineError<{ peer: string }>({
  code: 'SHOAL_PEER_LIVES',
  message: ({ peer }) => `${peer} is alive, or was a few seconds ago`,
  remedy: 'Nothing was changed. `shoal leave` on that machine lets it go in good order: its Pods move first, and volumes are looked after. Otherwise wait until `shoal status` calls it dead, or add --force.',
})

export const removesItself = defineError<{ peer: string }>({
  code: 'SHOAL_REMOVES_ITSELF',
  message: ({ peer }) => `${peer} was asked to remove itself, and a removed peer cannot finish that`,
  remedy: 'Nothing was changed. Run `shoal leave` on this machine, or this command on another one. In a cluster of `shoal up`, name another one with --peer.',
})

export const volumePeerLives = defineError<{ claim: string; peer: string }>({
  code: 'SHOAL_VOLUME_PEER_LIVES',
  message: ({ claim, peer }) => `the volume of ${claim} lies on ${peer}, which is alive: its data is there`,
  remedy: 'Nothing was changed. Copy the data first; then add --force to give it up all the same.',
})

export const keysNotLost = defineError<{ holders: readonly string[] }>({
  code: 'SHOAL_KEYS_NOT_LOST',
  message: ({ holders }) => `the keys that the cluster signs by are not lost: ${holders.join(', ')} can open them`,
  remedy: 'Nothing was changed, and nothing needs to be: a peer that has the keys gives them to the voters.',
})

export const needsAdminCertificate = defineError<{ what: string }>({
  code: 'SHOAL_NEEDS_ADMIN_CERTIFICATE',
  message: ({ what }) => `${what} would give access that outlasts the revocation of your credential`,
  remedy: 'Use the admin kubeconfig from `shoal add` or `shoal kubeconfig`, or run the command as root on a peer.',
})
