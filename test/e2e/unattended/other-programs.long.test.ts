// Shoal with other versions of its programs than this machine has: restic from before format 2 beside later ones, and
// uutils in place of GNU's coreutils.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { globSync, mkdtempSync, readdirSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { openPlace } from '../../../node/backup/places/place.ts'
import { persistentVolumes } from '../../../node/client/resource-types.ts'
import { unpack } from '../../../node/copies/filling/unpacking.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import type { Copy } from '../../../node/copies/model/copies.ts'
import { repositoryName } from '../../../node/copies/model/names.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { Readers } from '../../../node/copies/reading/readers.ts'
import { packages } from '../../../node/programs/model/catalog.ts'
import { trialSuite } from '../../support/buckets/trial-suite.ts'
import { CopiesBench } from '../../support/copies/bench.ts'
import { filesSuite } from '../../support/copies/files-suite.ts'
import { seedingSuite } from '../../support/copies/seeding-suite.ts'
import { makeAssignment, minuteMs, testKey } from '../../support/copies/fixtures.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const root = join(import.meta.dirname, '../../..')
const machinesPath = process.env['PATH'] ?? ''
const { signal } = new AbortController()
const programsOf = (release: string, name: string): string =>
  join(execFileSync(join(root, 'test/later-package.sh'), [release, name], { encoding: 'utf8' }).trim(), 'usr/bin')

function useRestic(release: string): void {
  process.env['PATH'] = `${programsOf(release, 'restic')}:${machinesPath}`
}

for (const release of ['bullseye', 'forky']) {
  describe(`e2e / unattended / saved files and seeding with the restic of ${release}`, function () {
    this.timeout(400_000)
    before(() => useRestic(release))
    after(() => void (process.env['PATH'] = machinesPath))
    describe('files', filesSuite)
    describe('seeding', () => seedingSuite(() => openPlace(projectFolder({}), {})))
  })

  describe(`e2e / unattended / trial restores from a folder with the restic of ${release}`, function () {
    this.timeout(400_000)
    let folder = ''
    trialSuite(() => {
      useRestic(release)
      folder = mkdtempSync(join(tmpdir(), 'shoal-trial-'))
      return openPlace(folder, {})
    })
    after(() => {
      process.env['PATH'] = machinesPath
      rmSync(folder, { recursive: true })
    })
  })
}

describe('e2e / unattended / other versions of restic', function () {
  this.timeout(400_000)
  let bench: CopiesBench
  beforeEach(() => {
    bench = new CopiesBench()
    const script = String.raw`ln -s "$(printf 'caf\351')" link; truncate -s 20M sparse; echo end >> sparse`
    execFileSync('sh', ['-ec', script], { cwd: bench.folder })
  })
  afterEach(() => {
    process.env['PATH'] = machinesPath
    bench.remove()
  })

  function read(copy: Copy): Promise<string> {
    const holders = { fullPeersAlive: () => [], askToRead: async () => undefined }
    return new Readers({ self: 'b', holders, repositories: bench.deps.repositories }).read(copy, 'a', signal)
  }

  async function fill(copy: Copy, held?: Copy): Promise<string> {
    const { restic } = await bench.deps.repositories.open('moved', copy, signal)
    const [folder, workshop] = [join(bench.directory, 'moved'), join(bench.directory, 'work')]
    const folders = {
      make: mkdir,
      remove: (path: string) => rm(path, { recursive: true, force: true }),
      workshop: String,
    }
    await unpack(folders, bench.api.clock, { restic, copy, held, folder, workshop, signal, report: () => {} })
    return folder
  }

  for (const [from, to] of [
    ['trixie', 'bullseye'],
    ['bullseye', 'bookworm'],
    ['bookworm', 'forky'],
  ] as const) {
    it(`moves a volume with its links and holes in two passes from ${from} to ${to}`, async () => {
      useRestic(from)
      await bench.round()
      const first = bench.newest
      bench.write('later', 'text')
      await bench.round(minuteMs)
      useRestic(to)
      equal(await read(bench.newest), '')
      await fill(first)
      const folder = await fill(bench.newest, first)
      deepEqual(readdirSync(folder), ['later', 'link', 'sparse'])
      equal(readlinkSync(join(folder, 'link'), 'latin1'), 'caf\u00E9')
      ok(statSync(join(folder, 'sparse')).blocks < 2048)
      execFileSync('cmp', [join(folder, 'sparse'), join(bench.folder, 'sparse')])
      match(await read({ ...first, id: 'a'.repeat(12) }), /missing|restic says/)
      for (const file of bench.filesOf(first, 'data')) rmSync(file)
      match(await read(first), /is missing/)
    })
  }

  it('begins to compress a repository of the oldest restic with the newest', async () => {
    useRestic('bullseye')
    await bench.round()
    useRestic('forky')
    const annotations = { [assignmentAnnotation]: storedText(makeAssignment({ mayCompress: true })) }
    await bench.deps.client.resource(persistentVolumes).patch('v', undefined, { metadata: { annotations } })
    bench.write('later', 'text')
    await bench.round(minuteMs)
    deepEqual([bench.record.failures, bench.record.repositories.map(({ format }) => format)], [[], [2]])
    deepEqual(readdirSync(await fill(bench.newest)), ['later', 'link', 'sparse'])
  })

  it('replaces a repository in format 2 once a machine cannot read it, and keeps its copies', async () => {
    useRestic('bookworm')
    const { restic } = await bench.deps.repositories.open(
      'v',
      { holder: 'b', repository: repositoryName(testKey, 1) },
      signal,
    )
    await restic.run(['init'])
    await bench.round()
    const compressed = bench.newest
    const annotations = { [assignmentAnnotation]: storedText(makeAssignment({ needsPortable: true })) }
    await bench.deps.client.resource(persistentVolumes).patch('v', undefined, { metadata: { annotations } })
    await bench.round(minuteMs)
    deepEqual(
      bench.record.repositories.map(({ format }) => format),
      [2, 1],
    )
    equal(await read(compressed), '')
    useRestic('bullseye')
    match(await read(compressed), /too old for this copy/)
    equal(await read(bench.newest), '')
  })
})

describe('e2e / unattended / uutils', function () {
  this.timeout(400_000)

  it('passes the tests of what calls coreutils', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-uutils-'))
    const program = join(programsOf('trixie', 'rust-coreutils'), 'coreutils')
    // It needs the C library of its own release.
    const [loader = ''] = globSync(join(programsOf('trixie', 'libc6'), '../lib/*/ld-linux-*'))
    const start = `exec '${loader}' --library-path '${dirname(loader)}' '${program}'`
    for (const name of packages.find((one) => one.name === 'coreutils')?.programs ?? [])
      writeFileSync(join(folder, name), `#!/bin/sh\n${start} ${name} "$@"\n`, { mode: 0o755 })
    const tests = [
      'platform/detached/start',
      'kubelet/volumes/guarded-paths',
      'copies/restic/file-notes',
      'copies/filling/unpacking',
      'copies/folders/restore',
      'copies/folders/size',
      'kubelet/docker/devices',
      'kubelet/volumes/disk-format',
      'platform/files/copy-exactly',
    ]
    try {
      const env = { ...process.env, PATH: `${folder}:${machinesPath}` }
      match(execFileSync('sh', ['-c', 'stat /nonexistent 2>&1 || :'], { env, encoding: 'utf8' }), /os error 2/)
      execFileSync(
        'mocha',
        tests.map((name) => `test/node/${name}.test.ts`),
        { cwd: root, env, stdio: 'inherit' },
      )
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
