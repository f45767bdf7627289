# shellcheck shell=bash disable=SC2034
# The systems that machines.sh can run, and how their files are made.
#   prepared   Debian 13 with the programs that Shoal needs, and with servers for NFS and iSCSI
#   rented     Debian 13 with Docker and an enabled ufw; apt has yet to install what Shoal needs
#   arm64      Debian 12 for arm64, with the programs that Shoal needs
#   outdated   Debian 12 with those programs, needrestart and a firewall; its disk has the packages of later releases
#   lxc        Debian 13 with LXC, and the files of the containers m2 (unprivileged) and m3, which have those programs
system=${SYSTEM:-prepared}
network=192.168.77
release=trixie
architecture=amd64
emulator_options=()
# How many times slower than real time the clocks of emulated machines run.
clock_divisor=1

base=(systemd-sysv systemd-resolved udev dbus openssh-server procps kmod ca-certificates iproute2)
for_shoal=(containerd runc containernetworking-plugins nftables conntrack socat wireguard-tools wireguard-go restic
  rsync libatomic1)
# `packages` are installed, and `offered` are in a repository on the machine's own disk.
case $system in
  prepared)
    packages=("${for_shoal[@]}" apparmor ufw iputils-ping nfs-common nfs-kernel-server open-iscsi tgt e2fsprogs)
    offered=(busybox-static libatomic1)
    ;;
  rented)
    packages=(apparmor ufw docker.io docker-cli)
    offered=("${for_shoal[@]}" natpmpc miniupnpc busybox-static)
    ;;
  arm64)
    release=bookworm architecture=arm64
    packages=("${for_shoal[@]}" '?essential' apt mawk mount netbase)
    offered=(busybox-static)
    ;;
  outdated)
    release=bookworm emulator_options=(-no-reboot)
    # Two emulated nodes that upgrade at once would otherwise miss their heartbeats, and count each other as failed.
    clock_divisor=4
    packages=("${for_shoal[@]}" needrestart)
    offered=(busybox-static)
    ;;
  lxc)
    packages=("${for_shoal[@]}" natpmpc miniupnpc apparmor lxc lxcfs uidmap)
    offered=(busybox-static)
    ;;
  *) echo "SYSTEM must be one of those at the top of systems.sh" >&2; exit 2 ;;
esac
packages+=("${base[@]}" "linux-image-cloud-$architecture")

# Makes the folder `root` and the file `kernel`.
make_system() {
  "make_$system"
  (cd root/srv/packages && dpkg-scanpackages . > Packages)
  echo 'deb [trusted=yes] copy:/srv/packages ./' > root/etc/apt/sources.list
  install -D -m 600 key.pub root/root/.ssh/authorized_keys
  # Each machine finds an identity of its own.
  : > root/etc/machine-id
  configure_network
  hasten_boot
  cp root/boot/vmlinuz-* kernel
}

debian_mirror() {
  # shellcheck disable=SC2016 # apt-get expands it.
  apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' 'Label: Debian' | head -1
}

# bootstrap VARIANT [OPTION…]: fills `root` with the packages, and downloads those that are offered.
bootstrap() {
  local variant=$1 mirror stage=customize
  shift
  [ "$variant" != extract ] || stage=extract
  mirror=$(debian_mirror)
  # shellcheck disable=SC2016 # The shell of the hook expands them.
  local download='mkdir -p "$1/srv/packages/partial" && APT_CONFIG=$MMDEBSTRAP_APT_CONFIG \
    apt-get -qq -o "Dir::Cache::Archives=$1/srv/packages" --download-only --reinstall install'
  # INITRD: the kernel boots without one.
  INITRD=No mmdebstrap --quiet --variant="$variant" --architectures="$architecture" "${packages[@]/#/--include=}" \
    "--$stage-hook=$download ${offered[*]}" "$@" "$release" root "$mirror"
}

# It warns of a missing /proc, which it does not need for this.
systemctl_there() { SYSTEMD_LOG_LEVEL=err chroot root systemctl -q "$@"; }

make_prepared() {
  bootstrap minbase
  systemctl_there enable systemd-networkd
  # A test starts the servers that it needs.
  systemctl_there disable tgt nfs-server nfs-blkmap rpcbind.service open-iscsi e2scrub_reap
}

make_rented() {
  bootstrap minbase
  systemctl_there enable systemd-networkd
  # The ports of docs/start.md. ufw tries out the firewall of the kernel that it runs on, so it gets one of its own.
  unshare --net chroot root sh -ec 'ufw allow 22,80,443,6443/tcp; ufw allow 7447' > /dev/null
  sed -i 's/^ENABLED=no/ENABLED=yes/' root/etc/ufw/ufw.conf
}

# The scripts of the packages would need an emulator. So the packages are only unpacked, and this does the little that a
# boot needs of them; systemd creates the users of its services when it starts.
make_arm64() {
  # shellcheck disable=SC2016 # The shell of the hook expands them.
  bootstrap extract --setup-hook='for each in bin sbin lib; do mkdir -p "$1/usr/$each"; ln -s "usr/$each" "$1"; done'
  cp root/usr/share/base-passwd/passwd.master root/etc/passwd
  cp root/usr/share/base-passwd/group.master root/etc/group
  cp root/usr/share/libc-bin/nsswitch.conf root/etc
  echo '127.0.0.1 localhost' > root/etc/hosts
  mkdir -p root/mnt root/opt
  rm -r root/var/run
  ln -s /run root/var/run
  ln -s mawk root/usr/bin/awk
  depmod --basedir root "$(ls root/lib/modules)"
  echo 'u sshd - - /run/sshd' > root/usr/lib/sysusers.d/sshd.conf
  ssh-keygen -q -t ed25519 -N '' -f root/etc/ssh/ssh_host_ed25519_key
  : > root/etc/ssh/sshd_config
  mkdir -p root/etc/systemd/system/multi-user.target.wants
  ln -s /usr/lib/systemd/system/{ssh,systemd-networkd,systemd-resolved}.service root/etc/systemd/system/multi-user.target.wants
}

make_outdated() {
  # Without KVM an upgrade would spend most of its time on files that nobody reads, and on waiting for the disk.
  bootstrap minbase --dpkgopt=force-unsafe-io --aptopt='APT::Install-Recommends "false"' \
    --dpkgopt=path-exclude=/usr/share/{doc,info,locale,man}/'*'
  systemctl_there enable systemd-networkd nftables
  # As docs/install.md advises.
  systemctl_there disable containerd
  # shellcheck disable=SC2016 # Perl reads it.
  echo '$nrconf{restart} = "a";' > root/etc/needrestart/conf.d/automatic.conf
  # Debian's file, which begins by deleting all rules, with nothing open but ssh and the ports of docs/install.md.
  cat > root/etc/nftables.conf <<'RULES'
flush ruleset
table inet filter {
  chain input {
    type filter hook input priority filter; policy drop;
    iif lo accept
    ct state established,related accept
    tcp dport { 22, 80, 443, 6443, 7447 } accept
    udp dport 7447 accept
  }
  chain forward { type filter hook forward priority filter; policy drop; }
}
RULES
  offer_release trixie full-upgrade
  offer_release forky install containerd
}

# offer_release RELEASE APT-COMMAND…: makes /srv/RELEASE a repository of what the command would download from there.
offer_release() {
  local later=$1 repository=$PWD/root/srv/$1 work=$PWD/apt
  shift
  rm -rf "$work"
  mkdir -p "$work/lists/partial" "$work/archives/partial" "$repository"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(debian_mirror) $later main" > "$work/sources"
  local apt=(apt-get -qq -o APT::Sandbox::User=root -o APT::Install-Recommends=false -o "Dir::Cache=$work"
    -o "Dir::Etc::SourceList=$work/sources" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$work/lists"
    -o "Dir::State::Status=$PWD/root/var/lib/dpkg/status"
    -o "Dir::State::Extended_States=$PWD/root/var/lib/apt/extended_states")
  "${apt[@]}" -o APT::Update::Error-Mode=any update
  "${apt[@]}" --download-only "$@"
  # Decompressed here: that is the larger part of an emulated upgrade.
  local package
  for package in "$work"/archives/*.deb; do
    echo 2.0 > "$work/debian-binary"
    dpkg-deb --ctrl-tarfile "$package" > "$work/control.tar"
    dpkg-deb --fsys-tarfile "$package" > "$work/data.tar"
    ar rcS "$repository/$(basename "$package")" "$work"/{debian-binary,control.tar,data.tar}
  done
  (cd "$repository" && dpkg-scanpackages . > Packages)
  # As if downloaded already, which saves apt minutes of checksums.
  ln "$repository"/*.deb root/var/cache/apt/archives
  rm -r "$work"
}

make_lxc() {
  bootstrap minbase
  systemctl_there enable systemd-networkd
  systemctl_there disable containerd lxc lxc-net lxc-monitord
  # The containers are copies of the machine, and are reached like machines.
  install -D -m 600 key.pub root/root/.ssh/authorized_keys
  : > root/etc/machine-id
  configure_network
  hasten_boot
  local name owner unit
  rm -rf containers
  for name in m2 m3; do
    mkdir -p "containers/$name/rootfs"
    rsync -a --exclude={/boot,/usr/lib/modules,/srv}/'*' root/ "containers/$name/rootfs"
    echo "$name" > "containers/$name/rootfs/etc/hostname"
  done
  for owner in $(find containers/m2/rootfs -printf '%U:%G\n' | sort -u); do
    chown -hR --from="$owner" "$((${owner%:*} + 100000)):$((${owner#*:} + 100000))" containers/m2/rootfs
  done
  mv containers/* root/var/lib/lxc
  rmdir containers
  echo root:100000:65536 | tee root/etc/subuid > root/etc/subgid
  # A bridge as on Proxmox. It has the MAC address of m1, and so gets its IP address.
  printf '%s\n' '[NetDev]' Name=vmbr0 Kind=bridge MACAddress=52:54:00:00:00:01 > root/etc/systemd/network/0.netdev
  printf '%s\n' '[Match]' Driver=virtio_net '[Network]' Bridge=vmbr0 > root/etc/systemd/network/0.network
  # The machine only lends its /opt/shoal to the containers.
  for unit in shoal.service.d shoal-.service.d; do
    mkdir "root/etc/systemd/system/$unit"
    printf '%s\n' '[Unit]' ConditionVirtualization=container > "root/etc/systemd/system/$unit/off.conf"
  done
}

configure_network() {
  local n
  for n in {1..9}; do
    printf '%s\n' '[Match]' "MACAddress=52:54:00:00:00:0$n" '[Network]' "Address=$network.1$n/24" \
      "Gateway=$network.1" "DNS=$network.1" IPv6AcceptRA=no > "root/etc/systemd/network/m$n.network"
    echo "$network.1$n m$n" >> root/etc/hosts
  done
  # As in Debian's cloud images and Ubuntu.
  ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
}

# Without KVM half of a boot goes into what has nothing to do with Shoal.
hasten_boot() {
  local unit
  for unit in getty-static serial-getty@ getty@tty1 modprobe@{drm,efi_pstore,configfs} ldconfig \
    systemd-{journal-catalog-update,hwdb-update}; do
    ln -sf /dev/null "root/etc/systemd/system/$unit.service"
  done
  # AppArmor comes with a hundred profiles of desktop programs; those of container runtimes stay.
  [ ! -d root/etc/apparmor.d ] ||
    find root/etc/apparmor.d -maxdepth 1 -type f ! -name runc ! -name crun ! -name unprivileged_userns -delete
}
