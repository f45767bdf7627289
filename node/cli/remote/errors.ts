// Why a command does not work from a machine that is not a peer.
import { defineError } from '../../base/errors.ts'

export const noCluster = defineError<Record<string, never>>({
  code: 'SHOAL_NO_CLUSTER',
  message: () => 'there is no kubeconfig here, and no daemon on this machine answers',
  remedy:
    '`shoal add HOST` makes a cluster and fetches its kubeconfig; `shoal up` makes one on this machine; --kubeconfig names one that you have.',
})

export const clusterOutOfReach = defineError<{ readonly server: string; readonly reason: string }>({
  code: 'SHOAL_CLUSTER_OUT_OF_REACH',
  message: ({ server, reason }) => `the cluster at ${server} cannot be reached: ${reason}`,
  remedy:
    'Check that this peer runs and that its port is open to you. Any other peer does as well: name it with --server.',
})

export const noRemoteCommands = defineError<{ readonly server: string }>({
  code: 'SHOAL_NO_REMOTE_COMMANDS',
  message: ({ server }) =>
    `the cluster at ${server} does not accept this command through its API: it runs an older Shoal, or is not a Shoal cluster`,
  remedy:
    'Run the command on a peer, or upgrade the cluster once from there: `shoal bundle shoal.tar.gz` here, copy the file to a peer, ' +
    'and run `sudo shoal upgrade shoal.tar.gz`. To use another cluster, pass --context.',
})

export const commandForbidden = defineError<{ readonly reason: string }>({
  code: 'SHOAL_COMMAND_FORBIDDEN',
  message: ({ reason }) => reason,
  remedy: 'Use the admin kubeconfig from `shoal add` or `shoal kubeconfig`, or run the command as root on a peer.',
})

export const onMachineOnly = defineError<{ readonly command: string; readonly hint: string }>({
  code: 'SHOAL_ON_MACHINE_ONLY',
  message: ({ command, hint }) =>
    `\`shoal ${command}\` works only on a machine of the cluster, and not through a kubeconfig. ${hint}`,
  remedy: 'Log in to that machine and run the command there as root.',
})

export const wouldLockOut = defineError<{ readonly peer: string }>({
  code: 'SHOAL_WOULD_LOCK_OUT',
  message: ({ peer }) => `your kubeconfig was issued by ${peer}, and you would lose access to the cluster with it`,
  remedy:
    'Nothing was changed. Get a new one from another peer with `shoal kubeconfig --merge --server https://PEER:6443`, then try again.',
})

export const scheduleNeedsPeers = defineError<{ readonly folder: string }>({
  code: 'SHOAL_SCHEDULE_NEEDS_PEERS',
  message: ({ folder }) => `the peers make scheduled backups themselves, and cannot write to ${folder} on this machine`,
  remedy: 'Name a bucket. If every full peer has mounted a share at this path, add --on-peers.',
  exitStatus: 2,
})
