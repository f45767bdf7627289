// Stops, starts, restarts and scales deployed services, in the order of `depends_on`, and waits for the result.
import { microTimestamp } from '../../base/clock.ts'
import { ifNotFound, ifOutOfReach } from '../../client/errors.ts'
import { pods } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { restartsWithAnnotation } from '../../objects/pods/projects.ts'
import { podSpecOf, templateOf } from '../convert/live.ts'
import { objectName } from '../convert/names.ts'
import { byService, membersOf } from '../convert/sidecars/views.ts'
import type { Workload, WorkloadObject } from '../convert/types.ts'
import { readRecord, readRevision } from '../history/store.ts'
import { objectStays } from '../rollout/errors.ts'
import { serviceOf } from '../rollout/kinds.ts'
import { removalMs } from '../rollout/limits.ts'
import { checkSuccessors } from '../rollout/preflight.ts'
import { type Failure, rollOut } from '../rollout/rollout.ts'
import { pause, type Session } from '../rollout/session.ts'
import { isStopped, replicasOf, startPatch, stopPatch } from '../rollout/stopping.ts'
import { stopsFirst, successorsOf } from '../rollout/successors.ts'
import { patch } from '../rollout/writing.ts'
import { operationRefused } from './errors.ts'
import { restartMembers, type Selection, selectionOf, startMembers, stopMembers, withFollowers } from './members.ts'
import { findService, isOneOff, type ProjectPlace, readDeployed, readPods, selectServices } from './services.ts'
import { isOnlyWriter } from './writers.ts'

/** A session under the project's lock. */
export type ProjectSession = Session & ProjectPlace

/** What the user has chosen. */
export interface LifecycleOptions {
  /** How long a container may take to stop, in place of `stop_grace_period`. */
  readonly graceSeconds?: number | undefined
  /** How long a service may take to get ready. */
  readonly timeoutMs?: number | undefined
  /** False: services with `depends_on.restart` are not restarted with their dependency. */
  readonly withDependents?: boolean
  readonly isDryRun?: boolean
}

/** Each after its dependencies, of which only those among `objects` count. A project without history has no order. */
async function inOrder(
  session: Pick<Session, 'client' | 'namespace'>,
  objects: readonly WorkloadObject[],
): Promise<readonly Workload[]> {
  const current = (await readRecord(session)).revisions.at(-1)
  const revision = current && (await readRevision(session, current.number).catch(ifOutOfReach(undefined)))
  const known = (revision?.services ?? []).filter(({ name }) => objects.some((object) => serviceOf(object) === name))
  const ordered: Workload[] = []
  const seen = new Set<WorkloadObject>()
  const visit = (object: WorkloadObject): void => {
    if (seen.has(object)) return
    seen.add(object)
    const name = serviceOf(object)
    const { service = name, startSeconds = 0, dependsOn = [] } = known.find((each) => each.name === name) ?? {}
    const needed = known.filter((other) => dependsOn.some((each) => each.service === other.service))
    for (const other of objects) if (needed.some((each) => each.name === serviceOf(other))) visit(other)
    const earlier = dependsOn.filter((each) => ordered.some((other) => other.service === each.service))
    ordered.push({ service, name, object, startSeconds, dependsOn: earlier })
  }
  for (const object of objects) visit(object)
  return ordered
}

async function livingPods(session: ProjectSession, object: WorkloadObject): Promise<readonly Pod[]> {
  return (await readPods(session, byService(object))).filter((pod) => !isPodTerminal(pod))
}

/** The Pod's grace period that leaves its container `graceSeconds` after the stop signal. */
function gracePeriodOf({ spec }: Pod, graceSeconds: number): number {
  const drainSeconds = graceSeconds === 0 ? 0 : (spec?.containers[0]?.lifecycle?.preStop?.sleep?.seconds ?? 0)
  // Zero would remove the object while its container still runs.
  return Math.max(1, graceSeconds + drainSeconds)
}

/** A grace period can only be shortened afterwards, so a longer one must be set before a controller deletes the Pod. */
const getsMoreTime = (pod: Pod, graceSeconds: number | undefined): boolean =>
  graceSeconds !== undefined && gracePeriodOf(pod, graceSeconds) > (pod.spec?.terminationGracePeriodSeconds ?? 0)

async function deletePods(
  { client, namespace }: Session,
  doomed: readonly Pod[],
  graceSeconds: number | undefined,
): Promise<void> {
  for (const pod of doomed) {
    const options = graceSeconds === undefined ? {} : { gracePeriodSeconds: gracePeriodOf(pod, graceSeconds) }
    await client
      .resource(pods)
      .delete(pod.metadata.name ?? '', namespace, options)
      .catch(ifNotFound(undefined))
  }
}

/** Applies the timeout to the Pods that their controller has begun to stop, which keeps the update order. */
async function shortenGracePeriods(
  session: ProjectSession,
  objects: readonly WorkloadObject[],
  graceSeconds: number | undefined,
): Promise<void> {
  if (graceSeconds === undefined) return
  const stopping = (await readPods(session, objects)).filter(
    (pod) => (pod.metadata.deletionGracePeriodSeconds ?? 0) > gracePeriodOf(pod, graceSeconds),
  )
  await deletePods(session, stopping, graceSeconds)
}

async function stopOne(
  session: ProjectSession,
  { service, object }: Workload,
  graceSeconds: number | undefined,
): Promise<void> {
  const { clock, namespace } = session
  const isTask = object.kind === 'Job' || object.kind === 'CronJob'
  // A migration or a scheduled run is left to finish.
  const affected = async (): Promise<readonly Pod[]> =>
    (await livingPods(session, object)).filter((pod) => !isTask || isOneOff(pod))
  const direct = (await affected()).filter((pod) => isOneOff(pod) || getsMoreTime(pod, graceSeconds))
  await deletePods(session, direct, graceSeconds)
  if (object.kind !== 'Job' && replicasOf(object) !== 0) await patch(session, object, stopPatch(object))
  const untilMs =
    clock.bootMs() + removalMs + (graceSeconds ?? podSpecOf(object)?.terminationGracePeriodSeconds ?? 0) * 1000
  for (let [left] = await affected(); left !== undefined; [left] = await affected()) {
    if (clock.bootMs() > untilMs) throw objectStays.make({ namespace, object: `pod/${left.metadata.name}` })
    await shortenGracePeriods(session, [object], graceSeconds)
    await pause(session)
  }
  const isFinishing = isTask && (await livingPods(session, object)).length > 0
  session.say(`${service}: ${isFinishing ? 'its current run is left to finish' : 'stopped'}`)
  for (const member of membersOf(object)) session.say(`${member}: stopped, since it uses the network of ${service}`)
}

/** Stops the named services or all, each before its dependencies. Their containers of `shoal run` end too. */
export async function stopServices(
  session: ProjectSession,
  names: readonly string[],
  options: LifecycleOptions,
): Promise<readonly Failure[]> {
  const all = await readDeployed(session)
  const selection = selectionOf(session, all, names)
  let left = await inOrder(session, selectServices(session, all, selection.names))
  if (options.isDryRun === true) return preview(session, left, 'stopped', selection)
  const stop = (workload: Workload): Promise<void> =>
    selection.isWhole(workload.object)
      ? stopOne(session, workload, options.graceSeconds)
      : stopMembers(session, workload.object, selection.membersIn(workload.object), options.graceSeconds)
  while (left.length > 0) {
    const needed = new Set(left.flatMap(({ dependsOn }) => dependsOn.map(({ service }) => service)))
    const due = left.filter(({ service }) => !needed.has(service))
    await Promise.all(due.map(stop))
    left = left.filter((workload) => !due.includes(workload))
  }
  return []
}

/** The services of a workload that a command acts on. */
function titleOf({ service, object }: Workload, selection: Selection | undefined): string {
  const isPart = selection !== undefined && !selection.isWhole(object) && !isDown(object)
  return (isPart ? selection.membersIn(object) : [service, ...membersOf(object)]).join(', ')
}

function preview(
  { say }: Session,
  workloads: readonly Workload[],
  result: string,
  selection?: Selection,
): readonly Failure[] {
  for (const workload of workloads) say(`${titleOf(workload, selection)}: would be ${result}`)
  return []
}

async function writeAndWait(
  session: Session,
  workloads: readonly Workload[],
  write: (object: WorkloadObject) => Promise<void>,
  { timeoutMs }: LifecycleOptions,
  selection?: Selection,
): Promise<readonly Failure[]> {
  const steps = workloads.map((workload) => ({
    workload,
    write: () => write(workload.object),
    isTolerated: true,
    title: titleOf(workload, selection),
  }))
  const { fatal, tolerated } = await rollOut(session, steps, timeoutMs)
  return fatal === undefined ? tolerated : [fatal, ...tolerated]
}

/** Without a name, Jobs and services with `replicas: 0` are left out. */
function startable(
  session: ProjectSession,
  all: readonly WorkloadObject[],
  names: readonly string[],
  operation: string,
): readonly WorkloadObject[] {
  if (names.length === 0)
    return all.filter((object) => object.kind !== 'Job' && (replicasOf(object) !== 0 || isStopped(object)))
  const named = selectServices(session, all, names)
  const task = named.find(({ kind }) => kind === 'Job' || (kind === 'CronJob' && operation === 'restart'))
  if (task === undefined) return named
  const service = serviceOf(task)
  throw operationRefused.make({
    operation,
    service,
    reason: `it is not a long-running service; \`shoal run ${service}\` runs it now`,
  })
}

const isDown = (object: WorkloadObject): boolean => isStopped(object) || replicasOf(object) === 0

/** Starts the named services or all. Answers those that do not get ready. */
export async function startServices(
  session: ProjectSession,
  names: readonly string[],
  options: LifecycleOptions,
): Promise<readonly Failure[]> {
  const all = await readDeployed(session)
  const selection = selectionOf(session, all, names)
  const workloads = await inOrder(session, startable(session, all, selection.names, 'start'))
  if (options.isDryRun === true)
    return preview(
      session,
      workloads.filter(({ object }) => byService(object).some(isDown)),
      'started',
      selection,
    )
  const start = async (object: WorkloadObject): Promise<void> => {
    await startMembers(session, object, selection.membersIn(object))
    if (isDown(object) || object.kind === 'CronJob') await patch(session, object, startPatch(object))
  }
  return writeAndWait(session, workloads, start, options, selection)
}

/** The stopped servers that a service depends on, directly or through others. Schedules stay suspended. */
export async function stoppedDependencies(
  session: Pick<Session, 'client' | 'namespace'>,
  all: readonly WorkloadObject[],
  dependent: WorkloadObject,
): Promise<readonly string[]> {
  const stopped = all.filter((object) => object !== dependent && object.kind !== 'CronJob' && isStopped(object))
  if (stopped.length === 0) return []
  const workloads = await inOrder(session, all)
  const needed = new Set(workloads.filter(({ object }) => object === dependent))
  for (const { dependsOn } of needed) {
    for (const other of workloads) if (dependsOn.some(({ service }) => service === other.service)) needed.add(other)
  }
  return [...needed].filter(({ object }) => stopped.includes(object)).map(({ name }) => name)
}

function withDependents(all: readonly Workload[], chosen: readonly WorkloadObject[]): readonly WorkloadObject[] {
  const restarted = new Map<string, WorkloadObject>()
  for (const { service, object, dependsOn } of all) {
    const isServer = (object.kind === 'Deployment' || object.kind === 'DaemonSet') && !isDown(object)
    const follows = isServer && templateOf(object)?.metadata?.annotations?.[restartsWithAnnotation] !== undefined
    if (chosen.includes(object) || (follows && dependsOn.some((each) => restarted.has(each.service))))
      restarted.set(service, object)
  }
  return [...restarted.values()]
}

/** Throws SHOAL_SUCCESSOR_BLOCKED. A Pod that gets more time to stop is deleted first, whatever its update order. */
async function checkRestart(
  session: Session,
  objects: readonly WorkloadObject[],
  options: LifecycleOptions,
): Promise<void> {
  const { items } = await session.client.resource(pods).list({ namespace: session.namespace })
  const successors = objects
    .filter((object) => object.kind !== 'CronJob')
    .flatMap((object) =>
      successorsOf(object, [object], items).filter(
        ({ replaces }) => stopsFirst(object) || replaces.some((pod) => getsMoreTime(pod, options.graceSeconds)),
      ),
    )
  await checkSuccessors(session, successors, items, options)
}

/** Replaces the Pods of the named services or of all, as a deployment would. Answers those that do not get ready. */
export async function restartServices(
  session: ProjectSession,
  names: readonly string[],
  options: LifecycleOptions,
): Promise<readonly Failure[]> {
  const all = await readDeployed(session)
  const selection = selectionOf(session, all, names)
  const named = startable(session, all, selection.names, 'restart')
  const chosen = options.withDependents === false ? named : withDependents(await inOrder(session, all), named)
  const workloads = await inOrder(session, chosen)
  if (options.isDryRun === true) return preview(session, workloads, 'restarted', selection)
  await checkRestart(session, chosen.filter(selection.isWhole), options)
  const { graceSeconds } = options
  const annotations = { 'kubectl.kubernetes.io/restartedAt': microTimestamp(session.clock.wallMs()) }
  const restart = async (object: WorkloadObject): Promise<void> => {
    const members = selection.membersIn(object)
    if (!selection.isWhole(object) && !isDown(object)) {
      const restarted = options.withDependents === false ? members : withFollowers(object, members)
      return restartMembers(session, object, restarted, graceSeconds)
    }
    await startMembers(session, object, members)
    if (isDown(object)) return patch(session, object, startPatch(object))
    if (object.kind === 'CronJob') return
    const direct = (await livingPods(session, object)).filter(
      (pod) => !isOneOff(pod) && getsMoreTime(pod, graceSeconds),
    )
    await deletePods(session, direct, graceSeconds)
    await patch(session, object, { spec: { template: { metadata: { annotations } } } })
  }
  const checkpoint = async (): Promise<void> => {
    await session.checkpoint()
    await shortenGracePeriods(session, chosen, graceSeconds)
  }
  const failures = await writeAndWait({ ...session, checkpoint }, workloads, restart, options, selection)
  await shortenGracePeriods(session, chosen, graceSeconds)
  return failures
}

function whyNotScalable(object: WorkloadObject, replicas: number): string | undefined {
  if (object.kind === 'DaemonSet') return 'it runs one replica on every node'
  if (object.kind !== 'Deployment') return 'it is not a long-running service'
  if (replicas > 1 && membersOf(object).length > 0) return 'it shares its network with other services'
  if (replicas <= 1 || !isOnlyWriter(object)) return undefined
  return 'all replicas would write to the same volume, which destroys a database. If the program can share its files, set deploy.replicas in the compose file'
}

/** Sets the replicas of services; zero stops one. Answers those that do not get ready. */
export async function scaleServices(
  session: ProjectSession,
  wanted: ReadonlyMap<string, number>,
  options: LifecycleOptions,
): Promise<readonly Failure[]> {
  const all = await readDeployed(session)
  const counts = new Map<WorkloadObject, number>()
  for (const [name, replicas] of wanted) {
    const [host = ''] = selectionOf(session, all, [name]).names
    const object = findService(session, all, host)
    const reason = whyNotScalable(object, replicas)
    if (reason !== undefined) throw operationRefused.make({ operation: 'scale', service: objectName(name), reason })
    if (replicas > 0) counts.set(object, replicas)
  }
  const { stopping = [], running = [] } = Object.groupBy(wanted.keys(), (name) =>
    wanted.get(name) === 0 ? 'stopping' : 'running',
  )
  if (stopping.length > 0) await stopServices(session, stopping, options)
  const selection = selectionOf(session, all, running)
  const workloads = await inOrder(session, [...counts.keys()])
  if (options.isDryRun === true) return preview(session, workloads, 'scaled', selection)
  const scale = async (object: WorkloadObject): Promise<void> => {
    await startMembers(session, object, selection.membersIn(object))
    await patch(session, object, startPatch(object, counts.get(object)))
  }
  return writeAndWait(session, workloads, scale, options, selection)
}
