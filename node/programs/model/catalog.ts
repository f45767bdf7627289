// The programs that a daemon calls, by package, with the oldest versions that it works with. Pure.

/** Programs that are installed together, and so have one version. */
export interface Package {
  /** As in Debian and Ubuntu. */
  readonly name: string
  /** The first one is asked for the version. `a|b` is one program under either name. */
  readonly programs: readonly string[]
  /** `--version` if absent. A program without a version is never started: upnpc would search the network. */
  readonly versionArgs?: readonly string[] | 'none'
  /** The version is that of this Python distribution. The program would take a second to load. */
  readonly pythonDistribution?: string
  readonly minimum?: string
  /** What does not work without it. */
  readonly neededFor: string
  /** Most clusters do not need it, and the feature that does says so itself. */
  readonly isOptional?: true
}

const coreutils = 'stat cat chmod cp dd du env ls mkdir mknod mktemp nice readlink rm rmdir sync touch'.split(' ')
const utilLinux = 'unshare blkid choom fallocate flock ionice nsenter setpriv setsid'.split(' ')
const copies = 'copies and moves of volumes'
const network = 'the Pod network'

/** No minimum is above what Debian 12 or an updated Ubuntu 22.04 has. */
export const packages: readonly Package[] = [
  { name: 'containerd', programs: ['containerd', 'ctr'], minimum: '1.6', neededFor: 'Pods' },
  { name: 'runc', programs: ['runc'], minimum: '1.1', neededFor: 'Pods' },
  { name: 'nftables', programs: ['nft'], minimum: '1.0.2', neededFor: network },
  { name: 'iproute2', programs: ['ip', 'bridge'], versionArgs: ['-V'], minimum: '5.9', neededFor: network },
  { name: 'conntrack', programs: ['conntrack'], minimum: '1.4.6', neededFor: 'Services' },
  { name: 'restic', programs: ['restic'], versionArgs: ['version'], minimum: '0.12', neededFor: copies },
  { name: 'rsync', programs: ['rsync'], minimum: '3.1.3', neededFor: copies },
  // GNU and uutils number their versions differently.
  { name: 'coreutils', programs: coreutils, neededFor: 'volumes' },
  { name: 'util-linux', programs: utilLinux, minimum: '2.36', neededFor: 'Pods and volumes' },
  { name: 'mount', programs: ['mount', 'umount'], minimum: '2.36', neededFor: 'volumes' },
  { name: 'findutils', programs: ['find'], neededFor: copies },
  { name: 'tar', programs: ['tar'], minimum: '1.27', neededFor: 'images, archives and upgrades' },
  { name: 'gzip', programs: ['gzip'], neededFor: 'archives and upgrades' },
  { name: 'bash', programs: ['bash'], minimum: '5.0', neededFor: 'fencing and freezing Pods' },
  { name: 'socat', programs: ['socat'], versionArgs: ['-V'], neededFor: 'graceful shutdowns', isOptional: true },
  { name: 'systemd', programs: ['systemctl'], neededFor: 'reboots', isOptional: true },
  { name: 'iptables', programs: ['iptables'], minimum: '1.8', neededFor: 'opening the firewall', isOptional: true },
  {
    name: 'firewalld',
    programs: ['firewall-cmd'],
    versionArgs: 'none',
    neededFor: 'opening the firewall',
    isOptional: true,
  },
  { name: 'wireguard-tools', programs: ['wg'], minimum: '1.0', neededFor: 'the tunnel', isOptional: true },
  { name: 'wireguard-go', programs: ['wireguard-go|wireguard'], neededFor: 'the tunnel', isOptional: true },
  { name: 'natpmpc', programs: ['natpmpc'], versionArgs: 'none', neededFor: 'port mapping', isOptional: true },
  { name: 'miniupnpc', programs: ['upnpc'], versionArgs: 'none', neededFor: 'port mapping', isOptional: true },
  {
    name: 'lexicon',
    programs: ['lexicon'],
    pythonDistribution: 'dns_lexicon',
    versionArgs: 'none',
    neededFor: 'DNS providers',
    isOptional: true,
  },
  { name: 'btrfs-progs', programs: ['btrfs'], neededFor: 'snapshots on btrfs', isOptional: true },
  { name: 'nfs-common', programs: ['mount.nfs'], versionArgs: ['-V'], neededFor: 'NFS volumes', isOptional: true },
  { name: 'open-iscsi', programs: ['iscsiadm'], neededFor: 'iSCSI volumes', isOptional: true },
  {
    name: 'e2fsprogs',
    programs: ['dumpe2fs', 'mkfs.ext4'],
    versionArgs: ['-V'],
    neededFor: 'iSCSI volumes',
    isOptional: true,
  },
  { name: 'xfsprogs', programs: ['mkfs.xfs'], versionArgs: ['-V'], neededFor: 'iSCSI volumes', isOptional: true },
]
