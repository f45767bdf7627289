#!/bin/bash
# First process of peer-1. Written by shoal up; changes are overwritten.
export PATH='/usr/bin:/bin'
# Who tries a full disk here does not want to wait five minutes after it.
export SHOAL_EVICTION_PRESSURE_TRANSITION_SECONDS=10
# Public DNS does not lead to these machines.
export SHOAL_SITE_CHECK_WITHOUT_DNS=true
# The yard, which started this and leads the host's requests to peers, shares its session with the runtimes of all machines. As root
# the session comes before other programs, and in it the yard first. Pods have control groups, which weigh as one program.
{ renice -n 0 $$; echo -10 > /proc/self/autogroup; } > /dev/null 2>&1
mount --make-rslave / 2>/dev/null
mount -t proc proc /proc || exit 70
mount -t tmpfs tmpfs /run && mkdir -p /run/netns /run/lock || exit 71
mount --bind '/h/m1/lib' /var/lib || exit 72
mount --bind '/h/m1/log' /var/log || exit 73
# As on any machine, containers may mount something for the others; the host follows none of it.
mount --make-rshared /
hostname peer-1
ip link set lo up
echo 1 > /proc/sys/net/ipv4/ip_forward
: > '/h/m1/born'
while [ ! -e '/h/m1/wired' ]; do sleep 0.02; done

# Restarts its command for ever; one that ends again and again waits longer.
supervise() {
  local name=$1; shift
  while :; do
    '/s/daemon/restart-pause.sh' "/run/starts/$name" 2>> /var/log/supervisor.log || sleep 1
    "$@" >> "/var/log/$name.log" 2>&1
    echo "$name ended with status $?" >> /var/log/supervisor.log
  done
}

# The kernel shares processors between sessions (sched(7), autogroups) and inside them by priority: what runs in this function has
# a session of its own, and as root comes before other programs. Nobody else may ask for that.
ahead() {
  (exec setsid bash -c '{ echo -10 > /proc/self/autogroup; renice -n -10 $$; } > /dev/null 2>&1; exec "$@"' bash "$@")
}

runtime() {
  '/n/node' '--no-memory-protection-keys' '--v8-pool-size=1' '--expose-gc' '--flush-baseline-code' '--heap-growing-percent=50' '--invocation-count-for-turbofan=60000' '/s/main.ts' 'runtime-repair' '/var/lib/containerd'
  [ $? != 75 ] && (
    echo $BASHPID > /run/containerd/shoal-runtime.pid
    exec containerd -c '/h/m1/containerd.toml'
  )
}
NO_PROXY="${NO_PROXY:-${no_proxy:-}},localhost,.svc,.cluster.local,127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,169.254.0.0/16,198.18.0.0/15,::1/128,fc00::/7,fe80::/10" supervise containerd runtime &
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
  [ ${#marks[@]} = 0 ] || { sync -f /var/lib/containerd && touch "${marks[@]}"; }
) &
while sleep 600; do '/s/daemon/rotate-logs.sh' /var/log/*.log; done &
supervise warden '/s/kubelet/unique/warden.sh' &
supervise daemon ahead '/n/node' '--no-memory-protection-keys' '--v8-pool-size=1' '--expose-gc' '--flush-baseline-code' '--heap-growing-percent=50' '--invocation-count-for-turbofan=60000' '/s/main.ts' 'daemon' '--name' 'peer-1' &
while :; do wait; sleep 1; done
