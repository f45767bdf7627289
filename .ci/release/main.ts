// `npm run release [-- --out FOLDER --tag vVERSION --only linux-amd64]`: builds the files of a release from this
// checkout, and publishes nothing. All forms have the same build of Shoal, already linked.
import { ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../node/base/errors.ts'
import { debianArchitecture, makeDebianPackage } from '../../node/cli/installing/debian-package.ts'
import {
  fitToPlatform,
  isNative,
  lockedPackages,
  type Platform,
  runsOn,
} from '../../node/cli/installing/native-packages.ts'
import { packFolder } from '../../node/cli/installing/packing.ts'
import { copyTree } from '../../node/cli/installing/tree.ts'
import { buildIn } from '../../node/platform/build.ts'
import { linkedProgram } from '../../node/platform/linked-program.ts'
import { ownVersion as version } from '../../node/platform/files/version.ts'
import { writePauseImage } from './pause-image.ts'
import { dependencyList, installerFor, releaseNotes } from './texts.ts'

const project = join(import.meta.dirname, '../..')
const read = (file: string): string => readFileSync(join(project, file), 'utf8')

const gzipLevel = 6
const platforms = ['linux', 'darwin'].flatMap((system) => ['x64', 'arm64'].map((processor) => ({ system, processor })))
const packages = lockedPackages(read('package-lock.json')).filter((one) =>
  platforms.some((platform) => runsOn(one, platform)),
)

const nameOf = ({ system, processor }: Platform): string => `${system}-${debianArchitecture(processor)}`

interface Folders {
  readonly out: string
  /** Temporary. */
  readonly work: string
  /** The copy of Shoal, which is fitted to one platform after the other. */
  readonly tree: string
}

/** The archive of a platform, and for Linux the Debian package. */
async function buildPlatform(platform: Platform, { out, work, tree }: Folders): Promise<void> {
  const { system, processor } = platform
  const architecture = debianArchitecture(processor)
  console.log(`building for ${nameOf(platform)}`)
  await fitToPlatform(tree, platform)
  if (system === 'linux') {
    await writePauseImage(join(tree, 'images/00-pause.tar'), architecture, work)
    const node = join(tree, `node_modules/node-linux-${processor}/bin/node`)
    const archive = join(out, `shoal_${version}_${architecture}.deb`)
    await makeDebianPackage({ project: tree, node, archive, processor }, { step: () => undefined })
  }
  await packFolder(tree, join(out, `shoal-${version}-${nameOf(platform)}.tar.gz`), gzipLevel)
  rmSync(join(tree, 'images'), { recursive: true, force: true })
}

/** npm-command.sh explains its form. */
async function buildNpmPackage({ out, work, tree }: Folders): Promise<void> {
  console.log('building the npm package')
  const folder = join(work, 'package')
  mkdirSync(folder)
  const natives = packages.filter(isNative)
  for (const native of natives) rmSync(join(tree, native.folder), { recursive: true, force: true })
  await packFolder(tree, join(folder, 'shoal.tar.gz'), gzipLevel)

  const { name, description, license, bin }: Record<string, unknown> = JSON.parse(read('package.json'))
  const optionalDependencies = Object.fromEntries(natives.map((native) => [native.name, native.version]))
  const manifest = { name, version, description, license, bin, os: ['linux', 'darwin'], optionalDependencies }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest, undefined, 2))
  writeFileSync(join(folder, 'native-packages'), natives.map((native) => `${native.name}\n`).join(''))
  writeFileSync(join(folder, 'build'), `release-${(await buildIn(tree))?.id}\n`)
  cpSync(join(project, '.ci/release/npm-command.sh'), join(folder, 'shoal'))
  for (const file of ['LICENSE', 'README.md']) cpSync(join(project, file), join(folder, file))
  await packFolder(folder, join(out, `shoal-${version}.tgz`))
}

async function build(folders: Folders, only: string | undefined): Promise<void> {
  const { out, work, tree } = folders
  const chosen = platforms.filter((platform) => only === undefined || only === nameOf(platform))
  ok(chosen.length > 0, `--only takes one of ${platforms.map(nameOf).join(', ')}`)
  const notes = releaseNotes(read('CHANGELOG.md'), version)
  const installer = installerFor(read('install.sh'), process.env['SHOAL_DOWNLOAD_URL'] ?? '')

  console.log('downloading BusyBox for the pause image')
  execFileSync(join(project, '.ci/release/fetch-busybox.sh'), [work], { stdio: ['ignore', 'ignore', 'inherit'] })
  const [, busyboxVersion = ''] = readdirSync(join(work, 'amd64'))[0]?.split('_') ?? []
  const dependencies = dependencyList(packages, decodeURIComponent(busyboxVersion))

  await copyTree(project, tree, process.execPath)
  ok(linkedProgram(tree) !== undefined, 'the program could not be linked: the checkout is read-only or changing')
  mkdirSync(out, { recursive: true })
  for (const folder of [tree, out]) writeFileSync(join(folder, 'DEPENDENCIES.md'), dependencies)
  for (const platform of chosen) await buildPlatform(platform, folders)
  if (only === undefined) await buildNpmPackage(folders)
  await packFolder(join(work, 'busybox-source'), join(out, 'busybox-source.tar.gz'))
  writeFileSync(join(out, 'NOTES.md'), notes)
  writeFileSync(join(out, 'install.sh'), installer, { mode: 0o755 })

  // Last, so that an interrupted build cannot be installed or published.
  const sums = readdirSync(out).map((name) => `${hash('sha256', readFileSync(join(out, name)))}  ${name}\n`)
  writeFileSync(join(out, 'SHA256SUMS'), sums.join(''))
  console.log(`Shoal ${version} is in ${out}`)
}

async function main(work: string): Promise<void> {
  const { values } = parseArgs({
    options: { out: { type: 'string' }, tag: { type: 'string' }, only: { type: 'string' } },
  })
  ok(values.tag === undefined || values.tag === `v${version}`, `the tag must be v${version}, as in package.json`)
  const out = resolve(values.out ?? join(project, 'dist'))
  if (values.out === undefined) rmSync(out, { recursive: true, force: true })
  ok(!existsSync(out) || readdirSync(out).length === 0, `${out} is not empty`)
  // dpkg-deb would change the file times by which the linked program is known to be current.
  delete process.env['SOURCE_DATE_EPOCH']
  await build({ out, work, tree: join(work, 'shoal') }, values.only)
}

const temporary = mkdtempSync(join(tmpdir(), 'shoal-release-'))
try {
  await main(temporary)
} catch (error) {
  console.error(`release: ${messageOf(error)}`)
  process.exitCode = 1
} finally {
  rmSync(temporary, { recursive: true, force: true })
}
