// The definitions of snapshots that come with a cluster, as kubectl meets them.
import { equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { snapshotDefinitions } from '../../../../node/apiserver/snapshots/definitions.ts'
import { bootstrapSnapshots } from '../../../../node/apiserver/snapshots/bootstrap.ts'
import { objectIn, stringIn } from '../../../../node/objects/access.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

describe('apiserver / snapshots / bootstrap', () => {
  it('there is a class, and a snapshot needs one source that stays', async () => {
    const fixture = await ApiFixture.start()
    try {
      equal(await bootstrapSnapshots(fixture.transport()), false, 'nobody has accepted the names yet')
      for (const definition of snapshotDefinitions) {
        const conditions = ['NamesAccepted', 'Established'].map((type) => ({
          type,
          status: 'True',
          reason: 'Test',
          message: '',
        }))
        await fixture.transport().send({
          method: 'PATCH',
          path: `${path}/${stringIn(definition, 'metadata', 'name')}/status`,
          contentType: 'application/merge-patch+json',
          body: { status: { conditions, acceptedNames: objectIn(definition, 'spec', 'names') } },
        })
      }
      equal(await bootstrapSnapshots(fixture.transport()), true)
      const kubectl = async (source: object, ...args: readonly string[]): Promise<string> => {
        const file = join(fixture.directory, 'snapshot.json')
        writeFileSync(
          file,
          JSON.stringify({
            apiVersion: 'snapshot.storage.k8s.io/v1',
            kind: 'VolumeSnapshot',
            metadata: { name: 's' },
            spec: { source },
          }),
        )
        const { stdout, stderr } = await fixture.kubectl.run([...args, '-f', file])
        return stdout + stderr
      }
      match(
        (await fixture.kubectl.run(['get', 'volumesnapshotclass'])).stdout,
        /local-path +shoal\.dev\/local-path +Delete/,
      )
      match(await kubectl({}, 'apply'), /invalid/i)
      match(await kubectl({ persistentVolumeClaimName: 'data' }, 'apply'), /created/)
      match(await kubectl({ persistentVolumeClaimName: 'other' }, 'apply'), /cannot be changed/)
    } finally {
      await fixture.stop()
    }
  })
})
