// Errors with which the control socket refuses a command.
import { guestOnlyCode, memberStartsCode } from '../base/control.ts'
import { defineError } from '../base/errors.ts'

export const notAMember = defineError<{ name: string }>({
  code: 'SHOAL_NOT_A_MEMBER',
  message: ({ name }) => `${name} does not belong to a cluster yet`,
  remedy: 'Create a cluster with `shoal init`, or join one with `shoal join <invitation>`.',
})

export const memberStarts = defineError<{ name: string }>({
  code: memberStartsCode,
  message: ({ name }) => `${name} is starting: it is loading its state and connecting to the other nodes`,
  remedy: 'Try again in a moment, or use another node. If the error persists, check `journalctl -u shoal`.',
})

export const alreadyMember = defineError<{ name: string }>({
  code: 'SHOAL_ALREADY_A_MEMBER',
  message: ({ name }) => `${name} already belongs to a cluster`,
  remedy: 'To reuse the node, run `shoal leave` on it and start it with an empty data directory.',
})

export const witnessOnly = defineError<{ name: string }>({
  code: 'SHOAL_WITNESS_ONLY',
  message: ({ name }) => `${name} is a witness: it votes, but does not store the cluster's state`,
  remedy: 'Use another node. `shoal status` lists them.',
})

export const guestOnly = defineError<{ name: string; able: string }>({
  code: guestOnlyCode,
  message: ({ name, able }) => `${name} is a guest, which is not allowed to do this; run the command on ${able}`,
  remedy: 'Use any full peer; `shoal status` lists them. To make this node a full peer, run `shoal peer trust NAME` there.',
})

export const noFullPeer = defineError<{ why: string }>({
  code: 'SHOAL_NO_FULL_PEER',
  message: ({ why }) => `this node needs a full peer to leave the cluster, but none responds: ${why}`,
  remedy: 'Try again when a full peer is reachable. If the cluster no longer exists, stop the daemon and empty its data directory.',
})

export const noHolder = defineError<{ why: string }>({
  code: 'SHOAL_NO_HOLDER',
  message: ({ why }) => `this node must forward the command to a full peer, but none responds: ${why}`,
  remedy: "Nothing was changed. Check this node's connections with `shoal doctor`. `shoal status` lists the full peers.",
})

export const noSuchClaim = defineError<{ claim: string }>({
  code: 'SHOAL_NO_SUCH_CLAIM',
  message: ({ claim }) => `there is no volume ${claim}`,
  remedy: 'Name it as PROJECT/VOLUME or NAMESPACE/CLAIM. `shoal volume list` shows all volumes.',
})

export const noLocalVolume = defineError<{ claim: string }>({
  code: 'SHOAL_NO_LOCAL_VOLUME',
  message: ({ claim }) => `${claim} has no local volume, so there is nothing to abandon`,
  remedy: '`shoal volume list` shows its status.',
})

export const noOwnVolume = defineError<{ claim: string; isBound: boolean }>({
  code: 'SHOAL_NO_OWN_VOLUME',
  message: ({ claim, isBound }) =>
    isBound
      ? `the volume of ${claim} was not created by Shoal: its data is in external storage`
      : `${claim} has no volume yet`,
  remedy:
    'A local-path volume is created when its first container starts. ' +
    "Back up external volumes with your storage system's tools, such as VolumeSnapshots.",
})

export const volumeInUse = defineError<{ claim: string; pods: readonly string[] }>({
  code: 'SHOAL_VOLUME_IN_USE',
  message: ({ claim, pods }) => `the volume of ${claim} is used by ${pods.join(', ')}`,
  remedy:
    'Stop its containers (`shoal stop`, or `kubectl scale --replicas=0`), restore the volume, and start them again. ' +
    'Nothing was changed.',
})

export const peerHoldsVolumes = defineError<{ peer: string; claims: readonly string[] }>({
  code: 'SHOAL_PEER_HOLDS_VOLUMES',
  message: ({ peer, claims }) => `${peer} has data that no other node has: the volumes of ${claims.join(', ')}`,
  remedy: 'The node has not left, because these volumes cannot be moved. Back them up or delete them '
    + '(`shoal volume list`, `shoal volume delete`, `kubectl get pv`), or recover them from a copy '
    + '(`shoal volume recover`). Delete one that is set aside with `shoal volume discard`. '
    + 'For a host folder, copy it to another node and pin its service there, or deploy the '
    + 'project without it. With --force, the node leaves anyway: the data stays on its disk, where Pods cannot use it.',
})

export const peerLives = defineError<{ peer: string }>({
  code: 'SHOAL_PEER_LIVES',
  message: ({ peer }) => `${peer} is alive, or was a few seconds ago`,
  remedy: 'Nothing was changed. Run `shoal leave` on that node, which moves its Pods and volumes first. Otherwise, wait until `shoal status` shows it as dead, or add --force.',
})

export const removesItself = defineError<{ peer: string }>({
  code: 'SHOAL_REMOVES_ITSELF',
  message: ({ peer }) => `${peer} cannot remove itself`,
  remedy: 'Nothing was changed. Run `shoal leave` on this node, or run this command on another. In a `shoal up` cluster, select another node with --peer.',
})

export const volumePeerLives = defineError<{ claim: string; peer: string }>({
  code: 'SHOAL_VOLUME_PEER_LIVES',
  message: ({ claim, peer }) => `the volume of ${claim} is on ${peer}, which is alive and still has the data`,
  remedy: 'Nothing was changed. Copy the data first, then add --force to abandon the volume.',
})

export const keysNotLost = defineError<{ holders: readonly string[] }>({
  code: 'SHOAL_KEYS_NOT_LOST',
  message: ({ holders }) => `the cluster's signing keys are not lost: ${holders.join(', ')} can decrypt them`,
  remedy: 'No action is needed. A node that has the keys shares them with the voters automatically.',
})

export const needsAdminCertificate = defineError<{ what: string }>({
  code: 'SHOAL_NEEDS_ADMIN_CERTIFICATE',
  message: ({ what }) => `${what} would give access that outlasts the revocation of your credential`,
  remedy: 'Use the admin kubeconfig from `shoal add` or `shoal kubeconfig`, or run the command as root on a node.',
})
