// Machines on which Shoal is installed, for tests of its updates: those of `shoal up`, each with an /opt, an /etc and a
// /usr/local/bin of its own on its own disk, which outlives the machine. In the place of systemd is a script that asks
// the machine's supervisor. Shoal came there by `shoal install` or as a Debian package. Needs root, as an installation
// does.
import { execFileSync } from 'node:child_process'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freshHome, TestCluster } from './cluster.ts'

const root = join(import.meta.dirname, '../../..')

/** A machine's first process calls this once, when its own disk is there. */
const hostname = `#!/bin/sh
set -e
mkdir -p /run/systemd/system
# A package has files in several folders there.
if [ -d /var/lib/disk/work ]; then mount -t overlay overlay -o lowerdir=/usr,upperdir=/var/lib/disk/usr,workdir=/var/lib/disk/work /usr; fi
for folder in etc opt usr/local/bin; do
  own=/var/lib/disk/$folder
  [ -d $own ] || { mkdir -p $own; cp -a /$folder/. $own; }
  mount --bind $own /$folder
done
exec env PATH=/usr/bin:/bin hostname "$@"
`

/** As much of systemd as `shoal install` and the daemon ask of it. A reboot is only noted: the test carries it out. */
const systemctl = `#!/bin/sh
ends() { grep -c '^daemon ended' /var/log/supervisor.log || true; }
daemon() { for process in /proc/[0-9]*; do tr '\\0' ' ' < $process/cmdline | grep -qE '/node/[a-z]+\\.[jt]s daemon ' && echo \${process#/proc/}; done 2> /dev/null; }
case $1 in
  restart)
    case "$* " in *' shoal '* | *' shoal.service '*) ;; *) exit 0 ;; esac
    for pid in $(daemon); do
      kill $pid 2> /dev/null
      while kill -0 $pid 2> /dev/null; do sleep 0.05; done
    done
    sleep 0.2
    ends > /run/ends-before ;;
  reboot) echo asked >> /var/log/reboots ;;
  show) case "$*" in *NRestarts*) echo $(($(ends) - $(cat /run/ends-before))) ;; *) echo ActiveState=active ;; esac ;;
esac
`

/**
 * Has dpkg install the package $2 on the machine whose /var/lib is $1. It may restart nothing there, and later packages
 * may not either.
 */
const installPackage = `set -e
mkdir -p "$1/disk/opt" "$1/disk/usr" "$1/disk/work"
cp -a /etc "$1/disk"; cp -a /var/lib/dpkg "$1"
mount -t overlay overlay -o "lowerdir=/usr,upperdir=$1/disk/usr,workdir=$1/disk/work" /usr
mount --bind "$1/disk/etc" /etc; mount --bind "$1/disk/opt" /opt; mount --bind "$1" /var/lib
printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d; chmod 755 /usr/sbin/policy-rc.d
PATH=/usr/sbin:/usr/bin:/sbin:/bin dpkg --install "$2"
`

/**
 * Starts three machines with what this checkout installs on them, and a fourth if `args` ask for a guest or for
 * `--peers 4`. Makes a cluster of them unless told otherwise.
 */
export function installedMachines(
  by: 'shoal install' | 'dpkg' = 'shoal install',
  ...args: readonly string[]
): Promise<TestCluster> {
  const home = freshHome()
  const numbers = args.includes('--guests') || args.includes('--peers') ? [1, 2, 3, 4] : [1, 2, 3]
  return TestCluster.upFrom(installOn(home, numbers, by), home, ...args)
}

/** Installs this checkout on machines that have not started yet. Returns the folder for {@link TestCluster.upFrom}. */
export function installOn(
  home: string,
  numbers: readonly number[],
  by: 'shoal install' | 'dpkg' = 'shoal install',
): string {
  // The launcher looks for programs here first, and it goes with the home.
  const folder = join(home, 'debian')
  mkdirSync(join(folder, 'usr/bin'), { recursive: true })
  for (const [name, text] of [
    ['hostname', hostname],
    ['systemctl', systemctl],
  ] as const)
    writeFileSync(join(folder, 'usr/bin', name), text, { mode: 0o755 })
  execFileSync(join(root, 'shoal'), ['install', '--root', folder], { stdio: 'pipe' })
  const archive = join(home, 'shoal.deb')
  if (by === 'dpkg') execFileSync(join(root, 'shoal'), ['bundle', '--deb', archive], { stdio: 'pipe' })
  for (const number of numbers) {
    const lib = join(home, `m${number}/lib`)
    mkdirSync(join(lib, 'disk'), { recursive: true })
    if (by === 'dpkg')
      execFileSync('unshare', ['--mount', 'sh', '-c', installPackage, 'sh', lib, archive], { stdio: 'pipe' })
    else
      execFileSync('cp', [
        statSync(lib).dev === statSync(folder).dev ? '-al' : '-a',
        join(folder, 'opt'),
        join(lib, 'disk'),
      ])
  }
  // The daemons are to run from /opt/shoal, which is there for these machines only.
  writeFileSync(
    join(folder, 'shoal'),
    `#!/bin/sh\nexec unshare --mount sh -c 'mount --bind ${folder}/opt /opt && exec /opt/shoal/shoal "$@"' sh "$@"\n`,
    { mode: 0o755 },
  )
  return folder
}
