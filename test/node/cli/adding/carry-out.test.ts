// The order of the steps of `shoal add`, and what one machine's failure means for the others; the machines only note
// what they are asked.
import { deepEqual, equal } from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { carryOut, severalAtOnce } from '../../../../node/cli/adding/carry-out.ts'
import { stepFailed } from '../../../../node/cli/adding/errors.ts'
import { maxMachinesAtOnce } from '../../../../node/cli/adding/limits.ts'
import type { Machine } from '../../../../node/cli/adding/machine.ts'

/** Adds a, b and c, of which a makes the cluster; the step `failing` fails. */
async function added(
  failing: string,
): Promise<{ readonly steps: readonly string[]; readonly failed: readonly string[] }> {
  const hosts = ['a', 'b', 'c']
  const steps: string[] = []
  const machine = (host: string): Machine => ({
    host,
    run: async ({ name, args = [] }) => {
      await nextTurn()
      if (`${host} ${name}` === failing) throw stepFailed.make({ host, step: name, reason: 'broken' })
      if (name === 'init' || name === 'join') steps.push([host, name, ...args].join(' '))
      return 'shoal1.x\n'
    },
  })
  const newcomers = hosts.map((host) => ({
    host,
    name: host,
    processor: 'x64' as const,
    needsArchive: false,
    needsInstall: true,
    options: [],
  }))
  const failed = await carryOut(
    { inviter: 'a', newcomers, members: [] },
    {
      machines: new Map(hosts.map((host) => [host, machine(host)])),
      archives: new Map(),
      build: 'new',
      asGuests: false,
      initFlags: ['--overlay', 'vxlan'],
      progress: { step: () => undefined },
      report: ({ message }) => void steps.push(message),
    },
  )
  return { steps, failed }
}

describe('cli / adding / carry out', () => {
  it('the first makes the cluster with the flags of init, then the others join', async () => {
    deepEqual(await added(''), { steps: ['a init --overlay vxlan', 'b join', 'c join'], failed: [] })
  })

  it('a machine that fails keeps no other out', async () => {
    deepEqual(await added('b install'), {
      steps: ['b: could not install: broken', 'a init --overlay vxlan', 'c join'],
      failed: ['b'],
    })
  })

  it('nobody waits for a cluster that is not made', async () => {
    deepEqual(await added('a init'), { steps: ['a: could not init: broken'], failed: ['a', 'b', 'c'] })
  })

  it('works on a limited number at a time', async () => {
    const items = Array.from({ length: 3 * maxMachinesAtOnce }, (_, i) => i)
    let busy = 0
    let mostBusy = 0
    const results = await severalAtOnce(items, async (item) => {
      mostBusy = Math.max(mostBusy, ++busy)
      await nextTurn()
      busy--
      return item
    })
    deepEqual(results, items)
    equal(mostBusy, maxMachinesAtOnce)
  })
})
