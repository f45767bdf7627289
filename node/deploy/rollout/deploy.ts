// A deployment from beginning to end: under the project's lock all objects are rehearsed, those that differ are
// written, the Pods are waited for, and what has left the project is removed. If anything fails before that, it goes
// back to what ran.
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Client } from '../../client/client.ts'
import { isMachineClaim } from '../../objects/volumes/host-folders.ts'
import type { Conversion, ProjectObject, Workload } from '../convert/types.ts'
import { diffLines } from './diff.ts'
import { clusterSilent, deployFailed, deployInterrupted, lockLost } from './errors.ts'
import { goBack } from './going-back.ts'
import { healthOf, isWell, type Running } from './health.ts'
import { importFolder, importLeftovers, planImports, type PlannedImport } from './importing.ts'
import { isVolume, isWorkload, keyOf } from './kinds.ts'
import { withLock } from './lock.ts'
import { ensureNamespace, readOwn } from './ownership.ts'
import { type Earlier, earlierOf, type Plan, planDeployment, unusedVolumes } from './plan.ts'
import { checkSuccessors } from './preflight.ts'
import { prune } from './pruning.ts'
import { readRunning } from './reading.ts'
import { type Failure, rollOut, type RolloutResult, type Step } from './rollout.ts'
import { type Session, type SessionDeps, sessionOf } from './session.ts'
import { awaitFormerWriters } from './single-writer.ts'
import { isStopped, replicasOf, startPatch } from './stopping.ts'
import { plannedSuccessors, successorsOf } from './successors.ts'
import { lacksSuccessor, markFinished, noteUnfinished, readUnfinished } from './unfinished.ts'
import { apply, patch, rehearseAll, remove } from './writing.ts'

/** Keeps the project's history. It is called under the lock. */
export interface Recorder {
  /** Before the first write. `replaced` is what has run so far, unless that stays as it is or was never finished. */
  readonly begin: (session: Session, replaced: readonly ProjectObject[]) => Promise<void>
  /** When all runs. `live` is from before. Answers the keys of the objects that must not be pruned. */
  readonly finish: (session: Session, live: readonly ProjectObject[]) => Promise<ReadonlySet<string>>
}

/** The copy of existing data into a new volume. */
export interface VolumeCopy {
  readonly job: ProjectObject
  /** Creates the volume, marked as unfilled. */
  readonly begin: (session: Session) => Promise<void>
  /** Fills it and removes the mark. Answers the Job's failure if that does not start. */
  readonly complete: (session: Session) => Promise<Failure | undefined>
}

/** Answers the copies into those wanted volumes that do not exist. It is called under the lock. */
export type PlanCopies = (wanted: readonly ProjectObject[], live: readonly ProjectObject[]) => readonly VolumeCopy[]

/** What a deployment uses of the command that it runs in. */
export interface DeployDeps {
  readonly client: Client
  readonly clock: Clock
  readonly say: (line: string) => void
  /** Tells the user why a service fails, while its Pods are still there. */
  readonly explain: (workload: Workload) => Promise<void>
  /** Unique to this command; others who wait for it are told. */
  readonly holder: string
  /** Ends the deployment as a failure does. */
  readonly signal: AbortSignal
  readonly history?: Recorder
  /** The existing data with which new volumes begin. */
  readonly data?: PlanCopies
}

/** What the user has chosen. */
export interface DeployOptions {
  /** How long a service may make no progress. */
  readonly timeoutMs: number | undefined
  /** False: what fails stays as it is. */
  readonly goesBack: boolean
}

/** How a deployment that was not taken back has ended. */
export interface Deployed {
  readonly hasChanged: boolean
  /** Services that do not run, which is not this deployment's doing. */
  readonly unwell: readonly string[]
  /** Claims that the project has made, and names no more. */
  readonly unusedVolumes: readonly string[]
}

/** All that is known before the first write. */
interface Prepared {
  readonly live: readonly ProjectObject[]
  readonly running: Running
  readonly rehearsed: ReadonlyMap<string, unknown>
  readonly plan: Plan
  readonly imports: readonly PlannedImport[]
  readonly copies: readonly VolumeCopy[]
  readonly earlier: readonly Earlier[]
  /** Whether what runs is the result of a deployment that has worked. */
  readonly hasWorkedOut: boolean
}

/** What a deployment would change, as lines for people. Writes nothing. */
export async function previewDeployment(conversion: Conversion, deps: SessionDeps): Promise<readonly string[]> {
  const session = sessionOf(conversion.namespace, deps)
  const wanted = conversion.objects.filter(({ kind }) => kind !== 'Namespace')
  const live = await readOwn(session, conversion)
  // A new project may have no namespace in which to rehearse.
  const rehearsed = await rehearseAll(session, live.length === 0 ? [] : wanted)
  const plan = planDeployment({ wanted, live, rehearsed, inactive: conversion.inactive })
  const copies = planImports(conversion, live).map(({ folder, claim }) => `+ a copy of ${folder} in ${keyOf(claim)}`)
  return [...diffLines(plan, live, rehearsed), ...copies]
}

async function prepare(session: Session, conversion: Conversion, data: PlanCopies | undefined): Promise<Prepared> {
  const wanted = conversion.objects.filter(({ kind }) => kind !== 'Namespace')
  const live = await readOwn(session, conversion)
  const rehearsed = await rehearseAll(session, wanted)
  const leftovers = importLeftovers(live)
  const staying = live.filter((object) => !leftovers.includes(object))
  const changes = planDeployment({ wanted, live: staying, rehearsed, inactive: conversion.inactive })
  const imports = planImports(conversion, live)
  const copies = data?.(wanted, staying) ?? []
  const obstacles = new Set([...leftovers, ...changes.obstacles, ...imports.flatMap(({ users }) => users)])
  const plan = { ...changes, obstacles: [...obstacles] }
  const running = await readRunning(session)
  const unfinished = (await readUnfinished(session)) ?? []
  // What an unfinished deployment wrote may have run well for weeks. Then that is what ran, and not what was before it.
  const touched = running.workloads.filter((object) => unfinished.some(({ key }) => key === keyOf(object)))
  const isWhole = leftovers.length === 0 && !lacksSuccessor(unfinished, live)
  const hasWorkedOut = isWhole && touched.every((object) => isWell(healthOf(object, running)))
  if (!hasWorkedOut) session.say('the last deployment was not finished; this one takes its place')
  const writes = [...plan.writes, ...[...imports, ...copies].map(({ job }) => job)]
  const earlier = earlierOf({ ...plan, writes }, live, hasWorkedOut ? [] : unfinished)
  return { live, running, rehearsed, plan, imports, copies, earlier, hasWorkedOut }
}

/** Throws SHOAL_SUCCESSOR_BLOCKED if the plan would stop a service for a Pod that cannot start. */
async function preflight(
  session: Session,
  { builds, images }: Conversion,
  { plan, imports, rehearsed, running }: Prepared,
  timeoutMs: number | undefined,
): Promise<void> {
  const { pods } = running
  // A rollback names neither.
  const options = { timeoutMs, hasSentImages: builds.length + images.length > 0 }
  await checkSuccessors(session, plannedSuccessors(plan, rehearsed, running), pods, options)
  for (const { job, users } of imports) await checkSuccessors(session, successorsOf(job, users, pods), pods, options)
}

/** As `docker compose up` does, a deployment starts a service that was stopped. */
async function applyAndStart(
  session: Session,
  { service, object }: Workload,
  present: ProjectObject | undefined,
): Promise<void> {
  await apply(session, object)
  if (present === undefined) return
  const replicas = replicasOf(object)
  if (isStopped(present)) {
    session.say(`${service}: was stopped, and is started again`)
    await patch(session, present, startPatch(present, replicas))
  } else if (replicas !== undefined && replicas !== replicasOf(present)) {
    session.say(`${service}: scaling from ${replicasOf(present)} to ${replicas}, as deploy.replicas says`)
  }
}

function stepsOf(session: Session, { workloads }: Conversion, { running, plan, earlier }: Prepared): readonly Step[] {
  return workloads.map((workload) => {
    const key = keyOf(workload.object)
    const present = running.workloads.find((object) => keyOf(object) === key)
    const wasUnwellAlready =
      present !== undefined && !isWell(healthOf(present, running)) && !earlier.some((one) => one.key === key)
    const needs = workloads.flatMap(({ dependsOn }) => dependsOn).filter(({ service }) => service === workload.service)
    const isOptional = needs.length > 0 && needs.every(({ required }) => !required)
    const isWritten = plan.writes.some((object) => keyOf(object) === key)
    return {
      workload,
      write: isWritten ? () => applyAndStart(session, workload, present) : undefined,
      isTolerated: wasUnwellAlready || isOptional,
    }
  })
}

/** Routes come last, so that they never lead to what does not run yet. */
async function goForward(
  session: Session,
  { plan, imports, copies }: Prepared,
  steps: readonly Step[],
  timeoutMs: number | undefined,
): Promise<RolloutResult> {
  const routes = plan.writes.filter(({ kind }) => kind === 'Ingress')
  const foundations = plan.writes.filter((object) => object.kind !== 'Ingress' && !isWorkload(object))
  for (const object of plan.obstacles.filter(isWorkload)) session.say(`${keyOf(object)} makes way`)
  await remove(session, plan.obstacles)
  await awaitFormerWriters(session, plan.writes)
  for (const planned of imports) {
    const fatal = await importFolder(session, planned)
    if (fatal !== undefined) return { fatal, tolerated: [] }
  }
  for (const copy of copies) await copy.begin(session)
  for (const object of foundations) await apply(session, object)
  // Only now do the Services tell the scheduler where the project belongs.
  for (const copy of copies) {
    const fatal = await copy.complete(session)
    if (fatal !== undefined) return { fatal, tolerated: [] }
  }
  const result = await rollOut(session, steps, timeoutMs)
  if (result.fatal !== undefined) return result
  for (const object of routes) await apply(session, object)
  return result
}

const namesOf = (failures: readonly Failure[]): readonly string[] => failures.map(({ workload }) => workload.service)

/** Goes back if it may; answers what runs now. */
async function recover(
  session: Session,
  { live, plan, earlier }: Prepared,
  deps: DeployDeps,
  options: DeployOptions,
): Promise<string> {
  if (earlier.length === 0) return 'nothing was changed'
  if (!options.goesBack) return 'it was not rolled back, as requested'
  const hasRunBefore = [...live, ...earlier.flatMap(({ object }) => object ?? [])].some(
    (object) => isWorkload(object) && !earlier.some((one) => one.key === keyOf(object) && one.object === undefined),
  )
  if (hasRunBefore) session.say('going back to what ran before')
  const failures = await goBack(session, earlier, options.timeoutMs)
  for (const { workload } of failures) await deps.explain(workload)
  if (failures.length > 0)
    return `the previous version was restored, but these services are still not running: ${namesOf(failures).join(', ')}`
  if (hasRunBefore) return 'the previous version is running again'
  return `the project is not running${[...live, ...plan.writes].some(isVolume) ? ', and its volumes are kept' : ''}`
}

/** `steady` is the session that no interruption ends: going back and cleaning up are done to their end. */
export async function deployUnderLock(
  steady: Session,
  conversion: Conversion,
  deps: DeployDeps,
  options: DeployOptions,
): Promise<Deployed> {
  const session = interruptible(steady, deps.signal)
  const prepared = await prepare(session, conversion, deps.data)
  await preflight(session, conversion, prepared, options.timeoutMs)
  const { live, plan, earlier } = prepared
  const hasChanged =
    plan.writes.length > 0 || plan.leaving.some(({ kind }) => kind !== 'ConfigMap' && kind !== 'Secret')
  await deps.history?.begin(session, hasChanged && prepared.hasWorkedOut ? live : [])
  if (earlier.length > 0) await noteUnfinished(session, earlier)
  const steps = stepsOf(session, conversion, prepared)
  const { fatal, tolerated } = await goForward(session, prepared, steps, options.timeoutMs).catch(
    async (error: unknown) => {
      if (clusterSilent.is(error) || lockLost.is(error)) throw error
      const aftermath = await recover(steady, prepared, deps, options)
      throw deployInterrupted.is(error)
        ? deployInterrupted.make({ aftermath })
        : deployFailed.make({ reason: messageOf(error), aftermath }, error)
    },
  )
  if (fatal !== undefined) {
    await deps.explain(fatal.workload)
    const aftermath = await recover(steady, prepared, deps, options)
    throw deployFailed.make({ reason: `${fatal.workload.service} ${fatal.reason}`, aftermath })
  }
  const kept = await deps.history?.finish(steady, live)
  await markFinished(steady)
  await prune(
    steady,
    plan.leaving.filter((object) => kept?.has(keyOf(object)) !== true),
  )
  for (const { workload } of tolerated) await deps.explain(workload)
  // A workload keeps the volumes that somebody has added with kubectl.
  const { workloads } = await readRunning(steady)
  return {
    hasChanged,
    unwell: namesOf(tolerated),
    unusedVolumes: unusedVolumes({
      wanted: [...conversion.objects, ...workloads],
      live: live.filter((object) => !isMachineClaim(object)),
      inactive: conversion.inactive,
    }),
  }
}

function interruptible(session: Session, signal: AbortSignal): Session {
  const checkpoint = async (): Promise<void> => {
    if (signal.aborted) throw deployInterrupted.make({ aftermath: 'nothing was changed' })
    await session.checkpoint()
  }
  return { ...session, checkpoint }
}

/** Runs `work` under the project's lock. An interruption ends the wait for the lock, but not the session of `work`. */
export function underLock<T>(namespace: string, deps: DeployDeps, work: (steady: Session) => Promise<T>): Promise<T> {
  const session = sessionOf(namespace, deps)
  return withLock(interruptible(session, deps.signal), deps.holder, (keep) => work({ ...session, checkpoint: keep }))
}

/** Makes the cluster run the project. Throws what errors.ts declares. */
export async function deploy(conversion: Conversion, deps: DeployDeps, options: DeployOptions): Promise<Deployed> {
  const session = interruptible(sessionOf(conversion.namespace, deps), deps.signal)
  await session.checkpoint()
  await ensureNamespace(session, conversion)
  return underLock(conversion.namespace, deps, (steady) => deployUnderLock(steady, conversion, deps, options))
}
