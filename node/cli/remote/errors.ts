// Why a command does not work from a machine that is not a peer.
import { defineError } from '../../base/errors.ts'

export const noCluster = defineError<Record<string, never>>({
  code: 'SHOAL_NO_CLUSTER',
  message: () => 'no kubeconfig was found, and no local daemon responds',
  remedy:
    'Create a cluster with `shoal add HOST`, or a local one with `shoal up`. To use an existing cluster, pass --kubeconfig.',
})

/** The person was asked which of two clusters to change, and has named neither. */
export const clusterNotChosen = defineError<{ readonly flags: readonly string[] }>({
  code: 'SHOAL_CLUSTER_NOT_CHOSEN',
  message: ({ flags }) => `no cluster was chosen: pass ${flags.join(' or ')}`,
  remedy: 'Nothing was changed. Run the command again with one of the flags.',
  exitStatus: 2,
})

export const clusterOutOfReach = defineError<{ readonly server: string; readonly reason: string }>({
  code: 'SHOAL_CLUSTER_OUT_OF_REACH',
  message: ({ server, reason }) => `the cluster at ${server} cannot be reached: ${reason}`,
  remedy: 'Check that the node is running and that you can reach its port, or select another node with --server.',
})

export const noRemoteCommands = defineError<{ readonly server: string }>({
  code: 'SHOAL_NO_REMOTE_COMMANDS',
  message: ({ server }) =>
    `the cluster at ${server} does not accept this command through its API: it runs an older Shoal, or is not a Shoal cluster`,
  remedy:
    'Run the command on a node, or upgrade the cluster: run `shoal bundle shoal.tar.gz` here, copy the file to a node, ' +
    'and run `sudo shoal upgrade shoal.tar.gz`. To use another cluster, pass --context.',
})

export const commandForbidden = defineError<{ readonly reason: string }>({
  code: 'SHOAL_COMMAND_FORBIDDEN',
  message: ({ reason }) => reason,
  remedy: 'Use the admin kubeconfig from `shoal add` or `shoal kubeconfig`, or run the command as root on a node.',
})

export const onMachineOnly = defineError<{ readonly command: string; readonly hint: string }>({
  code: 'SHOAL_ON_MACHINE_ONLY',
  message: ({ command, hint }) => `\`shoal ${command}\` works only on a node, not through a kubeconfig. ${hint}`,
  remedy: 'Log in to the node and run the command there as root.',
})

export const wouldLockOut = defineError<{ readonly peer: string }>({
  code: 'SHOAL_WOULD_LOCK_OUT',
  message: ({ peer }) => `your kubeconfig was issued by ${peer}, and you would lose access to the cluster with it`,
  remedy:
    'Nothing was changed. Get a new one from another node with `shoal kubeconfig --merge --server https://NODE:6443`, then try again.',
})

export const scheduleNeedsPeers = defineError<{ readonly folder: string }>({
  code: 'SHOAL_SCHEDULE_NEEDS_PEERS',
  message: ({ folder }) => `scheduled backups run on the nodes, which cannot write to ${folder} on this machine`,
  remedy: 'Specify a bucket. If every full peer has a share mounted at this path, add --on-peers.',
  exitStatus: 2,
})
