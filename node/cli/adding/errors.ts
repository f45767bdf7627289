// What can go wrong with `shoal add`. Each message names the machine; each remedy says whether anything was changed.
import { defineError } from '../../base/errors.ts'

/** ssh itself has failed, or the connection was lost. */
export const sshFailed = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_SSH_FAILED',
  message: ({ host, reason }) => `${host}: ssh failed: ${reason}`,
  remedy:
    'Check that `ssh HOST true` works. Configure keys, ports and jump hosts in ~/.ssh/config. In scripts, the host key must already be known.',
})

/** ssh has logged in, but the machine runs something else than our commands, or nothing. */
export const loginRunsNothing = defineError<{ host: string; said: string }>({
  code: 'SHOAL_LOGIN_RUNS_NO_COMMANDS',
  message: ({ host, said }) => `${host}: this login cannot run commands: ${said}`,
  remedy:
    'No machine was changed. If the message suggests another user, run `shoal add USER@HOST`. If the password has expired, change it with `ssh HOST` first.',
})

/** The user on the machine cannot become root. */
export const notRoot = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_ADD_NEEDS_ROOT',
  message: ({ host, reason }) => `${host}: cannot become root: ${reason}`,
  remedy:
    'Log in as root, or as a user with full sudo access. If sudo asks for a password, run `shoal add` in a terminal.',
})

/** Shoal does not run on such a machine. */
export const machineUnfit = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_MACHINE_UNFIT',
  message: ({ host, reason }) => `${host}: ${reason}`,
  remedy: 'No machine was changed. Shoal needs Debian 12, Ubuntu 22.04 or later, with systemd, for amd64 or arm64.',
})

/** The machine has the data of a peer, and cannot be taken as a member or as a new machine. */
export const machineOccupied = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_MACHINE_OCCUPIED',
  message: ({ host, reason }) => `${host}: ${reason}`,
  remedy:
    'No machine was changed. On that machine, check `journalctl -u shoal` or run `systemctl restart shoal`. If it was removed from its cluster, run `shoal leave`.',
})

/** Members of several clusters were named. */
export const differentClusters = defineError<{ members: readonly string[] }>({
  code: 'SHOAL_DIFFERENT_CLUSTERS',
  message: ({ members }) => `these machines belong to different clusters: ${members.join(', ')}`,
  remedy: 'No machine was changed. Specify nodes of one cluster only. To move a node, run `shoal leave` on it first.',
})

/** Nobody can make an invitation, and no new cluster is meant. */
export const nobodyInvites = defineError<{ reason: string }>({
  code: 'SHOAL_NOBODY_INVITES',
  message: ({ reason }) => `no full peer is available to create invitations: ${reason}`,
  remedy:
    "No machine was changed. Specify a full peer with --via user@host, or the cluster's kubeconfig context with --context.",
})

/** The name in the machine's options belongs to another one. */
export const nameInUse = defineError<{ host: string; name: string }>({
  code: 'SHOAL_ADD_NAME_IN_USE',
  message: ({ host, name }) => `${host}: its SHOAL_NAME, ${name}, is already used by another node`,
  remedy:
    'No machine was changed. Change or delete SHOAL_NAME in its /etc/default/shoal. If the other node is permanently lost, free the name with `shoal peer remove NAME`.',
})

export { noPackagesForProcessor } from '../installing/errors.ts'

/** A command on the machine has failed. */
export const stepFailed = defineError<{ host: string; step: string; reason: string }>({
  code: 'SHOAL_ADD_STEP_FAILED',
  message: ({ host, step, reason }) => `${host}: could not ${step}: ${reason}`,
  remedy: 'Fix the cause and run the same command again. For details, run `journalctl -u shoal` on that machine.',
})

/** Some machines are not in the cluster; why was said for each. */
export const addUnfinished = defineError<{ hosts: readonly string[] }>({
  code: 'SHOAL_ADD_UNFINISHED',
  message: ({ hosts }) => `not in the cluster: ${hosts.join(', ')}`,
  remedy: 'Run the same command again to resume.',
})

/** The machines have joined, but the closing check has failed. */
export const podNetworkBroken = defineError<{ problems: readonly string[] }>({
  code: 'SHOAL_POD_NETWORK_BROKEN',
  message: ({ problems }) => ['the Pod network does not work:', ...problems].join('\n  '),
  remedy: 'All nodes have joined the cluster. Fix the cause, then run `shoal doctor` to check again.',
})
