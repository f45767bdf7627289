// The archive of `shoal add` for another type of processor than this one's, with the real packages from npm's registry.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeArchive } from '../../../node/cli/adding/archive.ts'
import { buildIn } from '../../../node/platform/build.ts'

const project = join(import.meta.dirname, '../../..')

/** The field e_machine of an ELF header (System V ABI, "ELF Header"). */
const elfMachines = { x64: 62, arm64: 183 } as const
const elfMachineOffset = 18

describe('e2e / adding / processors', function () {
  this.timeout(600_000)
  const work = mkdtempSync(join(tmpdir(), 'shoal-processors-'))
  after(() => rmSync(work, { recursive: true }))

  it('the same build, with Node and the native packages of the other processor alone', async () => {
    const processor = process.arch === 'arm64' ? 'x64' : 'arm64'
    const archive = await makeArchive({ project, node: process.execPath, processor, work })
    const listed = execFileSync('tar', ['-xvzf', archive, '-C', work], { encoding: 'utf8', maxBuffer: 1 << 26 })
    const natives = [...listed.matchAll(/^shoal\/node_modules\/((?:@[^/]+\/)?[^/]*linux-\w+)\/package\.json$/gm)].map(
      ([, name = '']) => name,
    )
    const wanted = ['@esbuild/', '@koromix/koffi-', '@msgpackr-extract/msgpackr-extract-', 'node-'].map(
      (stem) => `${stem}linux-${processor}`,
    )
    deepEqual(natives.toSorted(), wanted)
    const node = readFileSync(join(work, `shoal/node_modules/node-linux-${processor}/bin/node`))
    equal(node.readUInt16LE(elfMachineOffset), elfMachines[processor])
    deepEqual(await buildIn(join(work, 'shoal')), { ...(await buildIn(project)), processor })
  })
})
