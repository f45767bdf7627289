#!/bin/bash
# Whole machines for tests: Debian with a kernel, systemd and firewall of its own, made from packages and run by qemu,
# which emulates them (seven times slower) unless SHOAL_KVM=1 is set. They reach each other and nothing else. Run as
# root.
#   machines.sh image               makes the files that all machines begin with, unless they are there
#   machines.sh installed M IMAGE…  gives one a disk on which `shoal install --root` has put this checkout, and these archives of images
#   machines.sh bundle ARCHIVE      makes the second disk of all machines, /dev/vda, of what `shoal bundle` has written
#   machines.sh attach PID          lets machines start in the network of that process, on its bridge `lan` (192.168.77.1)
#   machines.sh start M…            starts machines (m1 to m9), each with the disk that it had, and waits until they answer
#   machines.sh on M COMMAND…       runs a command on one, as root
#   machines.sh beside COMMAND…     runs a command on this machine, in the network of the others
#   machines.sh reboot M            reboots one into the newest kernel on its disk, and waits until it answers
#   machines.sh kill M              pulls its plug
#   machines.sh stop                ends all, and removes their disks and their network
# Everything lies in .cache/machines, or where $MACHINES says. MEMORY (MiB), CORES and SYSTEM (see systems.sh) are those
# of each machine.
set -euo pipefail
called_in=$PWD
project=$(realpath "$(dirname "$0")/../..")
systems=$project/test/machines/systems.sh
# shellcheck source=test/machines/systems.sh
. "$systems"
folder=$(realpath -m "${MACHINES:-$project/.cache/machines}/$system")
mkdir -p "$folder"
cd "$folder"
space=shoal-$(stat -c %i .)

case $architecture in
  amd64) emulator=qemu-system-x86_64 board=q35 processor=Nehalem console=ttyS0 ;;
  # The processor of a Raspberry Pi 4. Later ones authenticate pointers, which is very slow to emulate.
  arm64) emulator=qemu-system-aarch64 board=virt processor=cortex-a72 console=ttyAMA0 ;;
esac

tools() {
  command -v "$emulator" > /dev/null && command -v mmdebstrap > /dev/null && command -v ssh > /dev/null && return
  echo "$emulator, mmdebstrap or ssh is missing; test/runner/packages.ts names their packages" >&2
  exit 1
}

image() {
  # Who asks while the image is being made waits here.
  exec 9> image.lock
  flock 9
  local made; made=$(cksum < "$systems")
  [ "$(cat made 2> /dev/null)" != "$made" ] || return 0
  tools
  rm -rf root made
  [ -e key ] || ssh-keygen -q -t ed25519 -N '' -f key
  make_system
  echo "$made" > made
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

attach() { ip netns attach "$space" "$1"; }

net() {
  ip netns add "$space" 2> /dev/null || return 0
  ip -n "$space" link add lan type bridge
  ip -n "$space" addr add "$network.1/24" dev lan
  ip -n "$space" link set lo up
  ip -n "$space" link set lan up
}

on() {
  local m=$1 status=0; shift
  ip netns exec "$space" ssh -E "$m.ssh-log" -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o ConnectTimeout=60 -o ControlMaster=auto -o "ControlPath=$folder/$m.ssh" -o ControlPersist=600 \
    -o ServerAliveInterval=30 "root@$network.1${m#m}" "$@" || status=$?
  # Only the log has the reason when the shared connection ends.
  [ "$status" != 255 ] || tail -n 3 "$m.ssh-log" >&2
  return "$status"
}

beside() { exec ip netns exec "$space" "$@"; }

# Runs an emulator with slow clocks. All have been slow since the first began, so that they agree after a reboot.
with_slow_clock() {
  [ -e began ] || date +%s%3N > began
  local behind_ms=$((($(date +%s%3N) - $(cat began)) * (clock_divisor - 1) / clock_divisor))
  local rate; rate=$(awk "BEGIN { print 1 / $clock_divisor }")
  # shellcheck disable=SC2016 # The dynamic linker expands it.
  LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME="-$((behind_ms / 1000)) x$rate" NO_FAKE_STAT=1 "$@"
}

start() {
  tools
  net
  local m accelerator=tcg,thread=multi,tb-size=512 clock=()
  [ "$clock_divisor" = 1 ] || clock=(with_slow_clock)
  # Only if asked for: inside a virtual machine /dev/kvm may open, and yet no guest boots.
  if [ "${SHOAL_KVM:-}" = 1 ] && [ "$architecture" = "$(dpkg --print-architecture)" ]; then
    accelerator=kvm processor=host clock=()
  fi
  # With room for only one processor, QEMU 7.2 leaves out memory barriers, and its disk can miss a request for good.
  local cores=${CORES:-2}
  [ "$cores" != 1 ] || cores=1,maxcpus=2
  for m in "$@"; do
    [ -e "$m.disk" ] || disk_of "$m" root
    ip -n "$space" tuntap add "$m" mode tap 2> /dev/null || true
    ip -n "$space" link set "$m" master lan up
    local second=() kernel=kernel
    [ ! -e "$m.kernel" ] || kernel=$m.kernel
    # Not NVMe as well: two controllers race for their numbers, and the kernel would take this disk for its root now and
    # then.
    [ ! -e bundle ] || second=(-drive "file=bundle,format=raw,if=virtio,readonly=on")
    # On a busy host the kernel would give up the TSC for a clock that is far slower to read.
    local quick='mitigations=off tsc=reliable init_on_alloc=0'
    # The emulator translates a program again for each address at which it is loaded: three times the time of a script.
    quick+=' norandmaps'
    # The cloud kernel has NVMe built in, so it needs no initrd.
    "${clock[@]}" ip netns exec "$space" "$emulator" -nodefaults -daemonize -pidfile "$m.pid" \
      -display none -serial "file:$m.console" \
      -machine "$board" -accel "$accelerator" -cpu "$processor" -smp "$cores" -m "${MEMORY:-2048}" \
      -kernel "$kernel" "${emulator_options[@]}" \
      -append "root=/dev/nvme0n1 rw console=$console quiet systemd.hostname=$m $quick" \
      -drive "file=$m.disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=disk "${second[@]}" \
      -netdev "tap,id=net,ifname=$m,script=no,downscript=no" -device "virtio-net-pci,romfile=,netdev=net,mac=52:54:00:00:00:0${m#m}" -device virtio-rng-pci
  done
  for m in "$@"; do
    until on "$m" true 2> /dev/null; do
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

# There is no boot loader, so the emulator has to start again with the kernel. It ends at a reboot with -no-reboot.
reboot() {
  local pid; pid=$(cat "$1.pid")
  on "$1" cat /vmlinuz > "$1.kernel"
  on "$1" systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl reboot
  while [ -e "/proc/$pid/exe" ]; do
    if [ "$SECONDS" -gt 600 ]; then echo "$1 has not shut down" >&2; exit 1; fi
    sleep 1
  done
  rm -f "$1.pid" "$1.ssh"
  SECONDS=0
  start "$1"
}

case ${1:-} in
  image | installed | bundle | attach | start | on | beside | reboot) "$@" ;;
  kill) kill_machine "$2" ;;
  stop)
    for m in m?.pid; do kill_machine "${m%.pid}"; done
    rm -f m?.disk m?.console m?.kernel m?.ssh-log bundle began
    ip netns del "$space" 2> /dev/null || true
    ;;
  *) sed -n '2,/^set/s/^# \?//p' "$0"; exit 2 ;;
esac
