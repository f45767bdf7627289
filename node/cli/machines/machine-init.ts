// The first process of a machine: a short shell script, because a shell reaps orphans, costs nothing, and is easy to kill.
// It makes the mounts, waits until the yard has wired its network, and then keeps containerd, the warden and the daemon running.
// Pure text; the yard writes and runs it.
import { dirname, join } from 'node:path'
import { doNotStartStatus } from '../../containerd/errors.ts'
import { pidFileBeside } from '../../containerd/folders.ts'
import { daemonFlags } from '../../platform/memory/node-flags.ts'
import { alwaysDirect } from '../../platform/outside/proxy-settings.ts'
import { quoted } from '../../platform/standing-shells.ts'
import { machineFolders } from './containerd-config.ts'
import type { MachineLayout, YardConfig } from './layout.ts'

/** Ten times the weight of an ordinary program. */
const daemonNice = -10

const pressureTransitionSeconds = 10

/** Text of the init script of one machine. */
export function machineInit(config: YardConfig, machine: MachineLayout, daemonArguments: readonly string[]): string {
  const warden = join(dirname(config.main), 'kubelet/unique/warden.sh')
  const pause = join(dirname(config.main), 'daemon/restart-pause.sh')
  const rotateLogs = join(dirname(config.main), 'daemon/rotate-logs.sh')
  const shoal = (...words: readonly string[]): string => [config.node, ...daemonFlags, config.main, ...words].map(quoted).join(' ')
  const daemon = shoal('daemon', ...daemonArguments)
  return `#!/bin/bash
# First process of ${machine.name}. Written by shoal up; changes are overwritten.
export PATH=${quoted(config.path)}
# Who tries a full disk here does not want to wait five minutes after it.
export SHOAL_EVICTION_PRESSURE_TRANSITION_SECONDS=${pressureTransitionSeconds}
# Public DNS does not lead to these machines.
export SHOAL_SITE_CHECK_WITHOUT_DNS=true
# The yard, which started this and leads the host's requests to peers, shares its session with the runtimes of all machines. As root
# the session comes before other programs, and in it the yard first. Pods have control groups, which weigh as one program.
{ renice -n 0 $$; echo ${daemonNice} > /proc/self/autogroup; } > /dev/null 2>&1
mount --make-rslave / 2>/dev/null
mount -t proc proc /proc || exit 70
mount -t tmpfs tmpfs /run && mkdir -p /run/netns /run/lock || exit 71
mount --bind ${quoted(machine.lib)} /var/lib || exit 72
mount --bind ${quoted(machine.log)} /var/log || exit 73
# As on any machine, containers may mount something for the others; the host follows none of it.
mount --make-rshared /
hostname ${machine.name}
ip link set lo up
echo 1 > /proc/sys/net/ipv4/ip_forward
: > ${quoted(machine.born)}
while [ ! -e ${quoted(machine.wired)} ]; do sleep 0.02; done

# Restarts its command for ever; one that ends again and again waits longer.
supervise() {
  local name=$1; shift
  while :; do
    ${quoted(pause)} "/run/starts/$name" 2>> /var/log/supervisor.log || sleep 1
    "$@" >> "/var/log/$name.log" 2>&1
    echo "$name ended with status $?" >> /var/log/supervisor.log
  done
}

# The kernel shares processors between sessions (sched(7), autogroups) and inside them by priority: what runs in this function has
# a session of its own, and as root comes before other programs. Nobody else may ask for that.
ahead() {
  (exec setsid bash -c '{ echo ${daemonNice} > /proc/self/autogroup; renice -n ${daemonNice} $$; } > /dev/null 2>&1; exec "$@"' bash "$@")
}

runtime() {
  ${shoal('runtime-repair', '/var/lib/containerd')}
  [ $? != ${doNotStartStatus} ] && (
    echo $BASHPID > ${pidFileBeside(machineFolders.socket)}
    exec containerd -c ${quoted(machine.containerdConfig)}
  )
}
NO_PROXY="\${NO_PROXY:-\${no_proxy:-}},${alwaysDirect.join(',')}" supervise containerd runtime &
(
  until [ -S /run/containerd/containerd.sock ] && ctr --address /run/containerd/containerd.sock version > /dev/null 2>&1; do sleep 0.05; done
  marks=()
  for archive in /var/lib/images/*.tar; do
    [ -e "$archive" ] || continue
    mark="/var/lib/images/$(basename "$archive").$(stat -c %s-%Y "$archive").imported"
    # A rebuild of containerd's database may have lost the sandbox image.
    case $archive in *pause.tar) ctr --address /run/containerd/containerd.sock -n k8s.io images list -q | grep -q /pause: || rm -f "$mark" ;; esac
    [ -e "$mark" ] && continue
    ctr --address /run/containerd/containerd.sock -n k8s.io images import "$archive" > /dev/null 2>> /var/log/supervisor.log && marks+=("$mark")
  done
  [ \${#marks[@]} = 0 ] || { sync -f /var/lib/containerd && touch "\${marks[@]}"; }
) &
while sleep 600; do ${quoted(rotateLogs)} /var/log/*.log; done &
supervise warden ${quoted(warden)} &
supervise daemon ahead ${daemon} &
while :; do wait; sleep 1; done
`
}
