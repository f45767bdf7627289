// Decisions about deployed services: schedules, who may write to a volume, and the stored form of a stopped service.
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import type { WorkloadObject } from '../../../../node/deploy/convert/types.ts'
import { type OneOff, oneOffJob } from '../../../../node/deploy/operating/one-off-job.ts'
import { needsExclusiveAccess } from '../../../../node/deploy/operating/writers.ts'
import { isStopped, startPatch } from '../../../../node/deploy/rollout/stopping.ts'
import { oneOffLabel } from '../../../../node/objects/pods/projects.ts'
import { planReturn } from '../../../../node/objects/returning/plan.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { converted } from '../../../support/projects/folders.ts'

function workloadOf(app: object, others: object = {}): WorkloadObject {
  const file = { services: { app: { image: 'app', ...app }, ...others }, volumes: { data: {} } }
  return required(converted(JSON.stringify(file)).conversion.workloads[0], 'a workload').object
}

describe('deploy / operating', () => {
  const daily = { 'x-shoal': { schedule: '@daily' } }

  it('a schedule makes a CronJob whose runs do not overlap', () => {
    const object = workloadOf({ 'x-shoal': { schedule: '0 3 * * *', timezone: 'Europe/Berlin' } })
    ok(object.kind === 'CronJob' && object.spec !== undefined)
    const { jobTemplate, ...spec } = object.spec
    deepEqual(spec, { schedule: '0 3 * * *', timeZone: 'Europe/Berlin', concurrencyPolicy: 'Forbid' })
    equal(jobTemplate.spec?.backoffLimit, 0)
  })

  it('a schedule that cannot be honoured is refused with its place', () => {
    throws(() => workloadOf({ 'x-shoal': { schedule: '61 * * * *' } }), /compose.yaml.*cron schedule/)
    throws(() => workloadOf({ 'x-shoal': { schedule: '@daily', timezone: 'Mars' } }), /time zone/)
    throws(() => workloadOf({ 'x-shoal': { timezone: 'UTC' } }), /needs x-shoal.schedule/)
    throws(
      () => workloadOf({ 'x-shoal': { schedule: '@daily', host: 'a.example.org', port: 80 } }),
      /cannot serve a host/,
    )
    throws(() => workloadOf({ ...daily, deploy: { mode: 'global' } }), /global/)
    const web = { image: 'web', depends_on: { app: { condition: 'service_completed_successfully' } } }
    throws(() => workloadOf(daily, { web }), /cannot wait for app/)
  })

  it('a migration may write beside its application, a second server or anything in a database may not', () => {
    const volumes = ['data:/data']
    const app = workloadOf({ volumes, command: 'app serve' })
    const commands = [['app', 'migrate'], ['app', 'serve'], [], ['--verbose'], ['/usr/bin/redis-server']]
    deepEqual(
      commands.map((command) => needsExclusiveAccess(app, command)),
      [false, true, true, true, true],
    )
    equal(needsExclusiveAccess(workloadOf({ image: 'postgres:17' }), ['sh']), true)
    equal(needsExclusiveAccess(workloadOf({ volumes, deploy: { replicas: 2 } }), []), false)
  })

  it('a command with volumes may start on a full disk, and one without them goes elsewhere', () => {
    const common = { name: 'task', container: {}, variables: [], annotations: {}, security: {}, keptSeconds: 1 }
    const oneOff: OneOff = { ...common, volumes: 'shared' }
    const tolerates = (app: object): boolean =>
      JSON.stringify(oneOffJob(workloadOf(app), oneOff)).includes('node.kubernetes.io/disk-pressure')
    deepEqual([tolerates({ volumes: ['data:/data'] }), tolerates({})], [true, false])
  })

  it('an undo brings back an unfinished Job, but not one of `shoal run`', () => {
    const returning = (labels: Record<string, string>): number =>
      planReturn([{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'task', labels } }], () => undefined).returns
        .length
    deepEqual([returning({}), returning({ [oneOffLabel]: 'app' })], [1, 0])
  })

  it('a stopped Deployment starts with the replicas of the file, or else with those that it had', () => {
    const withMark = (replicas: number): WorkloadObject =>
      workloadOf({ deploy: { replicas, labels: { 'shoal.dev/stopped': '3' } } })
    deepEqual([withMark(0), withMark(1), workloadOf({ scale: 0 })].map(isStopped), [true, false, false])
    deepEqual([startPatch(withMark(0))['spec'], startPatch(withMark(0), 2)['spec']], [{ replicas: 3 }, { replicas: 2 }])
  })
})
