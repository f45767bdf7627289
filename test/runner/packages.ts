// The Debian packages that each job needs. The runner installs those that are missing before it starts any job.
// `./shoal prepare` has already installed what Shoal itself cannot run without, such as containerd and nftables.
import type { Job } from './job.ts'

const everyJob = ['curl', 'openssl', 'procps']

/** The launcher goes on without these if apt is slow, and an ordinary user has them unpacked or does not need them. */
export const packagesOfRoot = [
  'iptables',
  'miniupnpc',
  'natpmpc',
  'restic',
  'rsync',
  'uidmap',
  'wireguard-go',
  'wireguard-tools',
]

const builder = ['buildah', 'busybox-static']
const sshServer = ['openssh-client', 'openssh-server', 'sudo']
const bind = ['bind9', 'bind9-dnsutils']
const bsdTools = ['libarchive-tools', 'original-awk']
const fileSystems = ['btrfs-progs', 'xfsprogs']
const powerCuts = ['e2fsprogs', 'xfsprogs']
const emulator = ['dpkg-dev', 'e2fsprogs', 'mmdebstrap', 'openssh-client', 'qemu-system-x86']

/** A key is a job's name, or a folder: then it stands for all jobs whose command names a file in it. */
export const declaredPackages: Readonly<Record<string, readonly string[]>> = {
  'test/browser/': ['chromium'],
  'test/e2e/adding/': sshServer,
  'test/e2e/apart/': ['e2fsprogs'],
  'test/e2e/compose/': ['debootstrap', 'docker-compose', 'docker.io'],
  'test/e2e/release/': [...sshServer, 'debian-archive-keyring', 'file', 'git'],
  'test/e2e/root/': ['iputils-ping'],
  'test/e2e/sites/': builder,
  'test/e2e/unattended/': ['e2fsprogs', 'iputils-ping'],
  'test/machines/': emulator,
  'as-user': ['e2fsprogs'],
  'chaos-lasting': ['e2fsprogs'],
  flags: ['bubblewrap'],
  'guard-mutants': ['bubblewrap'],
  'guard-mutants-sample': ['bubblewrap'],
  integration: [
    ...bsdTools,
    'bubblewrap',
    'busybox-static',
    'docker-registry',
    'e2fsprogs',
    'git',
    'iptables',
    'jq',
    'openssh-client',
  ],
  shellcheck: ['shellcheck'],
  'e2e-anywhere': ['tcpdump'],
  'e2e-beside-nginx': ['nginx'],
  'e2e-builders': ['docker.io', 'podman'],
  'e2e-clear-text': ['tcpdump'],
  'e2e-clocks': ['faketime'],
  'e2e-clocks.long': ['faketime'],
  'e2e-conda-docker': ['docker.io'],
  'e2e-conda-from-docker': [...sshServer, 'docker.io'],
  'e2e-conda-from-k3s': [...sshServer, 'jq'],
  'e2e-conda-ingress': ['haproxy'],
  'e2e-conda-labels': ['docker.io'],
  'e2e-conda-proxy': ['sudo', 'tinyproxy-bin'],
  'e2e-conda-receivers': ['python3-aiosmtpd'],
  'e2e-conda-strangers': ['tmux'],
  'e2e-copies-faults.long': [...fileSystems, 'python3'],
  'e2e-dashboard-backups.long': ['chromium'],
  'e2e-dns': bind,
  'e2e-dns-hosted': ['lexicon', 'python3-boto3', 'python3-dnspython'],
  'e2e-dns-providers': [...bind, 'lexicon', 'pdns-backend-sqlite3', 'pdns-server'],
  'e2e-existing-data': ['docker.io'],
  'e2e-instant-disks.long': fileSystems,
  'e2e-kernel-state': ['systemd', 'tcpdump'],
  'e2e-local-disks': ['xfsprogs'],
  'e2e-loop-disks': powerCuts,
  'e2e-mac': [...sshServer, ...bsdTools, 'git', 'openssl'],
  'e2e-mapped-port': ['miniupnpd-nftables'],
  'e2e-rehearsal': bind,
  'e2e-move': [...sshServer, 'git', 'openssl'],
  'e2e-packed': ['git'],
  'e2e-digests': ['docker-registry'],
  'e2e-runtime-repair': [...powerCuts, ...builder, 'docker-registry'],
  'e2e-power-cuts': powerCuts,
  'e2e-registry': ['docker-registry'],
  'e2e-lost-laptop': sshServer,
  'e2e-own-resolver.long': ['dnsmasq-base', 'python3-aiosmtpd'],
  'e2e-running': [...sshServer, 'git', 'openssl'],
  'e2e-start': sshServer,
  'e2e-uptime': powerCuts,
  'e2e-year': ['xfsprogs'],
  'machines-arm64': ['kmod', 'qemu-system-arm'],
  'machines-lxc': ['curl', 'rsync'],
  'machines-start': [...sshServer, ...builder],
  'machines-upkeep': ['binutils', 'debian-archive-keyring', 'faketime', 'openssl', 'tcpdump'],
}

/** Whether a key of {@link declaredPackages} stands for this job. */
export function appliesTo(key: string, { name, command }: Job): boolean {
  return key.endsWith('/') ? command.includes(key) : key === name
}

/** The packages that a job needs. */
export function packagesOf(job: Job): readonly string[] {
  const own = Object.entries(declaredPackages).flatMap(([key, packages]) => (appliesTo(key, job) ? packages : []))
  return [...new Set([...everyJob, ...own])]
}
