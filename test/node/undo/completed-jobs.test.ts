// Which completed Jobs of a project exist after an undo.
import { deepEqual } from 'node:assert/strict'
import { objectIn, stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { planReturn } from '../../../node/objects/returning/plan.ts'
import { withCompletedJobs } from '../../../node/undo/completed-jobs.ts'

const labels = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/name': 'migrate' }
const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'migrate', labels } }
const claim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'db' },
  spec: { volumeName: 'lost' },
}
const files = [{ name: 'www', mountPath: '/www' }]

const job = (name: string, volumeMounts: readonly JsonObject[] = [], type = 'Complete'): JsonObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name, labels },
  spec: { completions: 1, template: { spec: { containers: [{ volumeMounts }] } } },
  status: { conditions: [{ type, status: 'True' }] },
})

/** The Jobs afterwards, each with its number of completions. */
function afterUndo(deleted: readonly JsonObject[], created: readonly JsonObject[] = []): readonly unknown[] {
  const { returns, removals } = withCompletedJobs({ ...planReturn(deleted, () => undefined), removals: created })
  return [...returns.map(({ object }) => object), ...created.filter((object) => !removals.includes(object))]
    .filter(({ kind }) => kind === 'Job')
    .flatMap((object) => [stringIn(object, 'metadata', 'name'), objectIn(object, 'spec')['completions']])
}

describe('undo / completed jobs', () => {
  it('return with their project, with nothing to do', () =>
    deepEqual(afterUndo([policy, job('one', files)]), ['one', 0]))

  it('stay away if they failed, are of no project, or their data is lost', () => {
    deepEqual(afterUndo([policy, job('one', [], 'Failed')]), [])
    deepEqual(afterUndo([{ ...job('one'), metadata: { name: 'one' } }]), [])
    deepEqual(afterUndo([policy, claim, job('one')]), [])
  })

  it('count for both versions of a migration, but only for the last one that wrote files', () => {
    deepEqual(afterUndo([job('one')], [job('two')]), ['one', 0, 'two', 1])
    deepEqual(afterUndo([job('one', files)], [job('two', files)]), ['two', 1])
  })

  it('count for both versions of a database client, whose image declares a volume', () => {
    const spec = { template: { spec: { containers: [{ image: 'postgres:17', volumeMounts: files }] } } }
    deepEqual(afterUndo([{ ...job('one'), spec }], [job('two', files)]), ['one', 0, 'two', 1])
  })

  it('go with a volume or a service that the undo removes', () => {
    deepEqual(afterUndo([job('one', files)], [job('two', files), claim]), [])
    deepEqual(afterUndo([], [job('one')]), [])
  })
})
