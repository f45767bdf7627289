// What the most used commands cost: the CPU time of the launcher and all its processes, in turns with an empty Node.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/clusters/cluster.ts'
import { type Figure, ratio, shown, withGoal } from '../figures.ts'
import { inTurns, medianRatio, medians } from '../turns.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
/** The command that is measured: that of a package, such as /usr/bin/shoal, or else this clone's. */
const measured = process.env['SHOAL_BENCH_COMMAND'] ?? launcher
const project = 'bench-commands'
const compose = "services: { web: { image: busybox, command: [sh, -c, 'echo up; exec sleep 9999'] } }"

/** Goals and bounds are ratios to the empty Node. */
const commands = [
  { name: '--version', words: [], goal: 3, bound: 4 },
  { name: '--help', words: [], goal: 3, bound: 4 },
  { name: 'ps', words: ['-p', project], goal: 5, bound: 7 },
  { name: 'logs', words: ['-p', project, 'web'], goal: 5, bound: 7 },
  { name: 'exec', words: ['-p', project, 'web', 'true'], goal: 5, bound: 7 },
] as const

/** Runs a program with the cluster in `home`. Returns its CPU time in milliseconds, and throws if it fails. */
async function processorMs(home: string, ...command: readonly string[]): Promise<number> {
  const script = 'exec 3>&1; TIMEFORMAT="%3U %3S"; { time "$@" < /dev/null > /dev/null 2>&4; } 4>&2 2>&3'
  const environment = { ...process.env, SHOAL_HOME: home, KUBECONFIG: '', LC_ALL: 'C' }
  const { status, stdout, stderr } = await run('bash', ['-c', script, 'bash', ...command], environment)
  if (status !== 0) throw new Error(`${command.join(' ')} ended with ${status}: ${stderr}`)
  return stdout.split(' ').reduce((sum, seconds) => sum + Number(seconds) * 1000, 0)
}

/** Deploys a small project to the cluster in `home`, measures the commands, and removes the project. */
export async function commandFigures(home: string, rounds: number): Promise<readonly Figure[]> {
  const shoal = (...words: readonly string[]): Promise<number> => processorMs(home, launcher, ...words)
  const folder = join(home, project)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'compose.yaml'), compose)
  await shoal('link')
  await shoal('deploy', folder)
  const figures: Figure[] = []
  for (const { name, words, goal, bound } of commands) {
    const ours = (): Promise<number> => processorMs(home, measured, name, ...words)
    // The first run keeps the compiled code.
    await ours()
    const turns = await inTurns(rounds, {
      ours,
      baseline: () => processorMs(home, process.execPath, '-e', '0'),
    })
    const title = `processor time of shoal ${name}`
    const toNode = ratio(`${title}: ratio to a bare Node`, medianRatio(turns), { atMost: bound })
    figures.push(shown(title, medians(turns).ours, 'ms'), withGoal(toNode, { atMost: goal }))
  }
  await shoal('undeploy', project)
  return figures
}
