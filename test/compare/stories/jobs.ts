// Stories of Jobs with all their policies, and of CronJobs.
import { timestamp } from '../../../node/base/clock.ts'
import { cronJobs, jobs, pods } from '../../../node/client/resource-types.ts'
import type { CronJobSpec, JobSpec } from '../../../node/objects/generated/batch-v1.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { indexOf } from '../../../node/objects/pods/indexes.ts'
import type { Stage, Story } from './stage.ts'
import { active, all, count, oneActive, podsAre, says, some, template, told } from './words.ts'

const once = template('one', { restartPolicy: 'Never' })

/** A Job `work` whose first Pods have been made. */
async function started(stage: Stage, spec: Partial<JobSpec>): Promise<void> {
  await stage.create(jobs, { metadata: { name: 'work' }, spec: { template: once, ...spec } })
  await stage.until('the first Pods are made', podsAre({ starting: spec.parallelism ?? 1 }))
}

const indexed = (completions: number): Partial<JobSpec> => ({
  completionMode: 'Indexed',
  completions,
  parallelism: completions,
})
const ofIndex =
  (index: number) =>
  (objects: readonly Pod[]): readonly Pod[] =>
    active(objects).filter((one) => indexOf(one) === index)

const hourMs = 3_600_000

/** A schedule that was last due so many hours ago. */
function dailyAt(hoursAgo: number): Pick<CronJobSpec, 'schedule' | 'timeZone'> {
  const due = new Date(Date.now() - hoursAgo * hourMs)
  return { schedule: `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`, timeZone: 'Etc/UTC' }
}

/** A CronJob `tick` that has missed its time, so that the story need not wait for a minute to begin. */
async function overdue(stage: Stage, more: Partial<CronJobSpec>): Promise<void> {
  const jobTemplate = { metadata: { labels: { made: 'daily' } }, spec: { template: once } }
  await stage.create(cronJobs, {
    metadata: { name: 'tick' },
    spec: { ...dailyAt(2), suspend: true, jobTemplate, ...more },
  })
  await stage.patch(cronJobs, 'tick', { status: { lastScheduleTime: timestamp(Date.now() - 3 * hourMs) } }, 'status')
  await stage.patch(cronJobs, 'tick', { spec: { suspend: false } })
  await stage.until('the missed Job is started', podsAre({ starting: 1 }))
}

/** Makes another time due. The real controller does not look at once for a new schedule alone. */
async function dueAgain(stage: Stage): Promise<void> {
  await stage.patch(cronJobs, 'tick', { spec: dailyAt(1) })
  await stage.patch(cronJobs, 'tick', { metadata: { annotations: { look: 'again' } } })
}

export const jobStories: readonly Story[] = [
  {
    name: 'job-completions',
    play: async (stage) => {
      await started(stage, { completions: 3, parallelism: 2 })
      await stage.report(active, 'ready')
      await stage.until(
        'they are counted as ready',
        some(jobs, ({ status }) => status?.ready === 2),
      )
      await stage.report(active, { exitCode: 0 })
      await stage.until('the last Pod is made', count(pods, 3), podsAre({ starting: 1 }))
      await stage.report(active, { exitCode: 0 })
      await stage.until('it is complete', says(jobs, 'Complete'))
      await stage.patch(jobs, 'work', { spec: { ttlSecondsAfterFinished: 0 } })
      await stage.until('it goes when its time is over', count(jobs, 0), count(pods, 0))
    },
  },
  {
    name: 'job-work-queue',
    play: async (stage) => {
      await started(stage, { parallelism: 3 })
      await stage.patch(jobs, 'work', { spec: { parallelism: 2 } })
      await stage.until('one Pod is too many', podsAre({ starting: 2, ending: 1 }))
      await stage.endPods()
      await stage.report(oneActive, { exitCode: 0 })
      await stage.until(
        'after a success no Pod is made',
        some(jobs, ({ status }) => status?.succeeded === 1),
      )
      await stage.report(active, { exitCode: 1 })
      await stage.until('it is complete', says(jobs, 'Complete'))
    },
  },
  {
    name: 'job-backoff-limit',
    play: async (stage) => {
      await started(stage, { backoffLimit: 1 })
      await stage.report(active, { exitCode: 1 })
      await stage.until('it tries again', count(pods, 2), podsAre({ starting: 1 }))
      await stage.report(active, { exitCode: 1 })
      await stage.until('it gives up', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-restarts',
    play: async (stage) => {
      await started(stage, { backoffLimit: 2, template: template('one', { restartPolicy: 'OnFailure' }) })
      await stage.report(active, { restarts: 2 })
      await stage.until('it ends its Pod', says(jobs, 'FailureTarget'), podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.until('it has failed', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-deadline',
    play: async (stage) => {
      await started(stage, {})
      await stage.patch(jobs, 'work', { spec: { activeDeadlineSeconds: 1 } })
      await stage.until('it ends its Pod', says(jobs, 'DeadlineExceeded'), podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.until('it has failed', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-failure-policy',
    play: async (stage) => {
      const rule = (action: string, code: number) => ({ action, onExitCodes: { operator: 'In', values: [code] } })
      await started(stage, { podFailurePolicy: { rules: [rule('Ignore', 3), rule('FailJob', 42)] } })
      await stage.report(active, { exitCode: 3 })
      await stage.until('an ignored failure does not count', count(pods, 2), podsAre({ starting: 1 }))
      await stage.report(active, { exitCode: 42 })
      await stage.until('the other ends the Job', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-backoff-per-index',
    play: async (stage) => {
      const rules = [
        { action: 'FailIndex', onExitCodes: { operator: 'In', values: [42] } },
        { action: 'Ignore', onExitCodes: { operator: 'In', values: [3] } },
      ]
      await started(stage, { ...indexed(3), backoffLimitPerIndex: 1, podFailurePolicy: { rules } })
      await stage.report(ofIndex(0), { exitCode: 3 })
      await stage.until('an ignored failure does not count', count(pods, 4), podsAre({ starting: 3 }))
      await stage.report(ofIndex(0), { exitCode: 1 })
      await stage.until('the index is tried again', count(pods, 5), podsAre({ starting: 3 }))
      await stage.report(ofIndex(0), { exitCode: 1 })
      await stage.report(ofIndex(1), { exitCode: 42 })
      await stage.until(
        'two indexes have failed',
        some(jobs, ({ status }) => status?.failedIndexes === '0,1'),
      )
      await stage.report(ofIndex(2), { exitCode: 0 })
      await stage.until('so has the Job', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-max-failed-indexes',
    play: async (stage) => {
      await started(stage, { ...indexed(2), backoffLimitPerIndex: 0, maxFailedIndexes: 0 })
      await stage.report(ofIndex(1), { exitCode: 1 })
      await stage.until('the other Pod is ended', says(jobs, 'MaxFailedIndexesExceeded'), podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.until('it has failed', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-success-policy',
    play: async (stage) => {
      await started(stage, {
        ...indexed(3),
        successPolicy: { rules: [{ succeededIndexes: '0,2', succeededCount: 1 }] },
      })
      await stage.report(ofIndex(2), { exitCode: 0 })
      await stage.until('the others are ended', says(jobs, 'SuccessCriteriaMet'), podsAre({ ending: 2 }))
      await stage.endPods()
      await stage.until('it is complete', says(jobs, 'Complete'))
    },
  },
  {
    name: 'job-elastic',
    play: async (stage) => {
      await started(stage, indexed(3))
      await stage.report(ofIndex(0), { exitCode: 0 })
      await stage.until(
        'one index is done',
        some(jobs, ({ status }) => status?.completedIndexes === '0'),
      )
      await stage.patch(jobs, 'work', { spec: { completions: 2, parallelism: 2 } })
      await stage.until('the highest index goes', podsAre({ starting: 1, ending: 1 }))
      await stage.endPods()
      await stage.report(ofIndex(1), { exitCode: 0 })
      await stage.until('it is complete', says(jobs, 'Complete'))
    },
  },
  {
    name: 'job-replaces-failed',
    isSlow: true,
    play: async (stage) => {
      await started(stage, { podReplacementPolicy: 'Failed' })
      await stage.delete(pods, all)
      await stage.until(
        'no Pod is made beside the one that ends',
        some(jobs, ({ status }) => status?.terminating === 1),
      )
      await stage.endPods()
      await stage.until(
        'then one is',
        podsAre({ starting: 1 }),
        some(jobs, ({ status }) => status?.failed === 1),
      )
    },
  },
  {
    name: 'job-replaces-terminating',
    isSlow: true,
    play: async (stage) => {
      await started(stage, { podReplacementPolicy: 'TerminatingOrFailed' })
      await stage.delete(pods, all, { gracePeriodSeconds: 300 })
      await stage.until('a Pod is made beside the one that ends', podsAre({ starting: 1, ending: 1 }))
    },
  },
  {
    name: 'job-suspend',
    play: async (stage) => {
      await stage.create(jobs, { metadata: { name: 'work' }, spec: { template: once, suspend: true } })
      await stage.until('it rests', says(jobs, 'JobSuspended'))
      await stage.patch(jobs, 'work', {
        spec: { suspend: false, template: { spec: { nodeSelector: { 'kubernetes.io/hostname': 'b' } } } },
      })
      await stage.until('it starts where it is sent', podsAre({ starting: 1 }))
      await stage.patch(jobs, 'work', { spec: { suspend: true } })
      await stage.until('its Pod is ended', podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.patch(jobs, 'work', { spec: { suspend: false } })
      await stage.until('it goes on', podsAre({ starting: 1 }))
    },
  },
  {
    name: 'job-managed-by',
    play: async (stage) => {
      await stage.create(jobs, {
        metadata: { name: 'theirs' },
        spec: { template: once, managedBy: 'example.com/queue' },
      })
      await started(stage, { managedBy: 'kubernetes.io/job-controller' })
      await stage.delete(jobs, 'work', { propagationPolicy: 'Orphan' })
      await stage.until(
        'an orphan loses its finalizer',
        count(jobs, 1),
        some(pods, ({ metadata }) => metadata.finalizers === undefined),
      )
    },
  },
  {
    name: 'job-evicted',
    isSlow: true,
    play: async (stage) => {
      await started(stage, {
        backoffLimit: 0,
        podFailurePolicy: {
          rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
        },
      })
      await stage.evict(active)
      await stage.until('its Pod ends', podsAre({ ending: 1 }))
      await stage.endPods()
      await stage.until('a disruption does not count', podsAre({ starting: 1 }))
    },
  },
  {
    name: 'job-index-deleted',
    isSlow: true,
    play: async (stage) => {
      await started(stage, { ...indexed(1), backoffLimitPerIndex: 1 })
      await stage.delete(pods, active, { gracePeriodSeconds: 0 })
      await stage.until('the successor knows of the failure', count(pods, 1), podsAre({ starting: 1 }))
      await stage.delete(pods, active, { gracePeriodSeconds: 0 })
      await stage.until('the second one is too many', says(jobs, 'Failed'))
    },
  },
  {
    name: 'job-of-nothing',
    play: async (stage) => {
      await stage.create(jobs, { metadata: { name: 'work' }, spec: { template: once, completions: 0 } })
      await stage.until('it is complete at once', says(jobs, 'Complete'))
    },
  },
  {
    name: 'job-deleted',
    play: async (stage) => {
      const gated = template('one', { restartPolicy: 'Never', schedulingGates: [{ name: 'example.com/never' }] })
      await stage.create(jobs, { metadata: { name: 'work' }, spec: { template: gated } })
      await stage.until('its Pod is made', count(pods, 1))
      await stage.delete(jobs, 'work', { propagationPolicy: 'Foreground' })
      await stage.until('the finalizer of the Pod holds neither back', count(jobs, 0), count(pods, 0))
    },
  },
  {
    name: 'cronjob-history',
    play: async (stage) => {
      await overdue(stage, { successfulJobsHistoryLimit: 1 })
      await stage.report(active, { exitCode: 0 })
      await stage.until('its end is seen', told('SawCompletedJob'))
      await stage.patch(cronJobs, 'tick', { spec: { successfulJobsHistoryLimit: 0 } })
      await stage.until('it is forgotten', count(jobs, 0), count(pods, 0))
    },
  },
  {
    name: 'cronjob-forbid',
    play: async (stage) => {
      await overdue(stage, { concurrencyPolicy: 'Forbid' })
      await dueAgain(stage)
      await stage.until('no second Job is started', told('JobAlreadyActive'))
      await stage.patch(cronJobs, 'tick', { spec: { suspend: true } })
      await stage.delete(jobs, all, { propagationPolicy: 'Background' })
      await stage.until('a Job that goes is missed', told('MissingJob'), podsAre({ ending: 1 }))
    },
  },
  {
    name: 'cronjob-replace',
    play: async (stage) => {
      await overdue(stage, { concurrencyPolicy: 'Replace' })
      await dueAgain(stage)
      await stage.until('the next Job takes the place of the first', podsAre({ starting: 1, ending: 1 }))
    },
  },
  {
    name: 'cronjob-by-hand',
    play: async (stage) => {
      await overdue(stage, { jobTemplate: { spec: { template: once, backoffLimit: 0 } } })
      await stage.report(active, { exitCode: 1 })
      await stage.until('its failure is seen', told('SawCompletedJob'))
      await stage.create(jobs, (seen) => {
        const owner = {
          apiVersion: 'batch/v1',
          kind: 'CronJob',
          name: 'tick',
          uid: seen(cronJobs)[0]?.metadata.uid ?? '',
          controller: true,
        }
        return { metadata: { name: 'now', ownerReferences: [owner] }, spec: { template: once } }
      })
      await stage.until('a Job of `kubectl create job --from` runs', podsAre({ starting: 1 }))
      await stage.report(active, { exitCode: 0 })
      await stage.until(
        'its success counts',
        some(cronJobs, ({ status }) => status?.lastSuccessfulTime !== undefined),
      )
    },
  },
]
