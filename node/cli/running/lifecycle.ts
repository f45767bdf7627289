// `shoal stop`, `start`, `restart` and `scale`. They take the project's lock, so they wait for a deployment.
import { serviceNotRunning } from '../../deploy/operating/errors.ts'
import {
  type LifecycleOptions,
  type ProjectSession,
  restartServices,
  scaleServices,
  startServices,
  stopServices,
} from '../../deploy/operating/lifecycle.ts'
import { deployInterrupted } from '../../deploy/rollout/errors.ts'
import { withLock } from '../../deploy/rollout/lock.ts'
import type { Failure } from '../../deploy/rollout/rollout.ts'
import { deployDeps, untilInterrupted } from '../deploying/watching.ts'
import { badArgument } from '../errors.ts'
import { type CliContext, secondsFlag } from '../verb.ts'
import type { RestartFlags } from './flags.ts'
import { maxReplicas, type ProjectConnection, withProject } from './project.ts'

const maxTimeoutSeconds = 86_400

type Change = (session: ProjectSession, options: LifecycleOptions) => Promise<readonly Failure[]>

/** The name of the command. */
export type Operation = 'stop' | 'start' | 'restart' | 'scale'

const notes: Partial<Record<Operation, string>> = {
  stop: '`shoal start`, or the next `shoal deploy`, starts stopped services again.',
  scale: 'The next `shoal deploy` keeps a number above 0, unless the compose file sets deploy.replicas.',
}

function countOf(argument: string): readonly [string, number] {
  const [, service, count] = /^([^=]+)=(\d+)$/.exec(argument) ?? []
  if (service !== undefined && Number(count) <= maxReplicas) return [service, Number(count)]
  throw badArgument.make({ argument, expected: `SERVICE=REPLICAS, with 0 to ${maxReplicas} replicas` })
}

function changeOf(operation: Operation, args: readonly string[]): Change {
  if (operation === 'scale') {
    const counts = new Map(args.map(countOf))
    return (session, options) => scaleServices(session, counts, options)
  }
  const change = { stop: stopServices, start: startServices, restart: restartServices }[operation]
  return (session, options) => change(session, args, options)
}

function optionsOf(flags: RestartFlags): LifecycleOptions {
  return {
    graceSeconds: flags.timeout === undefined ? undefined : secondsFlag(flags, 'timeout', 0, 0, maxTimeoutSeconds),
    timeoutMs: secondsFlag(flags, 'waitTimeout', 0, 0, maxTimeoutSeconds) * 1000 || undefined,
    withDependents: flags.deps !== false,
    isDryRun: flags.dryRun === true,
  }
}

/** Makes the change under the project's lock. Throws if a service does not get ready. */
export function applyChange(
  context: CliContext,
  project: ProjectConnection,
  change: Change,
  options: LifecycleOptions = {},
): Promise<void> {
  return untilInterrupted(project, async (signal) => {
    const sessionWith = (keepLock?: () => Promise<void>): ProjectSession => ({
      ...project,
      checkpoint: async () => {
        if (signal.aborted) throw deployInterrupted.make({ aftermath: 'the cluster completes the changes made so far' })
        await keepLock?.()
      },
    })
    const failures =
      options.isDryRun === true
        ? await change(sessionWith(), options)
        : await withLock(sessionWith(), project.holder, (keep) => change(sessionWith(keep), options))
    for (const { workload } of failures) await deployDeps(context, project, signal).explain(workload)
    const [first] = failures
    if (first !== undefined) throw serviceNotRunning.make({ service: first.workload.service, reason: first.reason })
  })
}

/** Answers the exit status. */
export function runLifecycle(
  operation: Operation,
  context: CliContext,
  args: readonly string[],
  flags: RestartFlags,
): Promise<number> {
  const change = changeOf(operation, args)
  const options = optionsOf(flags)
  return withProject(context, flags, async (project) => {
    await applyChange(context, project, change, options)
    const note = notes[operation]
    if (note !== undefined && options.isDryRun !== true) context.err(note)
    return 0
  })
}
