// The verb of benchmarks: only those that exist.
import { deepEqual, equal } from 'node:assert/strict'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / bench', () => {
  it('names the benchmarks when it does not know one', async () => {
    const command = new TestCommand()
    const { status, err } = await command.run('bench', 'figures')
    equal(status, 2)
    deepEqual(err[0], 'shoal: figures: expected one of api, backup, catchup, deploy, failover, heal, idle, ingress, kubernetes, mirrors, notify, pods, power-cuts, pressure, proxy, reads, scale, sim, size, soak, start, tunnel, uptime, volumes, writes, year')
    await command.end()
  })
})
