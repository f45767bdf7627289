// `shoal run` never starts a second server on the files of a first one.
import { deepEqual, equal } from 'node:assert/strict'
import { templateOf } from '../../../../node/deploy/convert/live.ts'
import { aloneLabel } from '../../../../node/deploy/convert/placement.ts'
import type { WorkloadObject } from '../../../../node/deploy/convert/types.ts'
import { oneOffJob, type VolumeAccess } from '../../../../node/deploy/operating/one-off-job.ts'
import { isOnlyWriter, needsExclusiveAccess, volumeAccessOf } from '../../../../node/deploy/operating/writers.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { serviceLabel, stoppedKey } from '../../../../node/objects/pods/projects.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { converted } from '../../../support/projects/folders.ts'

function workloadOf(app: object): WorkloadObject {
  const file = { services: { app: { image: 'app', volumes: ['data:/data'], ...app } }, volumes: { data: {} } }
  return required(converted(JSON.stringify(file)).conversion.workloads[0], 'a workload').object
}

const database = { image: 'postgres:17', volumes: ['data:/var/lib/postgresql/data'] }

describe('deploy / operating / writers', () => {
  const databases = {
    'its image': { image: 'mariadb:11', volumes: ['data:/var/lib'] },
    PGDATA: { environment: { TZ: 'UTC', PGDATA: '/data' } },
    'the folder that it writes to': { volumes: ['data:/var/lib/mysql', '/srv/logs:/logs'] },
  }
  for (const [sign, service] of Object.entries(databases))
    it(`knows a database by ${sign}`, () => equal(needsExclusiveAccess(workloadOf(service), ['sh']), true))

  it("takes neither a reader of a database's folder nor a service without data for one", () => {
    const reader = { environment: { TZ: 'UTC' }, volumes: ['data:/data', '/srv/db:/var/lib/mysql:ro'] }
    equal(needsExclusiveAccess(workloadOf(reader), ['sh']), false)
    equal(needsExclusiveAccess(workloadOf({ volumes: [] }), []), false)
    const labels = { [aloneLabel]: 'true' }
    const spec = { selector: {}, template: { metadata: { labels }, spec: { containers: [] } } }
    equal(isOnlyWriter({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'app' }, spec }), false)
  })

  it('knows each database server by its program, in any image', () => {
    const app = workloadOf({})
    const servers = ['postgres', 'pg_ctl', 'pg_resetwal', 'mysqld', 'mariadbd', 'mongod', 'valkey-server']
    const mayWrite = (program: string): boolean => !needsExclusiveAccess(app, [`/usr/bin/${program}`, 'x'])
    deepEqual([...servers, 'psql', 'mongodump'].filter(mayWrite), ['psql', 'mongodump'])
  })

  it('lets a command write to a database only if that is stopped, and its last Pod has ended', async () => {
    const [running, stopped] = [workloadOf(database), workloadOf({ ...database, scale: 0 })]
    const writer: Pod = { metadata: { labels: { [aloneLabel]: 'true' } }, status: { phase: 'Running' } }
    const terminating = { ...writer, metadata: { ...writer.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } }
    const access = (object: WorkloadObject, ...pods: readonly Pod[]) => volumeAccessOf(object, [], async () => pods)
    equal(await access(running, writer), 'read-only')
    equal(await access(running), 'read-only')
    equal(await access(stopped, terminating), 'read-only')
    equal(await access(stopped, { ...writer, status: { phase: 'Failed' } }, { metadata: {} }), 'exclusive')
    const task = workloadOf({ ...database, volumes: ['/srv/db:/var/lib/postgresql/data'], deploy: { mode: 'global' } })
    const pod = required(templateOf(task)?.spec, 'a Pod')
    equal(await access(task), 'read-only')
    Object.assign(pod, { nodeSelector: { [stoppedKey]: 'true' } })
    equal(await access(task), 'exclusive')
    equal(await volumeAccessOf(workloadOf({}), ['migrate'], async () => [writer]), 'shared')
  })

  describe('the Job', () => {
    const volumes = ['data:/data', '/srv/files:/files', '/etc/localtime:/etc/localtime']
    const object = workloadOf({ volumes, tmpfs: ['/scratch'] })
    function templateWith(access: VolumeAccess, of = object) {
      const usual = { name: 'task', container: {}, variables: [], annotations: {}, security: {}, keptSeconds: 1 }
      return required(oneOffJob(of, { ...usual, volumes: access }).spec, 'a Job').template
    }
    const written = (access: VolumeAccess) =>
      (templateWith(access).spec?.containers[0]?.volumeMounts ?? [])
        .flatMap(({ mountPath, readOnly }) => (readOnly === true ? [] : mountPath))
        .filter((path) => path !== '/etc/localtime')
        .toSorted()

    it('mounts all data read-only beside a database, and its scratch space as it is', () => {
      deepEqual(written('read-only'), ['/scratch'])
      for (const access of ['shared', 'exclusive'] as const) deepEqual(written(access), ['/data', '/files', '/scratch'])
    })

    it('keeps the service from starting while it has the data for itself, and otherwise runs beside it', () => {
      const placing = (access: VolumeAccess, of?: WorkloadObject) => {
        const { metadata, spec } = templateWith(access, of)
        const { podAntiAffinity, podAffinity } = spec?.affinity ?? {}
        return [metadata?.labels?.[aloneLabel], podAntiAffinity, podAffinity].map((one) => one !== undefined)
      }
      equal(templateWith('shared').metadata?.labels?.[serviceLabel], 'app')
      deepEqual(placing('exclusive'), [true, true, false])
      for (const access of ['shared', 'read-only'] as const) deepEqual(placing(access), [false, false, true])
      deepEqual(placing('shared', workloadOf({ volumes: [] })), [false, false, false])
    })
  })
})
