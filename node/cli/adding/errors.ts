// What can go wrong with `shoal add`. Each message names the machine; each remedy says whether anything was changed.
import { defineError } from '../../base/errors.ts'

/** ssh itself has failed, or the connection was lost. */
export const sshFailed = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_SSH_FAILED',
  message: ({ host, reason }) => `${host}: ssh failed: ${reason}`,
  remedy:
    'Make `ssh HOST true` work; keys, ports and jump hosts belong in ~/.ssh/config. Without a terminal the key of the host must be known already.',
})

/** ssh has logged in, but the machine runs something else than our commands, or nothing. */
export const loginRunsNothing = defineError<{ host: string; said: string }>({
  code: 'SHOAL_LOGIN_RUNS_NO_COMMANDS',
  message: ({ host, said }) => `${host}: this login runs no commands: ${said}`,
  remedy:
    'No machine was changed. If the machine names another user, run `shoal add USER@HOST`. If the password has expired, change it with `ssh HOST` first.',
})

/** The user on the machine cannot become root. */
export const notRoot = defineError<{ host: string; reason: string }>({
  code: 'SHOAL_ADD_NEEDS_ROOT',
  message: ({ host, reason }) => `${host}: cannot become root: ${reason}`,
  remedy:
    'Log in as root, or as a user who may run every command by sudo. If sudo asks for a password, run `shoal add` in a terminal.',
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
    'No machine was changed. There, `journalctl -u shoal` says what the daemon waits for, `systemctl restart shoal` starts it anew, and `shoal leave` frees a removed peer.',
})

/** Members of several clusters were named. */
export const differentClusters = defineError<{ members: readonly string[] }>({
  code: 'SHOAL_DIFFERENT_CLUSTERS',
  message: ({ members }) => `these machines belong to different clusters: ${members.join(', ')}`,
  remedy: 'No machine was changed. Name members of one cluster only. To move a machine, run `shoal leave` on it first.',
})

/** Nobody can make an invitation, and no new cluster is meant. */
export const nobodyInvites = defineError<{ reason: string }>({
  code: 'SHOAL_NOBODY_INVITES',
  message: ({ reason }) => `no full peer to make invitations: ${reason}`,
  remedy:
    'No machine was changed. Name a full peer of the cluster with --via user@host, or its kubeconfig context with --context.',
})

/** The name in the machine's options belongs to another one. */
export const nameInUse = defineError<{ host: string; name: string }>({
  code: 'SHOAL_ADD_NAME_IN_USE',
  message: ({ host, name }) => `${host}: its SHOAL_NAME, ${name}, is the name of another machine`,
  remedy:
    'No machine was changed. Change or delete that line in its /etc/default/shoal; if the other machine is gone for good, `shoal peer remove NAME` frees the name.',
})

export { noPackagesForProcessor } from '../installing/errors.ts'

/** A command on the machine has failed. */
export const stepFailed = defineError<{ host: string; step: string; reason: string }>({
  code: 'SHOAL_ADD_STEP_FAILED',
  message: ({ host, step, reason }) => `${host}: could not ${step}: ${reason}`,
  remedy: 'Remove the cause, and run the same command again; `journalctl -u shoal` on that machine may say more.',
})

/** Some machines are not in the cluster; why was said for each. */
export const addUnfinished = defineError<{ hosts: readonly string[] }>({
  code: 'SHOAL_ADD_UNFINISHED',
  message: ({ hosts }) => `not in the cluster: ${hosts.join(', ')}`,
  remedy: 'Run the same command again: it goes on where it stopped.',
})

/** The machines have joined, but the closing check has failed. */
export const podNetworkBroken = defineError<{ problems: readonly string[] }>({
  code: 'SHOAL_POD_NETWORK_BROKEN',
  message: ({ problems }) => ['the Pod network does not work:', ...problems].join('\n  '),
  remedy: 'All machines have joined the cluster. Fix the cause, then run `shoal doctor` to check again.',
})
