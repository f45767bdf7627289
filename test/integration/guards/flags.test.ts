// Every flag that makes a command safer or narrower: the command has an effect without the flag, and lacks it with the
// flag. So the test fails if the flag is ignored anywhere between the command line and the effect.
import { DeployBench } from '../../support/projects/deploy-bench.ts'
import { NodeBench } from './benches/node.ts'
import { Users } from './benches/users.ts'
import { loadFlagTables } from './flag-table.ts'
import { assertFlagsPrevent, type Guard } from './guard.ts'
import type { ProjectBench } from './table/projects.ts'

const tables = await loadFlagTables()

const titleOf = ({ command, unless = [], effect }: Guard): string =>
  `${command} ${effect}, but not with ${unless.join(' or ')}`

function describeOnProject(title: string, rows: readonly Guard<ProjectBench>[]): void {
  describe(title, () => {
    let bench: ProjectBench
    before(async () => {
      const project = await DeployBench.start()
      bench = { project, users: await Users.of(project.api) }
    })
    beforeEach(() => bench.project.next())
    after(() => Promise.all([bench.project.stop(), bench.users.command.end()]))
    for (const row of rows) it(titleOf(row), async () => assertFlagsPrevent(bench.users, row, await row.arrange(bench)))
  })
}

function describeOnNode(title: string, rows: readonly Guard<NodeBench>[], setUp = before, tearDown = after): void {
  describe(title, () => {
    let node: NodeBench
    setUp(() => (node = new NodeBench()).start())
    tearDown(() => node.stop())
    for (const row of rows) it(titleOf(row), async () => assertFlagsPrevent(node.users, row, await row.arrange(node)))
  })
}

describe('guards / flags', function () {
  this.timeout(120_000)

  for (const [file, { onProject = [], onNode = [] }] of tables) {
    describeOnProject(file, onProject)
    describeOnNode(file, onNode)
  }
})
