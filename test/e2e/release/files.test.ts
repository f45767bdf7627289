// All files of `npm run release`: each form has the same build, already linked, with the binaries of its platform.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeArchive } from '../../../node/cli/adding/archive.ts'
import { commandIn } from '../../../node/cli/uninstalling/removal.ts'
import { buildIn } from '../../../node/platform/build.ts'
import { linkedProgram } from '../../../node/platform/linked-program.ts'
import { ownVersion } from '../../../node/platform/files/version.ts'
import { builtRelease } from '../../support/cli/release.ts'

/** What file(1) says of a platform's binaries. */
const binaries = {
  'linux-amd64': /ELF.*x86-64/,
  'linux-arm64': /ELF.*aarch64/,
  'darwin-amd64': /Mach-O.*x86_64/,
  'darwin-arm64': /Mach-O.*arm64/,
}

describe('e2e / release / files', function () {
  this.timeout(1_200_000)
  const work = mkdtempSync(join(tmpdir(), 'shoal-release-files-'))
  const builds = new Set<string | undefined>()
  let release: string
  let cwd: string

  before(async () => {
    release = await builtRelease(work)
  })
  beforeEach(() => {
    cwd = mkdtempSync(join(work, 'case-'))
  })
  after(() => rmSync(work, { recursive: true }))

  const sh = (script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8', env: { ...process.env, XDG_CACHE_HOME: cwd } }).trim()

  async function checkCopy(folder: string, binary: RegExp): Promise<void> {
    ok(linkedProgram(join(cwd, folder)), 'it needs no build')
    equal(builds.add((await buildIn(join(cwd, folder)))?.id).size, 1)
    const said = sh(
      `cd ${folder}/node_modules; file -b node-*/bin/node @esbuild/*/bin/* $(find @koromix @msgpackr-extract -name '*.node')`,
    )
    for (const line of said.split('\n')) match(line, binary)
  }

  it('every file has its checksum', () => {
    equal(
      sh(`cd ${release}; sha256sum -c SHA256SUMS | cut -d: -f1 | sort`),
      sh(`ls ${release} | grep -v SHA256SUMS | sort`),
    )
  })

  for (const [platform, binary] of Object.entries(binaries)) {
    it(`the archive for ${platform}`, async () => {
      sh(`tar -xf ${release}/shoal-${ownVersion}-${platform}.tar.gz`)
      await checkCopy('shoal', binary)
    })
  }

  for (const architecture of ['amd64', 'arm64'] as const) {
    it(`the Debian package for ${architecture}, with its pause image`, async () => {
      const file = `${release}/shoal_${ownVersion}_${architecture}.deb`
      equal(sh(`dpkg-deb -f ${file} Version Architecture`), `Version: ${ownVersion}\nArchitecture: ${architecture}`)
      sh(`dpkg-deb -x ${file} .; tar -xf opt/shoal/images/00-pause.tar; tar -xf layer.tar ./bin/busybox`)
      await checkCopy('opt/shoal', binaries[`linux-${architecture}`])
      match(sh('file -b bin/busybox'), binaries[`linux-${architecture}`])
      match(sh('cat ./*.json'), new RegExp(`"architecture":"${architecture}"`))
    })
  }

  it('the npm package runs without scripts, has what `shoal add` sends to arm64, and is removed', async () => {
    sh(
      `npm install -g --prefix "$PWD/npm" --ignore-scripts --prefer-offline --no-audit ${release}/shoal-${ownVersion}.tgz`,
    )
    equal(sh('npm/bin/shoal --version 2>&1'), `shoal ${ownVersion}`)
    const copy = sh('echo shoal/npm-*/release-*')
    await checkCopy(copy, /ELF/)
    const archive = await makeArchive({
      project: join(cwd, copy),
      node: process.execPath,
      processor: 'arm64',
      work: cwd,
    })
    sh(`mkdir sent; tar -xf ${archive} -C sent`)
    await checkCopy('sent/shoal', binaries['linux-arm64'])
    await commandIn(join(cwd, copy, '..'))?.remove()
    deepEqual(sh('find npm shoal ! -type d'), '')
  })
})
