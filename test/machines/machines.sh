#!/bin/bash
# Whole machines for tests: Debian with a kernel, systemd and firewall of its own, made from packages and run by qemu,
# which emulates them (seven times slower) unless SHOAL_KVM=1 is set. They reach each other and nothing else. Run as
# root.
#   machines.sh image               makes the files that all machines begin with, unless they are there
#   machines.sh installed M IMAGE…  gives one a disk on which `shoal install --root` has put this checkout, and these archives of images
#   machines.sh bundle ARCHIVE      makes the second disk of all machines, /dev/vda, of what `shoal bundle` has written
#   machines.sh start M…            starts machines (m1 to m9), each with the disk that it had, and waits until they answer
#   machines.sh on M COMMAND…       runs a command on one, as root
#   machines.sh beside COMMAND…     runs a command on this machine, in the network of the others
#   machines.sh kill M              pulls its plug
#   machines.sh stop                ends all, and removes their disks and their network
# Everything lies in .cache/machines, or where $MACHINES says. MEMORY (MiB) and CORES are those of each machine.
set -euo pipefail
called_in=$PWD
project=$(realpath "$(dirname "$0")/../..")
folder=$(realpath -m "${MACHINES:-$project/.cache/machines}")
mkdir -p "$folder"
cd "$folder"
space=shoal-$(stat -c %i .)
network=192.168.77
release=trixie

# What a machine has besides Debian's base: a server with ufw as people have it, and the programs that Shoal needs.
packages=(
  systemd-sysv systemd-resolved udev dbus linux-image-cloud-amd64 apparmor openssh-server procps kmod ca-certificates iputils-ping
  ufw wireguard-tools wireguard-go containerd runc containernetworking-plugins nftables iproute2 conntrack socat restic rsync
  nfs-common nfs-kernel-server open-iscsi tgt e2fsprogs
)

tools() {
  command -v qemu-system-x86_64 > /dev/null && command -v mmdebstrap > /dev/null && command -v ssh > /dev/null && return
  echo "qemu, mmdebstrap or ssh is missing; this installs them: npm test -- machine-image" >&2
  exit 1
}

# It warns of a missing /proc, which it does not need for this.
systemctl_there() { SYSTEMD_LOG_LEVEL=err chroot root systemctl -q "$@"; }

image() {
  # Who asks while the image is being made waits here.
  exec 9> image.lock
  flock 9
  local made; made=$({ echo "$release ${packages[*]}"; declare -f image hasten_boot; } | cksum)
  [ "$(cat made 2> /dev/null)" != "$made" ] || return 0
  tools
  rm -rf root made
  [ -e key ] || ssh-keygen -q -t ed25519 -N '' -f key
  local mirror
  # shellcheck disable=SC2016 # apt-get expands it.
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' | head -1)
  mmdebstrap --quiet --variant=minbase --include="$(IFS=,; echo "${packages[*]}")" "$release" root "$mirror"
  install -D -m 600 key.pub root/root/.ssh/authorized_keys
  # Each machine finds an identity of its own.
  : > root/etc/machine-id
  local n
  for n in {1..9}; do
    printf '[Match]\nMACAddress=52:54:00:00:00:0%s\n[Network]\nAddress=%s.1%s/24\nGateway=%s.1\nDNS=%s.1\nIPv6AcceptRA=no\n' "$n" "$network" "$n" "$network" "$network" > "root/etc/systemd/network/m$n.network"
    echo "$network.1$n m$n" >> root/etc/hosts
  done
  # As in Debian's cloud images and Ubuntu.
  ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
  systemctl_there enable systemd-networkd
  hasten_boot
  cp root/boot/vmlinuz-* kernel
  echo "$made" > made
}

# Without KVM half of a boot goes into what has nothing to do with Shoal. A test starts the servers that it needs.
hasten_boot() {
  systemctl_there disable tgt nfs-server nfs-blkmap rpcbind.service open-iscsi e2scrub_reap
  systemctl_there mask getty-static serial-getty@ttyS0 getty@tty1 modprobe@drm modprobe@efi_pstore modprobe@configfs ldconfig systemd-journal-catalog-update
  # AppArmor comes with a hundred profiles of desktop programs; those of container runtimes stay.
  find root/etc/apparmor.d -maxdepth 1 -type f ! -name runc ! -name crun ! -name unprivileged_userns -delete
}

disk_of() { mke2fs -q -t ext4 -d "$2" "$1.disk" 8G; }

# Installed here: a machine without KVM takes two minutes for it.
installed() {
  local m=$1; shift
  rm -rf "$m.root" "$m.disk"
  # An installation adds files and changes none, so links are enough.
  cp -al root "$m.root"
  "$project/shoal" install --root "$folder/$m.root"
  (cd "$called_in" && cp -t "$folder/$m.root/opt/shoal/images" "$@")
  disk_of "$m" "$m.root"
  rm -r "$m.root"
}

# Unpacked here: a machine without KVM would take minutes for it.
bundle() {
  rm -rf unpacked bundle
  mkdir unpacked
  (cd "$called_in" && tar -xzf "$1" -C "$folder/unpacked")
  mke2fs -q -t ext4 -d unpacked bundle 1G
  rm -r unpacked
}

net() {
  ip netns add "$space" 2> /dev/null || return 0
  ip -n "$space" link add bridge type bridge
  ip -n "$space" addr add "$network.1/24" dev bridge
  ip -n "$space" link set lo up
  ip -n "$space" link set bridge up
}

on() {
  local m=$1; shift
  ip netns exec "$space" ssh -q -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=60 \
    -o ControlMaster=auto -o "ControlPath=$folder/$m.ssh" -o ControlPersist=600 -o ServerAliveInterval=30 "root@$network.1${m#m}" "$@"
}

beside() { ip netns exec "$space" "$@"; }

start() {
  tools
  net
  local m accelerator=tcg,thread=multi,tb-size=512 processor=Nehalem
  # Only if asked for: inside a virtual machine /dev/kvm may open, and yet no guest boots.
  if [ "${SHOAL_KVM:-}" = 1 ]; then accelerator=kvm processor=host; fi
  for m in "$@"; do
    [ -e "$m.disk" ] || disk_of "$m" root
    ip -n "$space" tuntap add "$m" mode tap 2> /dev/null || true
    ip -n "$space" link set "$m" master bridge up
    local second=()
    # Not NVMe as well: two controllers race for their numbers, and the kernel would take this disk for its root now and
    # then.
    [ ! -e bundle ] || second=(-drive "file=bundle,format=raw,if=virtio,readonly=on")
    # The cloud kernel has NVMe built in, so it needs no initrd.
    ip netns exec "$space" qemu-system-x86_64 -nodefaults -daemonize -pidfile "$m.pid" -display none -serial "file:$m.console" \
      -machine q35 -accel "$accelerator" -cpu "$processor" -smp "${CORES:-2}" -m "${MEMORY:-2048}" \
      -kernel kernel -append "root=/dev/nvme0n1 rw console=ttyS0 quiet systemd.hostname=$m mitigations=off" \
      -drive "file=$m.disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=disk "${second[@]}" \
      -netdev "tap,id=net,ifname=$m,script=no,downscript=no" -device "virtio-net-pci,netdev=net,mac=52:54:00:00:00:0${m#m}" -device virtio-rng-pci
  done
  for m in "$@"; do
    until on "$m" true; do
      if grep -a 'Kernel panic' "$m.console" >&2; then exit 1; fi
      if [ "$SECONDS" -gt 800 ]; then echo "$m has not booted; its console says:" >&2; tail "$m.console" >&2; exit 1; fi
      sleep 1
    done
  done
}

kill_machine() {
  [ ! -e "$1.pid" ] || kill -9 "$(cat "$1.pid")" || true
  rm -f "$1.pid" "$1.ssh"
}

case ${1:-} in
  image | installed | bundle | start | on | beside) "$@" ;;
  kill) kill_machine "$2" ;;
  stop)
    for m in m?.pid; do kill_machine "${m%.pid}"; done
    rm -f m?.disk m?.console bundle
    ip netns del "$space" 2> /dev/null || true
    ;;
  *) sed -n '2,/^set/s/^# \?//p' "$0"; exit 2 ;;
esac
