// Runs one sequence of an owner's steps on a new cluster, until it ends or something that must hold does not.
import { join } from 'node:path'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { officialPostgresImage } from '../../../support/images/postgres-image.ts'
import { dataActions } from './data-actions.ts'
import { Machines } from './machines.ts'
import { type Model, Violation } from './model.ts'
import { nodeActions } from './node-actions.ts'
import { Owner } from './owner.ts'
import { deployRelease, projectActions } from './project-actions.ts'
import { checkProtection, protectionActions } from './protection.ts'
import { checkReports, reportActions } from './reports.ts'
import { type Action, drawStep, formatStep, isPossible, type Step } from './steps.ts'

const perform: Record<Action, (owner: Owner, step: Step) => Promise<void>> = {
  ...projectActions,
  ...dataActions,
  ...protectionActions,
  ...nodeActions,
  ...reportActions,
}

/** Where the steps of a year come from. Each is drawn after the one before has changed the model. */
export type Steps = (model: Model) => Iterable<Step>

/** How a year went. */
export interface YearResult {
  readonly passedSteps: number
  readonly acknowledgedRows: number
  /** What went wrong, and the command that replays the steps. */
  readonly failure?: string
}

/** So many random steps. */
export const seededSteps = (seed: number, count: number): Steps =>
  function* (model) {
    const random = seededRandom(seed)
    for (let drawn = 0; drawn < count; drawn++) yield drawStep(random, model)
  }

async function setUp(owner: Owner): Promise<void> {
  await owner.machines.shoal('image', 'load', await officialPostgresImage())
  await deployRelease(owner, owner.model.release)
  await owner.machines.cluster.favourPods()
  await owner.settle()
}

async function take(owner: Owner, step: Step): Promise<void> {
  if (!isPossible(step.action, owner.model)) throw new Error(`${step.action} is not possible after these steps`)
  owner.machines.note(`step ${formatStep(step)}`)
  await perform[step.action](owner, step)
  await owner.settle()
  await checkProtection(owner)
  owner.machines.checkDaemons()
}

async function noteState(machines: Machines): Promise<void> {
  await machines.start(['why']).ended
  await machines.start(['status']).ended
  const kinds = 'nodes,deployments,pods,services,pvc,pv,events'
  const { stdout, stderr } = await machines.cluster.kubectl.run(['get', kinds, '-A', '-o', 'wide'])
  machines.note(stdout + stderr)
}

/** Runs the steps with the Shoal in `sources`. The logs stay in `.cache/test-logs/year-NAME`. */
export async function runYear(name: string, steps: Steps, sources: string): Promise<YearResult> {
  const logs = join(import.meta.dirname, `../../../../.cache/test-logs/year-${name}`)
  const owner = new Owner(await Machines.open(sources, logs))
  const taken: string[] = []
  const failures: string[] = []
  const fail = (error: Error) => failures.push(error instanceof Violation ? error.message : String(error.stack))
  let passedSteps = 0
  const run = async (): Promise<void> => {
    await setUp(owner)
    for (const step of steps(owner.model)) {
      const startMs = performance.now()
      taken.push(formatStep(step))
      await take(owner, step)
      const seconds = ((performance.now() - startMs) / 1000).toFixed(1)
      process.stdout.write(`year ${name}, step ${++passedSteps}: ${formatStep(step)} (${seconds} s)\n`)
    }
    await checkReports(owner)
  }
  await run().catch(fail)
  if (failures.length > 0) await noteState(owner.machines).catch(fail)
  await owner.observer.stop()
  await owner.machines.close().catch(fail)
  const result = { passedSteps, acknowledgedRows: owner.observer.acknowledgedRows }
  if (failures.length === 0) return result
  const heading = `year ${name} FAILED at ${taken.at(-1) ?? 'its start'}:`
  const replay = `To replay it: ./shoal bench year --replay ${taken.join()}`
  return { ...result, failure: [heading, ...failures, `Logs: ${logs}`, replay].join('\n') }
}
