#!/bin/bash
# Boots the Debian of test/machines as a container, with systemd as its first process. It has namespaces and control
# groups of its own. The kernel's other settings are read-only there, it cannot set the clock, and its /dev has no disks.
#   unshare --net systemd-machine.sh start NUMBER SYSTEM FOLDER LAN_PID
# FOLDER gets the machine's files, and FOLDER/shared is its /srv/shared. The process LAN_PID has the bridge `lan`.
set -euo pipefail
number=$2 system=$3 folder=$4 lan=$5
name=m$number
hierarchies=$(awk '$3 ~ /^cgroup2?$/ && $2 ~ "^/sys/fs/cgroup" { print $2, $3, $4 }' /proc/mounts)

start() {
  local path type group file
  # systemd-networkd chooses the machine's address by this one.
  ip link add eth0 address "52:54:00:00:00:0$number" type veth peer name "$name" netns "$lan"
  nsenter --target "$lan" --net ip link set "$name" master lan up
  while read -r path type _; do
    group=$path/$(basename "$folder")-$name
    mkdir "$group"
    if [ "$type" = cgroup ] && [ -e "$path/cpuset.cpus" ]; then
      for file in cpuset.cpus cpuset.mems; do cat "$path/$file" > "$group/$file"; done
    fi
    echo $$ > "$group/cgroup.procs"
  done <<< "$hierarchies"
  exec unshare --mount --uts --ipc --cgroup --pid --kill-child "$0" boot "$@"
}

mount_root() {
  local each
  mkdir -p "$folder/$name"/{root,upper,work}
  cd "$folder/$name"
  mount -t overlay overlay -o "lowerdir=$system,upperdir=upper,workdir=work" root
  # containerd cannot put its overlays on an overlay.
  for each in var opt; do cp -a "$system/$each" .; mount --bind "$each" "root/$each"; done
  cd root
  mkdir srv/shared
  mount --bind "$folder/shared" srv/shared
}

mount_kernel() {
  local path type options
  mount -t proc proc proc
  mount --bind proc/sys proc/sys
  mount --bind proc/sys/net proc/sys/net
  mount -o remount,bind,ro proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
  while read -r path type options; do
    mkdir -p ".$path"
    mount -t "$type" -o "$options" "$type" ".$path"
  done <<< "$hierarchies"
  # Or systemd would add hierarchies of version 1.
  [ -e sys/fs/cgroup/cgroup.procs ] || mount -o remount,bind,ro sys/fs/cgroup
  mount -t tmpfs -o mode=755 tmpfs dev
  cp -a --parents /dev/{null,zero,full,random,urandom,tty,net/tun} .
  mkdir dev/pts
  mount -t devpts -o ptmxmode=666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
}

boot() {
  local unit
  mount_root
  mount_kernel
  for unit in systemd-{sysctl,modules-load,binfmt,random-seed,pstore,udevd,udev-trigger}.service \
    {apparmor,console-getty,containerd,ssh,ufw}.service {timers,nfs-client}.target iscsid.socket \
    sys-kernel-{config,debug,tracing}.mount {dev-hugepages,sys-fs-fuse-connections}.mount \
    proc-sys-fs-binfmt_misc.automount; do
    ln -sf /dev/null "etc/systemd/system/$unit"
  done
  echo "$name" > etc/hostname
  pivot_root . mnt
  umount --lazy /mnt
  mount --make-rshared /
  exec setpriv --bounding-set -sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog,-audit_control,-audit_read \
    env -i container=other /usr/lib/systemd/systemd SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1
}

"$@"
