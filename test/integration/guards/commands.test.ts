// Every command that destroys or reveals something, from its command line to its effect: nothing happens without its
// flag, confirmation or permission, and with them it does. The rows are in table/.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { controlRoutes } from '../../../node/control/routes.ts'
import { Sandbox } from '../../mutants/guards/sandbox.ts'
import { DeployBench } from '../../support/projects/deploy-bench.ts'
import { NodeBench } from './benches/node.ts'
import { Users } from './benches/users.ts'
import { commands } from './definitions.ts'
import { assertPermitted, assertRefused, type Guard, refusedAttempts, titleOf } from './guard.ts'
import { accessGuards } from './table/access.ts'
import { harmlessCommands } from './table/harmless.ts'
import { machineGuards } from './table/machine.ts'
import { nodeGuards } from './table/nodes.ts'
import { type ProjectBench, projectGuards } from './table/projects.ts'
import { stateGuards } from './table/state.ts'
import { volumeGuards } from './table/volumes.ts'

const timeoutMs = 120_000
const table: readonly Guard[] = [
  projectGuards,
  volumeGuards,
  stateGuards,
  accessGuards,
  nodeGuards,
  machineGuards,
].flat()

async function tryGuard<Bench extends { readonly users: Users }>(guard: Guard<Bench>, bench: Bench): Promise<void> {
  const probe = await guard.arrange(bench)
  for (const attempt of refusedAttempts(guard)) await assertRefused(bench.users, guard, probe, attempt)
  await assertPermitted(bench.users, guard, probe)
}

function describeOnNode(title: string, guards: readonly Guard<NodeBench>[], setUp = before, tearDown = after): void {
  describe(title, () => {
    let node: NodeBench
    setUp(() => (node = new NodeBench()).start())
    tearDown(() => node.stop())
    for (const guard of guards) {
      it(titleOf(guard), async () => {
        node.called.clear()
        await tryGuard(guard, node)
        for (const route of guard.routes ?? []) ok(node.called.has(route), `it did not call ${route}`)
      })
    }
  })
}

describe('guards / commands', function () {
  this.timeout(timeoutMs)

  it('each command has a row in the table, or a reason in table/harmless.ts', () => {
    const guarded = new Set(table.map(({ command }) => command))
    const classified = [...guarded, ...Object.values(harmlessCommands).flat()]
    deepEqual(classified.toSorted(), commands.map(({ name }) => name).toSorted())
  })

  it('each flag that overrides a guard or promises a dry run has a row', () => {
    const tried = table.flatMap(({ command, needs = [], unless = [] }) =>
      [...needs, ...unless].map((flag) => `${command} ${flag}`),
    )
    const declared = commands.flatMap(({ name, flags }) => flags.map((flag) => `${name} ${flag}`))
    const dryRuns = table.map(({ command }) => `${command} --dry-run`)
    const guarding = declared.filter((line) => /--(yes|force|purge|keys)$/.test(line) || dryRuns.includes(line))
    deepEqual(
      guarding.filter((line) => !tried.includes(line)),
      [],
    )
  })

  it('each control route that destroys or reveals something has a row, for the role that it is declared for', () => {
    const tried = table.flatMap(({ role, routes = [] }) =>
      routes.map((name) => `${name} ${role === 'root' ? 'socket' : role}`),
    )
    const guarded = Object.values(controlRoutes).filter(({ destroys, reveals }) => (destroys ?? reveals) !== undefined)
    // No command calls this one. gate.test.ts shows that the API serves it to nobody.
    const ofSystemd = 'POST /shutdown socket'
    deepEqual([...tried, ofSystemd].toSorted(), guarded.map(({ name, access }) => `${name} ${access}`).toSorted())
  })

  describe('projects', () => {
    let bench: ProjectBench
    before(async () => {
      const project = await DeployBench.start()
      bench = { project, users: await Users.of(project.api) }
    })
    beforeEach(() => bench.project.next())
    after(() => Promise.all([bench.project.stop(), bench.users.command.end()]))
    for (const guard of projectGuards) it(titleOf(guard), () => tryGuard(guard, bench))
  })

  describeOnNode('volumes', volumeGuards)
  describeOnNode('state', stateGuards)
  describeOnNode('access', accessGuards)
  describeOnNode('nodes', nodeGuards, beforeEach, afterEach)

  describe('machine', () => {
    const file = 'test/integration/guards/uninstall.sandboxed.ts'
    const sandbox = new Sandbox([], 'coverage', 'empty')
    after(() => sandbox.stop())

    it('uninstall and down, in a sandbox', async () => {
      const titles = await sandbox.load(file)
      const failures: string[] = []
      for (const title of titles) {
        const { outcome, message } = await sandbox.run({ test: { file, title }, timeoutMs })
        if (outcome !== 'passed') failures.push(`${title}: ${message}`)
      }
      ok(titles.length > machineGuards.length)
      equal(failures.length, 0, failures.join('\n'))
    })
  })
})
