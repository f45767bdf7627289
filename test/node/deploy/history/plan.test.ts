// What a rollback runs, keeps and refuses, so that it leaves the data as it is.
import { deepEqual } from 'node:assert/strict'
import type { ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { planRollback, storageChanges } from '../../../../node/deploy/history/plan.ts'
import { revisionOf } from '../../../../node/deploy/history/revisions.ts'
import { hasLeftResult } from '../../../../node/deploy/rollout/jobs.ts'
import { converted } from '../../../support/projects/folders.ts'

const conversionOf = (services: object) =>
  converted(JSON.stringify({ services, volumes: { old: {}, new: {} } })).conversion
const completed = (object: ProjectObject): ProjectObject =>
  object.kind === 'Job' ? { ...object, status: { conditions: [{ type: 'Complete', status: 'True' }] } } : object

function rollback(then: object, now = then) {
  const earlier = conversionOf(then)
  const live = conversionOf(now).objects.map(completed)
  const plan = planRollback(earlier, revisionOf(earlier, undefined, []), live, true)
  return { inactive: plan.inactive, changes: storageChanges(plan, live) }
}

describe('deploy / history / plan', () => {
  const web = { image: 'app', volumes: ['old:/www'] }
  const task = { image: 'app', volumes: ['old:/out'], deploy: { mode: 'replicated-job' } }

  it('runs a Job that writes the files of another service', () => {
    deepEqual(rollback({ web, task: { ...task, image: 'db.test:5000/seed/app:1db2' } }).inactive, [])
    const onHost = { web: { ...web, volumes: ['/srv/a/www:/www'] }, task: { ...task, volumes: ['/srv/a:/out'] } }
    deepEqual(rollback(onHost).inactive, [])
  })

  it('runs no Job that changes a database or shares no volume', () => {
    for (const change of [
      { volumes: ['/data'] },
      { image: 'postgres:17' },
      { image: 'flyway/flyway' },
      { command: 'alembic upgrade head' },
      { entrypoint: ['sh', '-c', 'cd /out\npg_restore --clean dump'] },
    ])
      deepEqual(rollback({ web, task: { ...task, ...change } }).inactive, ['task'], JSON.stringify(change))
    const db = { image: 'mysql', volumes: ['old:/var/lib/mysql'] }
    for (const others of [{ db }, { db, web }]) deepEqual(rollback({ ...others, task }).inactive, ['task'])
  })

  it('does not take the volume of a failed database client for a result', () => {
    const { objects } = conversionOf({ assets: task, schema: { ...task, image: 'postgres:17' } })
    const status = { conditions: [{ type: 'Failed', status: 'True' }] }
    const results = objects.flatMap((job) => (job.kind === 'Job' ? [hasLeftResult({ ...job, status })] : []))
    deepEqual(results, [true, false])
  })

  it('keeps a completed Job that was added later', () => {
    deepEqual(rollback({ web }, { web, task, cache: { image: 'app' } }), { inactive: ['task'], changes: [] })
  })

  it('notices that a renamed service would get other data', () => {
    const db = { image: 'postgres:17', volumes: ['old:/var/lib/postgresql/data'] }
    const postgres = { image: 'postgres:18', volumes: ['new:/var/lib/postgresql'] }
    deepEqual(rollback({ db }, { postgres }).changes, [
      'db would have the volume old at /var/lib/postgresql/data, in place of the volume new',
    ])
    deepEqual(rollback({ db }, { postgres: db }).changes, [])
    deepEqual(rollback({ web }, { web, postgres }).changes, [])
  })

  const mounting = (...volumes: readonly (string | object)[]) => ({ ...web, volumes })
  const changes = (then: object, now: object) => rollback({ web: then }, { web: now }).changes

  it('runs no Job that is no longer deployed, only reads, or writes elsewhere', () => {
    deepEqual(rollback({ web, task }, { web }).inactive, ['task'])
    for (const [used, written] of [
      ['old:/www', 'old:/out:ro'],
      ['old:/www', '/srv/a:/out'],
      ['/srv/b:/www', '/srv/a:/out'],
      ['/run/app:/run/app', '/run/app:/run/app'],
    ] as const)
      deepEqual(rollback({ web: mounting(used), task: { ...task, volumes: [written] } }).inactive, ['task'], written)
  })

  it('starts services in their order, and no Job if the user says so', () => {
    const earlier = conversionOf({ db: { image: 'app' }, web: { ...web, depends_on: ['db'] }, task })
    const plan = planRollback(earlier, revisionOf(earlier, undefined, []), earlier.objects, false)
    deepEqual(
      plan.workloads.map(({ name, dependsOn }) => `${name} ${dependsOn.length}`),
      ['db 0', 'web 1'],
    )
  })

  it('notices another subfolder of the same volume', () => {
    const below = (subpath: string) => mounting({ type: 'volume', source: 'old', target: '/www', volume: { subpath } })
    deepEqual(changes(below('v1'), below('v2')), [
      'web would have v1 in the volume old at /www, in place of v2 in the volume old',
    ])
  })

  it('notices another folder, and a volume that only another service would have', () => {
    deepEqual(changes(mounting('old:/a', '/srv/a:/www'), mounting('/srv/b:/www')), [
      'web would have /srv/a at /www, in place of /srv/b',
    ])
    deepEqual(rollback({ web: mounting(), cache: web }, { web }).changes, [
      'web would have no volume at /www, in place of the volume old',
    ])
  })

  it('notices the same folder on another node', () => {
    const on = (node: string, volume = '/srv/a:/www') => ({
      ...mounting(volume),
      deploy: { placement: { constraints: [`node.hostname == ${node}`] } },
    })
    deepEqual(changes(on('a'), on('b')), ['web would have /srv/a of a, in place of that of b'])
    deepEqual(changes(on('a'), on('a')), [])
    deepEqual(changes(on('a'), mounting('/srv/a:/www')), [])
    deepEqual(changes(on('a', 'old:/www'), on('b', 'old:/www')), [])
  })

  it('ignores mounts in which no service would write other data', () => {
    deepEqual(changes(web, { ...mounting('new:/www:ro', '/run/app:/run/app'), tmpfs: ['/tmp'] }), [])
    const site = mounting('new:/www')
    deepEqual(rollback({ web }, { web, site }).changes, [])
    deepEqual(rollback({ web: mounting('old:/www:ro', 'old:/other') }, { site }).changes, [])
    deepEqual(rollback({ web }, { task: { ...task, ...site } }).changes, [])
  })
})
