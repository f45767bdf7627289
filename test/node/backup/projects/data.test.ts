// Which of a project's data its backup cannot give back.
import { deepEqual } from 'node:assert/strict'
import { gapsOf, savedClaims, unintendedGaps, unsavedFolders } from '../../../../node/backup/projects/data.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { savedObject, savedProject } from './saved-project.ts'

const claim = (name: string, fields: JsonObject = {}) =>
  savedObject('core/persistentvolumeclaims', name, { spec: { volumeName: name }, ...fields })
const writing = (path: string, nodeName?: string): JsonObject => ({
  spec: {
    ...(nodeName === undefined ? {} : { nodeName }),
    containers: [{ volumeMounts: [{ name: 'v', mountPath: '/data' }] }],
    volumes: [{ name: 'v', hostPath: { path } }],
  },
})

describe('backup / projects / data', () => {
  it('names the bound claims without a copy, unless the owner has excluded them', () => {
    const going = claim('going', { metadata: { deletionTimestamp: 'now' } })
    const claims = [claim('saved'), claim('failed'), claim('excluded'), claim('unbound', { spec: {} })]
    const whole = savedProject([...claims, going, savedObject('core/secrets', 'key')], ['shop/saved'])
    const data = new Map([...whole.data, ['shop/failed', { missing: 'its node is down' }]])
    const project = { ...whole, data, backup: { ...whole.backup, omitted: ['shop/excluded'] } }
    deepEqual(
      savedClaims(project),
      claims.map(({ object }) => object),
    )
    deepEqual(
      gapsOf(project).map(({ title }) => title),
      ['shop/failed', 'shop/excluded'],
    )
    deepEqual(unintendedGaps(project), ['the backup has no data of shop/failed (its node is down)'])
  })

  it('names the folders of Pods and lasting workloads that it lacks, on the node of their Pod', () => {
    const objects = [
      savedObject('apps/deployments', 'web', { spec: { template: writing('/srv/a') } }),
      savedObject('core/pods', 'web-1', writing('/srv/a', 'n2')),
      savedObject('core/pods', 'saved', writing('/srv/b', 'n1')),
      savedObject('batch/jobs', 'once', { spec: { template: writing('/srv/job') } }),
      savedObject('example.com/things', 'other', writing('/srv/thing')),
    ]
    const project = savedProject(objects, ['shop/n1:/srv/b', 'shop/n1:/srv/c'])
    deepEqual(unsavedFolders(project), [{ path: '/srv/a', node: 'n2' }])
  })

  it('names the NFS shares that the project writes to', () => {
    const volumes = [false, true].map((readOnly) => ({ nfs: { server: 'nas', path: `/${readOnly}`, readOnly } }))
    const pod = savedObject('core/pods', 'web', { spec: { containers: [], volumes } })
    deepEqual(gapsOf(savedProject([pod])), [{ title: 'nas:/false', failure: undefined }])
  })
})
