#!/bin/sh
# Stops all that Shoal runs on this machine: the daemon, the containers that outlive it, their runtime, their mounts and
# their network. It deletes no data, and may be repeated.
#   stop-node.sh systemctl|deb-systemd-invoke [DATA-DIRECTORY]
set -eu
services=$1 data=${2:-/var/lib/shoal}
socket=/run/shoal-containerd/containerd.sock
grace_seconds=30

runtime() { ctr --address $socket --namespace k8s.io "$@"; }
fail() { echo "$*" >&2; exit 1; }

# Stopping fails for a unit that an interrupted run has removed.
stop_units() { "$services" stop "$@" || ! systemctl --quiet is-active "$@" || fail "could not stop $*"; }

# Without the sandboxes, which ignore SIGTERM.
running_containers() {
  sandboxes=$(runtime containers list --quiet 'labels."io.cri-containerd.kind"==sandbox')
  runtime tasks list | awk '$3 == "RUNNING" { print $1 }' | grep -vxF "$sandboxes"
}

stop_containers() {
  # Containers also outlive their runtime.
  if ls -d /run/shoal-containerd/*.task/k8s.io/* > /dev/null 2>&1; then systemctl start shoal-containerd.service; else return 0; fi
  # The end of one container may take the next along.
  for task in $(running_containers); do runtime tasks kill "$task" 2> /dev/null || true; done
  deadline=$(($(date +%s) + grace_seconds))
  while [ -n "$(running_containers)" ] && [ "$(date +%s)" -lt $deadline ]; do sleep 1; done
  for task in $(runtime tasks list --quiet); do runtime tasks delete --force "$task" > /dev/null 2>&1 || true; done
  left=$(running_containers) || return 0
  fail "these containers could not be stopped: $left"
}

# Edge processes outlive the daemon. Each ends when its socket is gone; one that hangs needs the signal.
stop_edge() {
  for edge in /run/shoal/edge/*.sock; do
    pid=$(basename "$edge" .sock)
    if grep -qsx shoal-edge "/proc/$pid/comm"; then kill -KILL "$pid" || true; fi
  done
  rm -rf /run/shoal/edge
}

# The innermost first. A disk that the administrator has mounted for the data stays.
unmount_pods() {
  kubelet=$(readlink -m "$data/kubelet")
  cut -d ' ' -f 2 /proc/mounts | LC_ALL=C sort -r | while read -r escaped; do
    folder=$(printf %b "$escaped")
    case $folder/ in
      "$kubelet"/* | /run/shoal/* | /run/shoal-containerd/*) umount --lazy "$folder" || ! mountpoint -q "$folder" ;;
    esac
  done
}

if [ -d /run/systemd/system ]; then
  stop_units shoal.service shoal-warden.service shoal-shutdown.service
  stop_containers
  stop_units shoal-containerd.service
fi
stop_edge
unmount_pods
# A daemon makes this folder. Without it, as in a chroot, the network is not this installation's.
[ ! -d /run/shoal ] || "$(dirname "$0")/remove-network.sh"
