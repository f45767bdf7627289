// Why a workload does not have the Pods that it wants: they cannot be made, or they do not run. Of Jobs and CronJobs,
// why they fail. Pure.
import { holdName } from '../backup/model/report.ts'
import { compareTexts } from '../../protocol/base/text-order.ts'
import { broken, note, quoting, waiting } from '../base/findings/finding.ts'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../objects/generated/apps-v1.ts'
import type { CronJob, Job } from '../objects/generated/batch-v1.ts'
import type { Pod, PodTemplateSpec } from '../objects/generated/core-v1.ts'
import type { LabelSelector } from '../objects/generated/meta-v1.ts'
import { selects } from '../objects/pods/label-match.ts'
import { isPodActive, isPodReady, isPodTerminal } from '../objects/pods/lifecycle.ts'
import { serviceLabel, stoppedKey } from '../objects/pods/projects.ts'
import { isAwaited } from '../objects/pods/retention.ts'
import { controllerOf } from '../objects/pods/owners.ts'
import { hasLasted, isWell, leadingTo, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'
import { recentEventMs } from './limits.ts'
import { whyPods } from './pod.ts'
import { counted } from './words.ts'
import type { World } from './world.ts'

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

interface Workload extends Item {
  readonly spec?:
    | { readonly selector?: LabelSelector | undefined; readonly template?: PodTemplateSpec | undefined }
    | undefined
  readonly status?: { readonly conditions?: readonly Condition[] | undefined } | undefined
}

const hiddenPods = note('not-permitted', 'You may not read its Pods')

const holding = ({ status }: Workload, type: string): Condition | undefined =>
  status?.conditions?.find((one) => one.type === type && one.status === 'True')

/** The objects of a kind that the workload's selector chooses. */
function chosenBy<T extends Item>(kind: Kind<T>, { metadata, spec }: Workload, world: World): readonly T[] | undefined {
  const candidates = world.labelled(kind, metadata.namespace ?? '', spec?.selector?.matchLabels ?? {})
  return candidates?.filter((one) => selects(spec?.selector, one.metadata.labels))
}

/** The Pods that the workload's selector chooses; undefined if they are hidden. */
export const podsOf = (workload: Workload, world: World): readonly Pod[] | undefined =>
  chosenBy(kinds.pods, workload, world)

function refusalRemedy(message: string): string {
  if (message.includes(`quota: ${holdName}`))
    return 'Its data is being restored. If `shoal restore --replace-data` was interrupted, repeat it with the same backup.'
  if (message.includes('exceeded quota')) return 'Raise that ResourceQuota, or request less.'
  if (message.includes('failed quota'))
    return 'The ResourceQuota of the namespace requires these in the resources of every container.'
  if (message.includes('PodSecurity'))
    return 'Change the securityContext, or the label pod-security.kubernetes.io/enforce of the namespace.'
  return /not found/.test(message) ? 'Create what is missing; the Pods are then created.' : 'Correct its template.'
}

/** Why Pods that are wanted were not made. `makers` are those that would make them. */
function refusalOf(makers: readonly Workload[], world: World): Cause | undefined {
  const saidBy = (maker: Workload): string | undefined =>
    holding(maker, 'ReplicaFailure')?.message ??
    world.eventsOf(maker).findLast(({ reason }) => reason === 'FailedCreate')?.message
  const said = makers.map(saidBy).find((message) => message !== undefined)
  if (said === undefined) return undefined
  const refusal = broken('pods-refused', 'It cannot create its Pods', refusalRemedy(said))
  return quoting(refusal, said.replace(/^Error creating: /, ''))
}

/** For a workload that wants no Pods, if `shoal stop` is the reason. */
function stoppedNote({ metadata }: Item, template?: PodTemplateSpec): Cause | undefined {
  const mark = metadata.annotations?.[stoppedKey] ?? template?.spec?.nodeSelector?.[stoppedKey]
  if (mark === undefined) return undefined
  const service = metadata.labels?.[serviceLabel] ?? metadata.name
  return note(
    'workload-stopped',
    'It was stopped by `shoal stop`',
    `Run \`shoal start ${service}\` in the project's folder.`,
  )
}

/** Of a workload that keeps `wanted` Pods running. */
function whyLasting(
  kind: Kind,
  workload: Workload,
  wanted: number,
  world: World,
  makers = (): readonly Workload[] => [workload],
): Answer {
  const subject = subjectOf(kind, workload)
  const held = finalizerCauses(kind, workload, world.nowMs)
  const all = podsOf(workload, world)
  if (all === undefined)
    return { subject, causes: [...held, hiddenPods], well: 'Nothing is known to be wrong with it.' }
  // Pods that have ended were replaced, and only wait to be collected. So were those that await their machine.
  const pods = all.filter((pod) => !isPodTerminal(pod) && !isAwaited(pod))
  const active = pods.filter(isPodActive)
  const isShort = active.length < wanted && held.length === 0
  const refusal = isShort || holding(workload, 'ReplicaFailure') !== undefined ? refusalOf(makers(), world) : undefined
  const failing = whyPods(pods, world)
  const readyCount = active.filter(isPodReady).length
  const ready = `${readyCount} of ${counted(wanted, 'Pod')} ${readyCount === 1 || wanted === 1 ? 'is' : 'are'} Ready`
  // In a rollout the earlier Pods may be enough, and one that is restarted again and again is Ready in between.
  const summary =
    readyCount < wanted
      ? ready
      : readyCount < active.length
        ? 'Its earlier Pods run, but a new one does not'
        : 'Not all of its Pods are healthy'
  const causes = [
    ...held,
    ...(refusal === undefined ? [] : [refusal]),
    ...(failing.length === 0 ? [] : [leadingTo('pods-failing', summary, failing)]),
  ]
  const stopped = wanted === 0 ? stoppedNote(workload, workload.spec?.template) : undefined
  if (stopped !== undefined) causes.push(stopped)
  if (isShort && causes.length === 0)
    causes.push(waiting('pods-pending', `${ready}, and the others have not been created yet`))
  return {
    subject,
    causes,
    well:
      wanted === 0 && active.length === 0
        ? 'It has no Pods: it is scaled to zero, or no Node fits it.'
        : `All its Pods are healthy (${active.length}).`,
  }
}

/** A Deployment, whose ReplicaSets make the Pods. */
export function whyDeployment(deployment: Deployment, world: World): Answer {
  const wantsPods = ({ spec }: ReplicaSet): boolean => (spec?.replicas ?? 1) > 0
  const makers = (): readonly Workload[] => [
    deployment,
    ...(chosenBy(kinds.replicaSets, deployment, world) ?? []).filter(wantsPods),
  ]
  const answer = whyLasting(kinds.deployments, deployment, deployment.spec?.replicas ?? 1, world, makers)
  const { name, namespace } = deployment.metadata
  const rollout = (verb: string): string => `\`kubectl rollout ${verb} deployment/${name} -n ${namespace}\``
  const isStalled = deployment.status?.conditions?.some(({ reason }) => reason === 'ProgressDeadlineExceeded') === true
  const more = [
    ...(isStalled ? [broken('rollout-stalled', 'Its rollout has stalled', `${rollout('undo')} rolls it back.`)] : []),
    ...(deployment.spec?.paused === true
      ? [note('workload-paused', 'It is paused: changes are not rolled out', `${rollout('resume')} resumes it.`)]
      : []),
  ]
  return { ...answer, causes: [...answer.causes, ...more] }
}

/** A ReplicaSet. */
export const whyReplicaSet = (set: ReplicaSet, world: World): Answer =>
  whyLasting(kinds.replicaSets, set, set.spec?.replicas ?? 1, world)

/** A StatefulSet. */
export const whyStatefulSet = (set: StatefulSet, world: World): Answer =>
  whyLasting(kinds.statefulSets, set, set.spec?.replicas ?? 1, world)

/** A DaemonSet. */
export const whyDaemonSet = (set: DaemonSet, world: World): Answer =>
  whyLasting(kinds.daemonSets, set, set.status?.desiredNumberScheduled ?? 0, world)

const newestFirst = (a: Item, b: Item): number =>
  compareTexts(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? '')

function jobCauses(job: Job, world: World): readonly Cause[] {
  if (holding(job, 'Complete') !== undefined) return []
  const pods = podsOf(job, world)
  const behind = whyPods((pods ?? []).toSorted(newestFirst), world)
  const failed = holding(job, 'Failed')
  if (failed !== undefined)
    return [
      {
        ...broken(
          'job-failed',
          `It has failed: ${failed.message ?? failed.reason ?? ''}`,
          'A failed Job is not retried: fix the cause, and recreate it.',
        ),
        behind,
      },
    ]
  if (job.spec?.suspend === true) return [note('workload-paused', 'It is suspended', 'Set spec.suspend to false.')]
  if (pods === undefined) return [hiddenPods]
  if (behind.length > 0)
    return [
      leadingTo(
        'pods-failing',
        `It has not finished, and ${counted(job.status?.failed ?? 0, 'Pod has', 'Pods have')} failed`,
        behind,
      ),
    ]
  return pods.some(isPodActive)
    ? []
    : [refusalOf([job], world) ?? waiting('pods-pending', 'Its next Pod has not been created yet')]
}

/** A Job, with the Pods that have failed. */
export function whyJob(job: Job, world: World): Answer {
  const causes = [...finalizerCauses(kinds.jobs, job, world.nowMs), ...jobCauses(job, world)]
  return {
    subject: subjectOf(kinds.jobs, job),
    causes,
    well:
      holding(job, 'Complete') === undefined
        ? 'Nothing is wrong with it; it has not finished yet.'
        : 'It has completed.',
  }
}

/** A CronJob fares as its newest Job does. */
export function whyCronJob(cronJob: CronJob, world: World): Answer {
  const { metadata, spec, status } = cronJob
  const jobs = (world.list(kinds.jobs, metadata.namespace) ?? []).filter(
    (job) => controllerOf(job.metadata)?.uid === metadata.uid,
  )
  const [newest] = jobs.toSorted(newestFirst)
  const last = newest === undefined ? undefined : whyJob(newest, world)
  const warning = world.warningOf(cronJob)
  const isCurrent =
    warning !== undefined &&
    (warning.lastTimestamp ?? '') > (newest?.metadata.creationTimestamp ?? '') &&
    !hasLasted(warning.lastTimestamp, recentEventMs, world.nowMs)
  const causes = [
    ...finalizerCauses(kinds.cronJobs, cronJob, world.nowMs),
    ...(isCurrent ? [quoting(broken('job-not-started', 'It has not started a Job'), warning.message)] : []),
    ...(last === undefined || isWell(last) ? [] : [leadingTo('job-failing', 'Its newest Job is unhealthy', [last])]),
    ...(spec?.suspend === true
      ? [
          stoppedNote(cronJob) ??
            note('workload-paused', 'It is suspended, and starts no Jobs', 'Set spec.suspend to false.'),
        ]
      : []),
  ]
  const ran = status?.lastScheduleTime === undefined ? 'has not run yet' : `last ran at ${status.lastScheduleTime}`
  return {
    subject: subjectOf(kinds.cronJobs, cronJob),
    causes,
    well: `Its schedule is "${spec?.schedule}", and it ${ran}.`,
  }
}
