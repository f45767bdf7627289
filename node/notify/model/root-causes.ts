// Reduces the answers of `shoal why` to their root causes: a hundred Pods, their workload and its Service are one
// problem, and so is a dead machine with all that waits for it. Pure.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import { about, broken, type Named } from '../../base/findings/finding.ts'
import type { Job } from '../../objects/generated/batch-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { projectLabel } from '../../objects/pods/projects.ts'
import { type Answer, type Cause, hasLasted, isWell, namedOf, type Subject, subjectOf } from '../../why/answer.ts'
import { type Kind, kinds } from '../../why/kinds.ts'
import { allChecks } from '../../why/namespace.ts'
import type { Check } from '../../why/troubles.ts'
import { whyJob } from '../../why/workload.ts'
import { ifThere, type World } from '../../why/world.ts'
import { firstDeploymentMs } from './limits.ts'
import { isSite, problemOf, type Sighting, titleOf } from './problem.ts'

/** A cause with the object that it is about. */
interface Link {
  readonly subject: Subject
  readonly cause: Cause
}

/** The links from the object that was checked down to a root cause. */
interface Chain {
  readonly above: readonly Link[]
  readonly root: Link
}

/** Objects of these kinds are replaced while the problem of their owner lasts. */
const replaceable: readonly Kind[] = [kinds.pods, kinds.replicaSets, kinds.jobs]

function ownerOf(named: Named, world: World): Named {
  let owner = named
  for (const kind of replaceable) {
    const object = kind.kind === owner.kind ? ifThere(world.get(kind, owner.namespace, owner.name)) : undefined
    const controller = object && controllerOf(object.metadata)
    if (controller !== undefined) owner = { ...owner, kind: controller.kind, name: controller.name }
  }
  return owner
}

/** A first deployment makes its Services at once, but each workload only when its dependencies are ready. */
function awaitsWorkload({ subject, cause }: Link, world: World): boolean {
  if (cause.code !== 'service-no-pods') return false
  const { metadata, spec } = ifThere(world.get(kinds.services, subject.namespace, subject.name)) ?? {}
  const isOfProject = spec?.selector?.[projectLabel] !== undefined
  return isOfProject && !hasLasted(metadata?.creationTimestamp, firstDeploymentMs, world.nowMs)
}

function chainsOf({ subject, causes }: Answer, above: readonly Link[]): readonly Chain[] {
  return causes.flatMap((cause) => {
    const link = { subject, cause }
    if ((cause.severity === 'note' && cause.topic === undefined) || cause.code === 'service-stopped') return []
    const deeper = (cause.behind ?? []).filter((answer) => !isWell(answer))
    if (deeper.length === 0) return [{ above, root: link }]
    return deeper.flatMap((answer) => chainsOf(answer, [...above, link]))
  })
}

function levelOf({ subject, cause }: Link): Sighting['level'] {
  if (cause.severity !== 'waiting') return 'broken'
  return subject.kind === kinds.pods ? 'starting' : 'waiting'
}

function sightingsOfChain({ above, root }: Chain, world: World): readonly Sighting[] {
  if (awaitsWorkload(root, world)) return []
  const owner = ownerOf(namedOf(root.subject), world)
  const level = levelOf(root)
  const remedies = [root, ...above].map(({ cause }) => cause.remedy).filter((remedy) => remedy !== '')
  const problem = problemOf(owner, { ...root.cause, remedy: remedies.join(' ') })
  const [top = root] = above
  const affected = ownerOf(namedOf(top.subject), world)
  if (titleOf(affected) === titleOf(owner)) return [{ level, problem }]
  if (!isSite(affected)) return [{ level, problem: { ...problem, affects: [titleOf(affected)] } }]
  // A site that goes down is news even if its cause is not, as when the last of three Pods fails too.
  const cause = `${top.cause.summary ?? top.cause.cause}, and fail because of ${titleOf(owner)}`
  const remedy = `\`shoal why -n ${affected.namespace}\` says what to do.`
  const effect = problemOf(affected, about('backend', broken(top.cause.code, cause, remedy)))
  return [
    { level, problem },
    { level, problem: { ...effect, isEffect: true } },
  ]
}

/** The root causes of an answer; none if it is well. */
export const sightingsOf = (answer: Answer, world: World): readonly Sighting[] =>
  chainsOf(answer, []).flatMap((chain) => sightingsOfChain(chain, world))

const hasFinished = ({ status }: Job): boolean =>
  status?.conditions?.some((one) => ['Complete', 'Failed'].includes(one.type) && one.status === 'True') === true

/** A CronJob that has failed is not mended by starting its next Job, but by finishing one. */
function lastFinishedJobs(world: World): readonly Answer[] {
  const createdOf = ({ metadata }: Job): string => metadata.creationTimestamp ?? ''
  const jobs = world
    .surveyed(kinds.jobs)
    .filter((job) => controllerOf(job.metadata)?.kind === 'CronJob' && hasFinished(job))
    .sort((a, b) => compareTexts(createdOf(a), createdOf(b)))
  const newest = new Map(jobs.map((job) => [controllerOf(job.metadata)?.uid, job]))
  return world.surveyed(kinds.cronJobs).flatMap((cronJob) => {
    const { metadata, spec, status: { active = [], lastScheduleTime, lastSuccessfulTime } = {} } = cronJob
    const isAfterSuccess = (time: string): boolean => time > (lastSuccessfulTime ?? '')
    const job = newest.get(metadata.uid)
    if (job !== undefined && isAfterSuccess(createdOf(job))) return [whyJob(job, world)]
    // A Job that is removed at once may be gone before its success is noted.
    const isUnknown = active.length > 0 || spec?.jobTemplate.spec?.ttlSecondsAfterFinished === 0
    if (isUnknown || spec?.suspend === true || !isAfterSuccess(lastScheduleTime ?? '')) return []
    const cause = broken(
      'job-failed',
      'Its last Job did not succeed, and was removed',
      'Keep failed Jobs longer to see the reason.',
    )
    return [{ subject: subjectOf(kinds.cronJobs, cronJob), causes: [cause], well: '' }]
  })
}

/** The checks of the whole cluster, for a world that surveys all namespaces. */
export const clusterChecks = (world: World): readonly Check[] => [
  ...allChecks([''], world),
  () => lastFinishedJobs(world),
]
