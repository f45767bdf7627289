// Every flag that makes a command safer or narrower: the command has an effect without the flag, and lacks it with the
// flag. So the test fails if the flag is ignored anywhere between the command line and the effect. The flags come from
// the command definitions, and each needs a row or a reason (flag-table.ts).
import { deepEqual, equal, ok } from 'node:assert/strict'
import { Sandbox } from '../../mutants/guards/sandbox.ts'
import { DeployBench } from '../../support/projects/deploy-bench.ts'
import { NodeBench } from './benches/node.ts'
import { Users } from './benches/users.ts'
import { commands, flagIn } from './definitions.ts'
import { loadFlagTables } from './flag-table.ts'
import { installingRows } from './flags/installing.ts'
import { describeTargets, targetFlagsOf } from './flags/targets.ts'
import { assertFlagsPrevent, type Guard } from './guard.ts'
import { accessGuards } from './table/access.ts'
import { machineGuards } from './table/machine.ts'
import { nodeGuards } from './table/nodes.ts'
import { type ProjectBench, projectGuards } from './table/projects.ts'
import { stateGuards } from './table/state.ts'
import { volumeGuards } from './table/volumes.ts'

const timeoutMs = 120_000
const tables = await loadFlagTables()
const sharingNode = [...volumeGuards, ...stateGuards, ...accessGuards]

const named = (command: string, flags: readonly string[] = []): readonly string[] =>
  flags.map((flag) => `${command} ${flagIn(flag)}`)
const provenBy = ({ command, unless }: Guard): readonly string[] => named(command, unless)
const titleOf = ({ command, unless = [], effect }: Guard): string => `${command} ${effect}, unless ${unless.join(', ')}`

/** Of the rows in table/, one for each flag. commands.test.ts tries the others. */
function sampleOf<Bench>(rows: readonly Guard<Bench>[]): readonly Guard<Bench>[] {
  const byFlag = new Map(rows.flatMap((row) => provenBy(row).map((flag) => [flag, row] as const)))
  return rows.filter((row) => byFlag.values().some((one) => one === row))
}

function describeOnProject(title: string, rows: readonly Guard<ProjectBench>[]): void {
  describe(title, () => {
    let bench: ProjectBench
    before(async () => {
      const project = await DeployBench.start()
      bench = { project, users: await Users.of(project.api) }
    })
    after(() => Promise.all([bench.project.stop(), bench.users.command.end()]))
    for (const row of rows) {
      it(titleOf(row), () =>
        assertFlagsPrevent(bench.users, row, () => {
          bench.project.next()
          return row.arrange(bench)
        }),
      )
    }
  })
}

function describeOnNode(title: string, rows: readonly Guard<NodeBench>[], setUp = before, tearDown = after): void {
  describe(title, () => {
    let node: NodeBench
    setUp(() => (node = new NodeBench()).start())
    tearDown(() => node.stop())
    for (const row of rows) it(titleOf(row), () => assertFlagsPrevent(node.users, row, () => row.arrange(node)))
  })
}

describe('guards / flags', function () {
  this.timeout(timeoutMs)

  it('each flag has a row, or a reason why it makes nothing safer or narrower, in a file SUBJECT.flags.ts', () => {
    const all = [...tables.values()]
    const rows = all.flatMap(({ onProject = [], onNode = [] }) => [...onProject, ...onNode])
    const guards = [...projectGuards, ...sharingNode, ...nodeGuards]
    const ordinary = all.flatMap((table) => Object.values(table.ordinary ?? {}).flat())
    const declared = ordinary.flatMap((line) => named(line.replace(/ -.*/, ''), line.match(/(?<= )-\S+/g) ?? []))
    const classified = new Set([
      ...[...rows, ...guards, ...installingRows].flatMap(provenBy),
      ...commands.flatMap((command) => named(command.name, targetFlagsOf(command))),
      // These permit more, and commands.test.ts shows that nothing happens without them.
      ...[...guards, ...machineGuards].flatMap(({ command, needs }) => named(command, needs)),
      ...declared,
    ])
    const defined = new Set(commands.flatMap(({ name, flags }) => named(name, flags)))
    const alwaysSafer = / --(dry-run|rehearse)$/
    deepEqual(
      declared.filter((flag) => alwaysSafer.test(flag)),
      [],
      'these need a row',
    )
    deepEqual([...defined.difference(classified)], [], 'these are not classified')
    deepEqual(
      [...classified.difference(defined)].filter((flag) => !flag.endsWith(' --json')),
      [],
      'these are gone',
    )
  })

  describeTargets()
  describeOnProject('table/projects.ts', sampleOf(projectGuards))
  describeOnNode('table/state.ts', sampleOf(sharingNode))
  describeOnNode('table/nodes.ts', sampleOf(nodeGuards), beforeEach, afterEach)
  for (const [file, { onProject = [], onNode = [] }] of tables) {
    describeOnProject(file, onProject)
    describeOnNode(file, onNode)
  }

  describe('flags/installing.ts', () => {
    const file = 'test/integration/guards/installing.sandboxed.ts'
    const sandbox = new Sandbox([], 'coverage', 'empty')
    after(() => sandbox.stop())

    it('--root spares the machine, in a sandbox', async () => {
      const titles = await sandbox.load(file)
      equal(titles.length, installingRows.length)
      for (const title of titles) {
        const { outcome, message } = await sandbox.run({ test: { file, title }, timeoutMs })
        ok(outcome === 'passed', `${title}: ${message}`)
      }
    })
  })
})
