// The verb of benchmarks: only those that exist.
import { deepEqual, equal, match } from 'node:assert/strict'
import { runCli } from '../../../../node/cli/program.ts'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / bench', () => {
  it('names the benchmarks when it does not know one', async () => {
    const command = new TestCommand()
    const { status, err } = await command.run('bench', 'figures')
    equal(status, 2)
    const names =
      'api, backup, catchup, containers, deploy, failover, heal, idle, ingress, kubernetes, memory, mirrors, notify, ' +
      'pods, power-cuts, pressure, proxy, reads, scale, sim, size, soak, start, tunnel, uptime, volumes, writes, year'
    deepEqual(err[0], `shoal: figures: expected one of ${names}`)
    await command.end()
  })

  it('says that an installed copy needs a clone', async () => {
    const command = new TestCommand()
    const said: string[] = []
    const installed = { ...command.context, main: `${command.directory}/node/main.ts`, err: (line: string) => void said.push(line) }
    equal(await runCli(['bench', 'sim', '--quick'], installed), 1)
    match(said.join(' '), /needs a clone.*SHOAL_NEEDS_CLONE/)
    await command.end()
  })
})
