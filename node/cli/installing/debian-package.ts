// Makes a Debian package of this copy, with dpkg-deb alone: program, units and configuration where `shoal install` puts
// them, and what Debian's tools want to know of them. What happens when it is installed, upgraded and removed is told
// by the scripts in debian/.
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { replaceFile } from '../../platform/files/atomic-write.ts'
import { runCommand } from '../../platform/processes.ts'
import { bundleFailed } from '../errors.ts'
import type { Progress } from '../progress.ts'
import {
  defaults,
  fillProgram,
  logindConfig,
  logindFile,
  needrestartConfig,
  needrestartFile,
  place,
  runtimeConfig,
  units,
} from './machine-files.ts'
import { networkManagerFiles } from './network-managers.ts'
import { unitFile } from './units.ts'

export interface DebianPackageOptions {
  /** The project's folder. */
  readonly project: string
  /** The Node binary that runs this. */
  readonly node: string
  /** The file to write. */
  readonly archive: string
  /** Becomes part of the package's version. A release has none. */
  readonly now?: Date
  /** For which the project has its native packages, if not for this machine's. */
  readonly processor?: string
  /** It is installed on this machine and then removed: packing it smaller would only take time. */
  readonly staysHere?: boolean
}

/** What a peer runs; Docker's packages bring the first two in one. */
const needed = [
  'containerd | containerd.io',
  'runc | containerd.io',
  'containernetworking-plugins',
  'nftables',
  'iproute2',
  'conntrack',
  'socat',
  'libatomic1',
  'init-system-helpers',
] as const

/**
 * The launcher installs these at `shoal init`, `shoal join` and an upgrade. If the package depended on them or
 * recommended them, apt would fail to upgrade it without a network, and would bring the kernel that wireguard-tools
 * recommends.
 */
const suggested = ['wireguard-tools', 'wireguard-go', 'natpmpc', 'miniupnpc', 'restic', 'rsync'] as const

const scripts = ['preinst', 'postinst', 'prerm', 'postrm'] as const

/** The version with the time of the package after it, so that each is newer than the one before, and apt takes it. */
export const packageVersion = (version: string, now: Date): string =>
  `${version}+${now.toISOString().slice(0, 19).replaceAll(/\D/g, '')}`

/** Debian's name for a processor that Node calls `x64` or `arm64`. */
export const debianArchitecture = (processor: string): string => (processor === 'arm64' ? 'arm64' : 'amd64')

/** Debian's description of the package (Debian Policy, chapter 5). */
export const control = (version: string, architecture: string, sizeKiB: number): string => `Package: shoal
Version: ${version}
Architecture: ${architecture}
Maintainer: Shoal
Installed-Size: ${sizeKiB}
Depends: ${needed.join(', ')}
Suggests: ${suggested.join(', ')}
Section: admin
Priority: optional
Description: Kubernetes without masters
 Every machine runs the same daemon: peers find each other, agree by gossip and
 an elected leader, schedule Pods, heal failures and proxy Services.
`

async function must(step: string, file: string, args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(file, args)
  if (status !== 0) throw bundleFailed.make({ step, reason: stderr.trim().slice(-400) })
  return stdout
}

/** Writes the package; a half one never bears its name. Throws SHOAL_BUNDLE_FAILED. */
export async function makeDebianPackage(
  { project, node, archive, now, processor = process.arch, staysHere = false }: DebianPackageOptions,
  progress: Progress,
): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'shoal-deb-'))
  try {
    const root = join(work, 'root')
    const put = (path: string, text: string): void => {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
    mkdirSync(join(root, dirname(place)), { recursive: true })
    await fillProgram(project, node, join(root, place))
    put('etc/default/shoal', defaults)
    put('etc/shoal/containerd.toml', runtimeConfig('/usr/lib/cni'))
    put(`usr/lib/${logindFile}`, logindConfig)
    for (const [file, text] of Object.entries(networkManagerFiles)) put(`usr/lib/${file}`, text)
    // Not a conffile, so that it goes with the units.
    put(needrestartFile, needrestartConfig)
    mkdirSync(join(root, 'usr/lib/systemd/system'), { recursive: true })
    for (const unit of units) copyFileSync(unitFile(project, unit), join(root, 'usr/lib/systemd/system', unit))
    mkdirSync(join(root, 'usr/bin'))
    symlinkSync(join(place, 'shoal'), join(root, 'usr/bin/shoal'))
    progress.step('the project, its packages and Node are copied')
    const sizeKiB = Number.parseInt(
      await must('measure the package', 'du', ['--summarize', '--block-size=1024', root]),
      10,
    )
    const { version }: { readonly version: string } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'))
    const fullVersion = now === undefined ? version : packageVersion(version, now)
    put('DEBIAN/control', control(fullVersion, debianArchitecture(processor), sizeKiB))
    put('DEBIAN/conffiles', '/etc/default/shoal\n/etc/shoal/containerd.toml\n')
    for (const script of scripts)
      copyFileSync(join(project, 'node/cli/installing/debian', script), join(root, 'DEBIAN', script))
    for (const script of scripts) chmodSync(join(root, 'DEBIAN', script), 0o755)
    // What a private umask made would be closed to the users of the machine.
    await must('make the package readable by all users', 'chmod', ['--recursive', 'u=rwX,go=rX', root])
    const compression = staysHere ? ['-Znone'] : ['-Zgzip', '-z3']
    await replaceFile(archive, resolve(`${archive}.part`), (part) =>
      must('write the package', 'dpkg-deb', ['--root-owner-group', ...compression, '--build', root, part]),
    )
    progress.step(`${archive} is written`)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
