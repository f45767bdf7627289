// What can go wrong for the one who types a command. The texts are the interface: cause first, then the remedy.
import { defineError } from '../base/errors.ts'

export const namespacesForbidden = defineError<{ reason: string }>({
  code: 'SHOAL_NAMESPACES_FORBIDDEN',
  message: ({ reason }) => `this machine does not let an ordinary user make a user namespace: ${reason}`,
  remedy:
    'Run as root, or let an administrator allow it: install the package uidmap, give the user a range in /etc/subuid and /etc/subgid, ' +
    'set kernel.unprivileged_userns_clone=1 (Debian), kernel.apparmor_restrict_unprivileged_userns=0 (Ubuntu), user.max_user_namespaces above 0 (everywhere).',
})

export const yardFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_UP_FAILED',
  message: ({ step, reason }) => `could not ${step}: ${reason}`,
  remedy: 'The logs lie in the home folder that `shoal up` printed; `shoal down` removes what was started.',
})

export const bundleFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_BUNDLE_FAILED',
  message: ({ step, reason }) => `could not ${step}: ${reason}`,
  remedy: "Make the bundle on a machine with a network, after `apt-get update`, and with the release and processor type of the machines that it is for.",
})

export const installFailed = defineError<{ step: string; reason: string }>({
  code: 'SHOAL_INSTALL_FAILED',
  message: ({ step, reason }) => `${step} failed: ${reason}`,
  remedy: 'Files are in place; `systemctl status shoal shoal-containerd` and `journalctl -u shoal` say more. `shoal install` may be run again.',
})

export const installedByApt = defineError<Record<string, never>>({
  code: 'SHOAL_INSTALLED_BY_APT',
  message: () => 'Shoal came to this machine as a Debian package, whose files only dpkg may change',
  remedy: 'Nothing was changed. Make a newer package (`shoal bundle --deb shoal.deb`) and `apt install ./shoal.deb`, or `apt remove shoal` first; data stays.',
})

export const updateUndone = defineError<Record<string, never>>({
  code: 'SHOAL_UPDATE_UNDONE',
  message: () => 'the daemon did not come back in its new version; the old one is in its place again, and runs',
  remedy: 'Pods were not touched. `journalctl -u shoal` says what kept the new version from starting.',
})

export const upgradeWentBack = defineError<{ version: string; why: string }>({
  code: 'SHOAL_UPGRADE_WENT_BACK',
  message: ({ version, why }) => `the machines run the version that they had before ${version} (${why})`,
  remedy: 'Pods were not touched. `shoal upgrade --status` shows each machine; `journalctl -u shoal` on the one that failed says more.',
})

export const notUp = defineError<{ home: string }>({
  code: 'SHOAL_NOT_UP',
  message: ({ home }) => `no cluster of this machine runs from ${home}`,
  remedy: 'Start one with `shoal up`, or name another folder with --home.',
})

export const subnetTaken = defineError<{ network: string; route: string }>({
  code: 'SHOAL_SUBNET_TAKEN',
  message: ({ network, route }) => `the machines of this cluster have addresses in ${network}, which was taken while it was stopped (${route})`,
  remedy: 'Stop what uses that network: if the device is named shoal-…, another cluster of `shoal up`. Or begin anew after `shoal down --purge`.',
})

export const madeOtherwise = defineError<{ asked: string; made: string }>({
  code: 'SHOAL_MADE_OTHERWISE',
  message: ({ asked, made }) => `${asked}: this cluster was made ${made}`,
  remedy: 'Leave the option out, make another cluster with --home, or begin anew after `shoal down --purge`.',
  exitStatus: 2,
})

export const needsRoot = defineError<{ flag: string }>({
  code: 'SHOAL_TUNNEL_NEEDS_ROOT',
  message: ({ flag }) => `${flag} needs a tunnel between the machines, and without root they cannot have one`,
  remedy: 'Run the same command as root, or leave the option out.',
  exitStatus: 2,
})

export const demoNeedsOneNetwork = defineError<{ home: string }>({
  code: 'SHOAL_DEMO_NEEDS_ONE_NETWORK',
  message: ({ home }) => `the demo shows a load balancer address, and the machines in ${home} stand in homes, which have none`,
  remedy: 'Try `shoal status` and the faults of `shoal machine` here, or run the demo on a cluster that was made without --homes.',
  exitStatus: 2,
})

export const upUnfinished = defineError<{ home: string }>({
  code: 'SHOAL_UP_UNFINISHED',
  message: ({ home }) => `the cluster in ${home} is not ready: \`shoal up\` is still at work, or was interrupted`,
  remedy: 'Wait for it, or run `shoal up` again: it goes on where it was.',
})

export const notOurs = defineError<{ folder: string; entry: string }>({
  code: 'SHOAL_NOT_A_HOME',
  message: ({ folder, entry }) => `${folder} is not the home of a cluster of \`shoal up\`: ${entry} is in it, which Shoal does not make; nothing was removed`,
  remedy: 'Name the folder of the cluster with --home; `shoal where home` prints the usual one.',
  exitStatus: 2,
})

export const daemonUnreachable = defineError<{ socket: string; reason: string }>({
  code: 'SHOAL_DAEMON_UNREACHABLE',
  message: ({ socket, reason }) => `no daemon answers on ${socket}: ${reason}`,
  remedy: 'Start it (`systemctl start shoal`, or `shoal up`), or name its data directory with --data-dir.',
})

export const clusterStopped = defineError<{ home: string }>({
  code: 'SHOAL_CLUSTER_STOPPED',
  message: ({ home }) => `the cluster in ${home} is stopped`,
  remedy: '`shoal up` starts it again, with everything that it had.',
})

export const daemonStarts = defineError<Record<string, never>>({
  code: 'SHOAL_DAEMON_STARTS',
  message: () => 'the daemon of this machine is starting, and does not answer yet',
  remedy: 'Ask again in a moment. If it stays so, `journalctl -u shoal` says why.',
})

export const daemonForbidden = defineError<{ socket: string }>({
  code: 'SHOAL_DAEMON_FORBIDDEN',
  message: ({ socket }) => `${socket} may be opened only by the user who runs the daemon`,
  remedy: 'Run the same command as root (`sudo shoal …`), or as that user, or name a kubeconfig with --kubeconfig.',
})

export const keysWouldBeLost = defineError<{ chosen: string; holders: readonly string[] }>({
  code: 'SHOAL_KEYS_WOULD_BE_LOST',
  message: ({ chosen, holders }) =>
    `${chosen} can go on, but no survivor can open the keys that the cluster signs by` +
    (holders.length === 0 ? '' : `; ${holders.join(', ')} could open them`),
  remedy:
    'Bring back the disk of one of the named peers, in any machine, and start the daemon on its complete data directory; then recover. ' +
    'If all of these disks are gone for good, add --new-keys, and make new kubeconfigs and invitations.',
})

export const requestRefused = defineError<{ message: string; code?: string }>({
  code: 'SHOAL_REQUEST_REFUSED',
  message: ({ message }) => message,
  remedy: 'The message names the cause; `shoal status` shows the cluster.',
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
  remedy: 'Name one with --kubeconfig or KUBECONFIG whose current context has a server and a client certificate or a token; `shoal kubeconfig` on a peer prints one.',
  exitStatus: 2,
})

export const programMissing = defineError<{ program: string; package: string }>({
  code: 'SHOAL_PROGRAM_MISSING',
  message: ({ program, package: name }) => `${program} is not installed (Debian package ${name})`,
  remedy: 'Start Shoal through its launcher ./shoal, which installs it, or install the named Debian package yourself.',
})

export const notReady = defineError<{ what: string; seconds: number; hint: string }>({
  code: 'SHOAL_NOT_READY',
  message: ({ what, seconds, hint }) => `${what} within ${seconds} s: ${hint}`,
  remedy: 'Look at `shoal status` and at the logs in the home folder.',
})

export const stillGoing = defineError<{ readonly objects: readonly string[] }>({
  code: 'SHOAL_STILL_GOING',
  message: ({ objects }) => `${objects.join(', ')} is still being deleted, so it cannot come back yet`,
  remedy: 'Something holds it: `kubectl get KIND NAME -o yaml` shows its finalizers, and for a namespace its conditions. Try again when it is gone.',
})

export const moveUndone = defineError<{ name: string; why: string }>({
  code: 'SHOAL_MOVE_UNDONE',
  message: ({ name, why }) => `${name || 'a machine'} did not come along, so the cluster is back on VXLAN: ${why}`,
  remedy: 'See the log of that machine, and run the command again. Remove a machine that is gone for good: `shoal peer remove`.',
})

export const moveStuck = defineError<{ name: string; why: string }>({
  code: 'SHOAL_MOVE_STUCK',
  message: ({ name, why }) => `the cluster is between VXLAN and the tunnel, and waits for ${name || 'a machine'}: ${why}`,
  remedy: 'The cluster works meanwhile. Start or remove that machine, and run `shoal overlay` again.',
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
