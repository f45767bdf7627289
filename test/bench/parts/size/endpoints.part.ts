// The rows of `bench size` about one changed endpoint: what it costs a machine with the rules for 30,000 Pods, and one
// with those for 1,000, in turns. The machines are endpoints-machine.ts.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { podsPerMachine } from '../../../support/network/served-cluster.ts'
import { compared, inTurns, pick } from '../../turns.ts'
import type { EndpointCost } from './endpoints-machine.ts'
import { runPart } from './part.ts'

const bound = 2
const fewMachines = 33
const orders = {
  full: { machines: 1_000, rounds: 5, changes: 120 },
  quick: { machines: 100, rounds: 3, changes: 60 },
} as const

/** A machine among so many. The answer has it follow some changes. It ends with this process. */
async function startMachine(machines: number): Promise<(changes: number) => Promise<EndpointCost>> {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const words = [
    ...user,
    '--net',
    process.execPath,
    join(import.meta.dirname, 'endpoints-machine.ts'),
    String(machines),
  ]
  const child = spawn('unshare', words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  const ended = new Promise<never>((_, reject) =>
    child.once('exit', () => reject(new Error(`the machine among ${machines} has ended`))),
  )
  const answer = (): Promise<EndpointCost> =>
    Promise.race([ended, new Promise<EndpointCost>((resolve) => child.once('message', resolve))])
  await answer()
  return (changes) => {
    child.send(changes)
    return answer()
  }
}

await runPart(async ({ quick }) => {
  const { machines, rounds, changes } = quick ? orders.quick : orders.full
  const [few, many] = [await startMachine(fewMachines), await startMachine(machines)]
  // The first round warms the programs up.
  const [, ...turns] = await inTurns(1 + rounds, { baseline: () => few(changes), ours: () => many(changes) })
  const name = `${machines * podsPerMachine} Pods: one changed endpoint`
  const against = { unit: 'ms', baseline: `${fewMachines * podsPerMachine} Pods`, limit: { atMost: bound } }
  return [
    ...compared(
      { ...against, name: `${name}, the daemon` },
      pick(turns, ({ daemonMs }) => daemonMs),
    ),
    ...compared(
      { ...against, name: `${name}, with nft, conntrack and the kernel` },
      pick(turns, ({ daemonMs, programsMs }) => daemonMs + programsMs),
    ),
  ]
})
