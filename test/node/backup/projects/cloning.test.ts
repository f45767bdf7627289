// Repeating the restore of a clone, against a real API server.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { restoreClone } from '../../../../node/backup/projects/cloning.ts'
import { claimNamed } from '../../../../node/backup/state/objects.ts'
import { createClient } from '../../../../node/client/client.ts'
import { nodes, persistentVolumes } from '../../../../node/client/resource-types.ts'
import { volumesDirectory } from '../../../../node/objects/volumes/annotations.ts'
import { isMachineClaim, machineClaimSource } from '../../../../node/objects/volumes/host-folders.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { copy, savedObject, savedProject } from './saved-project.ts'

const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
const claims = ['db', 'files'].map((name) => savedObject('core/persistentvolumeclaims', name, { spec }))
const annotations = { 'shoal.dev/source': machineClaimSource }
const machine = savedObject('core/persistentvolumeclaims', 'machine', { metadata: { annotations }, spec })
const project = savedProject([...claims, machine], ['shop/db', 'shop/files'])
const listSnapshots = () => Promise.reject(new Error('unexpected'))

describe('backup / projects / cloning', () => {
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  it('does not report data as restored that an earlier run has left', async () => {
    const client = createClient(api.transport())
    const parts = { store: api.agreed.store, client, clock: systemClock(), name: 'n1', listSnapshots }
    const restore = () => restoreClone(parts, project, { as: 'test', isTrial: false })
    await client.resource(nodes).create({ metadata: { name: 'n1', annotations: { [volumesDirectory]: '/volumes' } } })
    doesNotMatch((await restore()).notes.join(), /already/)
    equal(isMachineClaim(claimNamed(parts.store, 'test/machine') ?? { metadata: {} }), true)

    const filled = claimNamed(parts.store, 'test/db')?.spec?.volumeName ?? ''
    await client
      .resource(persistentVolumes)
      .patch(filled, undefined, { metadata: { annotations: { [copiedAt]: copy.at } } })
    const { notes, volumes } = await restore()
    deepEqual(volumes, [{ claim: 'test/files', at: copy.at }])
    match(notes.join(), /kept with its changes: db\. .*shoal undeploy test --volumes/)
  })
})
