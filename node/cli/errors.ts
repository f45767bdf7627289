// What can go wrong for the one who types a command. The texts are the interface: cause first, then the remedy.
import { defineError } from '../base/errors.ts'

export const namespacesForbidden = defineError<{ reason: string }>({
  code: 'SHOAL_NAMESPACES_FORBIDDEN',
  message: ({ reason }) => `this machine does not allow unprivileged user namespaces: ${reason}`,
  remedy:
    'Run as root, or ask an administrator to install the package uidmap, give you a range in /etc/subuid and /etc/subgid, and ' +
    'set kernel.unprivileged_userns_clone=1 (Debian), kernel.apparmor_restrict_unprivileged_userns=0 (Ubuntu), user.max_user_namespaces above 0 (everywhere).',
})

export const yardFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_UP_FAILED',
  message: ({ step, reason }) => `could not ${step}: ${reason}`,
  remedy: 'Check the logs in the folder that `shoal where home` prints. To clean up, run `shoal down`.',
})

export const bundleFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_BUNDLE_FAILED',
  message: ({ step, reason }) => `could not ${step}: ${reason}`,
  remedy: 'Run `apt-get update`, then try again. This machine needs network access, and the same OS release and architecture as the target machines.',
})

export const installFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_INSTALL_FAILED',
  message: ({ step, reason }) => `${step} failed: ${reason}`,
  remedy: 'The files are installed. Check `systemctl status shoal shoal-containerd` and `journalctl -u shoal`, then run `shoal install` again.',
})

export const installedByApt = defineError<Record<string, never>>({
  code: 'SHOAL_INSTALLED_BY_APT',
  message: () => 'Shoal was installed as a Debian package, whose files only dpkg may change',
  remedy: 'Nothing was changed. Run `shoal bundle --deb shoal.deb` and `apt install ./shoal.deb`, or run `apt remove shoal` first. Your data is kept.',
})

export const updateUndone = defineError<Record<string, never>>({
  code: 'SHOAL_UPDATE_UNDONE',
  message: () => 'the new version of the daemon did not start; the previous version is running again',
  remedy: 'Pods were not affected. Check `journalctl -u shoal` for the cause.',
})

export const upgradeWentBack = defineError<{ version: string; why: string }>({
  code: 'SHOAL_UPGRADE_WENT_BACK',
  message: ({ version, why }) => `the upgrade to ${version} was rolled back (${why})`,
  remedy: 'Pods were not affected. Find the failed node with `shoal upgrade --status`, and check `journalctl -u shoal` there.',
})

export const notUp = defineError<{ home: string }>({
  code: 'SHOAL_NOT_UP',
  message: ({ home }) => `no local cluster is running in ${home}`,
  remedy: 'Start one with `shoal up`, or specify another folder with --home.',
})

export const subnetTaken = defineError<{ network: string; route: string }>({
  code: 'SHOAL_SUBNET_TAKEN',
  message: ({ network, route }) => `this cluster's network ${network} was taken while it was stopped (${route})`,
  remedy: 'Stop whatever uses that network. A device named shoal-… belongs to another `shoal up` cluster. Or delete this cluster with `shoal down --purge` and start again.',
})

export const madeOtherwise = defineError<{ asked: string; made: string }>({
  code: 'SHOAL_MADE_OTHERWISE',
  message: ({ asked, made }) => `${asked}: this cluster was created ${made}`,
  remedy: 'Omit the option, create another cluster with --home, or delete this one with `shoal down --purge`.',
  exitStatus: 2,
})

export const needsRoot = defineError<{ flag: string }>({
  code: 'SHOAL_TUNNEL_NEEDS_ROOT',
  message: ({ flag }) => `${flag} needs a tunnel between the nodes, which requires root`,
  remedy: 'Run the same command as root, or omit the option.',
  exitStatus: 2,
})

export const demoNeedsOneNetwork = defineError<{ home: string }>({
  code: 'SHOAL_DEMO_NEEDS_ONE_NETWORK',
  message: ({ home }) => `the demo needs a load balancer address, which the cluster in ${home} lacks because it uses --homes`,
  remedy: 'Run the demo on a cluster created without --homes. On this one, use `shoal machine` to simulate faults.',
  exitStatus: 2,
})

export const upUnfinished = defineError<{ home: string }>({
  code: 'SHOAL_UP_UNFINISHED',
  message: ({ home }) => `the cluster in ${home} is not ready: \`shoal up\` is still running, or was interrupted`,
  remedy: 'Wait for it to finish, or run `shoal up` again to resume.',
})

export const notOurs = defineError<{ folder: string; entry: string }>({
  code: 'SHOAL_NOT_A_HOME',
  message: ({ folder, entry }) => `${folder} is not the folder of a \`shoal up\` cluster: it contains ${entry}, which Shoal did not create; nothing was removed`,
  remedy: "Specify the cluster's folder with --home. `shoal where home` prints the default.",
  exitStatus: 2,
})

/** Removing the folder would empty that file system. */
export const mountInHome = defineError<{ mount: string }>({
  code: 'SHOAL_MOUNT_IN_HOME',
  message: ({ mount }) => `a file system is mounted at ${mount}; the cluster is stopped, but nothing was removed`,
  remedy: 'Unmount it, and run the command again.',
  exitStatus: 1,
})

export const daemonUnreachable = defineError<{ socket: string; reason: string }>({
  code: 'SHOAL_DAEMON_UNREACHABLE',
  message: ({ socket, reason }) => `cannot connect to the daemon at ${socket}: ${reason}`,
  remedy: 'Start it with `systemctl start shoal` or `shoal up`, or specify its data directory with --data-dir.',
})

export const clusterStopped = defineError<{ home: string }>({
  code: 'SHOAL_CLUSTER_STOPPED',
  message: ({ home }) => `the cluster in ${home} is stopped`,
  remedy: 'Start it with `shoal up`. Its data is kept.',
})

export const daemonStarts = defineError<Record<string, never>>({
  code: 'SHOAL_DAEMON_STARTS',
  message: () => 'the daemon on this node is still starting',
  remedy: 'Try again in a moment. If the error persists, check `journalctl -u shoal`.',
})

export const daemonForbidden = defineError<{ socket: string }>({
  code: 'SHOAL_DAEMON_FORBIDDEN',
  message: ({ socket }) => `${socket} may be opened only by the user who runs the daemon`,
  remedy: 'Run the same command as root (`sudo shoal …`) or as that user, or specify a kubeconfig with --kubeconfig.',
})

export const keysWouldBeLost = defineError<{ chosen: string; holders: readonly string[] }>({
  code: 'SHOAL_KEYS_WOULD_BE_LOST',
  message: ({ chosen, holders }) =>
    `${chosen} can recover the cluster, but no surviving node can decrypt its signing keys` +
    (holders.length === 0 ? '' : `; ${holders.join(', ')} could decrypt them`),
  remedy:
    'Attach the disk of one of these nodes to any machine, start the daemon with its complete data directory, and recover again. ' +
    'If all of these disks are lost, add --new-keys, then create new kubeconfigs and invitations.',
})

export const requestRefused = defineError<{ message: string; code?: string }>({
  code: 'SHOAL_REQUEST_REFUSED',
  message: ({ message }) => message,
  remedy: 'If the cause is unclear, check the cluster with `shoal status`.',
})

export const badArgument = defineError<{ argument: string; expected: string }>({
  code: 'SHOAL_BAD_ARGUMENT',
  message: ({ argument, expected }) => `${argument}: expected ${expected}`,
  remedy: 'See `shoal <command> --help`.',
  exitStatus: 2,
})

export const badKubeconfig = defineError<{ file: string; reason: string }>({
  code: 'SHOAL_BAD_KUBECONFIG',
  message: ({ file, reason }) => `the kubeconfig ${file} cannot be used: ${reason}`,
  remedy: 'Use --kubeconfig or KUBECONFIG to select a kubeconfig whose current context has a server and credentials. To get one, run `shoal kubeconfig` on a node.',
  exitStatus: 2,
})

export const programMissing = defineError<{ program: string; package: string }>({
  code: 'SHOAL_PROGRAM_MISSING',
  message: ({ program, package: name }) => `${program} is not installed (Debian package ${name})`,
  remedy: 'Install the Debian package, or run Shoal through its launcher ./shoal, which installs it.',
})

export const notReady = defineError<{ what: string; seconds: number; hint: string }>({
  code: 'SHOAL_NOT_READY',
  message: ({ what, seconds, hint }) => `${what} within ${seconds} s: ${hint}`,
  remedy: "Check `shoal status` and the daemons' logs.",
})

export const stillGoing = defineError<{ readonly objects: readonly string[] }>({
  code: 'SHOAL_STILL_GOING',
  message: ({ objects }) => `${objects.join(', ')} is still being deleted, so it cannot be restored yet`,
  remedy: 'Try again when it is gone. `kubectl get KIND NAME -o yaml` shows the finalizers or namespace conditions that block the deletion.',
})

export const moveUndone = defineError<{ name: string; why: string }>({
  code: 'SHOAL_MOVE_UNDONE',
  message: ({ name, why }) => `${name || 'a node'} could not switch, so the cluster is back on VXLAN: ${why}`,
  remedy: "Check that node's log, then run the command again. If the node is permanently lost, remove it with `shoal peer remove`.",
})

export const moveStuck = defineError<{ name: string; why: string }>({
  code: 'SHOAL_MOVE_STUCK',
  message: ({ name, why }) => `the switch between VXLAN and the tunnel is waiting for ${name || 'a node'}: ${why}`,
  remedy: 'The cluster keeps working. Start or remove that node, then run `shoal overlay` again.',
})

export const flagUnsupported = defineError<{ flag: string; reason: string }>({
  code: 'SHOAL_FLAG_UNSUPPORTED',
  message: ({ flag, reason }) => `${flag} is not supported: ${reason}`,
  remedy: 'Nothing was done. See `shoal <command> --help`.',
  exitStatus: 2,
})

export const needsClone = defineError<{ command: string }>({
  code: 'SHOAL_NEEDS_CLONE',
  message: ({ command }) => `\`shoal ${command}\` needs a clone of the repository, because its files are not installed`,
  remedy: 'Clone the repository, and run the command there with `./shoal`.',
})
