// What a backup location must do for a claim that gets a new volume, with the real restic.
import { deepEqual, equal, notEqual, ok } from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { placeFailed } from '../../../node/backup/errors.ts'
import type { Place } from '../../../node/backup/places/types.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { persistentVolumes, secrets } from '../../../node/client/resource-types.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import type { Copy } from '../../../node/copies/model/copies.ts'
import { keyVolumeAnnotation } from '../../../node/copies/model/lineage.ts'
import { bucketHolder, keyField, keySecretName } from '../../../node/copies/model/names.ts'
import { recordAnnotation } from '../../../node/copies/model/record.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { CopiesBench } from './bench.ts'
import { makeAssignment, testKey } from './fixtures.ts'

/** Adds the tests. `open` gives an empty location. */
export function seedingSuite(open: () => Promise<Place>): void {
  const photo = randomBytes(1_000_000)
  const claim = randomUUID()
  let bench: CopiesBench
  let place: Place
  let first: Copy
  let uploadedBytes = 0

  before(async () => {
    place = await open()
    const save = place.save.bind(place)
    place.save = async (name, content) => {
      const sizeBytes = await save(name, content)
      uploadedBytes += sizeBytes
      return sizeBytes
    }
    bench = new CopiesBench({ holders: [bucketHolder] })
    bench.holders.set(bucketHolder, placeFiles(place))
    bench.write('photo', photo)
    const metadata = { annotations: { [keyVolumeAnnotation]: `pvc-${claim}` } }
    await bench.deps.client.resource(secrets).patch(keySecretName(testKey), 'kube-system', { metadata })
    await bench.round()
    first = bench.newest
  })
  after(() => bench.remove())

  /** Copies the same data as a new volume of this claim. Resolves with the share of it that was uploaded. */
  async function copyAsNewVolume(uid: string): Promise<number> {
    const key = randomBytes(8).toString('hex')
    const secret = { metadata: { name: keySecretName(key) }, data: { [keyField]: btoa(randomUUID()) } }
    bench.api.put('/api/v1/namespaces/kube-system/secrets', secret)
    const assignment = storedText(makeAssignment({ key, holders: [bucketHolder] }))
    const annotations = { [assignmentAnnotation]: assignment, [recordAnnotation]: null }
    const patch = { metadata: { annotations }, spec: { claimRef: { uid } } }
    await bench.deps.client.resource(persistentVolumes).patch('v', undefined, patch)
    uploadedBytes = 0
    await bench.round()
    notEqual(bench.newest.repository, first.repository)
    ok(photo.equals(readFileSync(join(await bench.restore(), 'photo'))))
    return uploadedBytes / photo.length
  }

  it('uploads less than 1 % for the next volume of a claim, and leaves the old repository as it is', async () => {
    const before = await place.listBelow(`volumes/${first.repository}`)
    const share = await copyAsNewVolume(claim)
    ok(share < 0.01, `uploaded ${share}`)
    deepEqual(await place.listBelow(`volumes/${first.repository}`), before)
    equal((await place.listBelow(`volumes/${bench.newest.repository}/keys`)).length, 1)
  })

  it('gives another claim none of the data', async () => {
    ok((await copyAsNewVolume(randomUUID())) > 1)
  })

  it('uploads everything if the old repository has lost a file', async () => {
    const packs = await place.listBelow(`volumes/${first.repository}/data`)
    for (const { name, sizeBytes } of packs) if (sizeBytes > 100_000) await place.remove(name)
    ok((await copyAsNewVolume(claim)) > 1)
  })

  it('uploads everything if the location cannot copy', async () => {
    place.copy = () => Promise.reject(placeFailed.make({ address: '', doing: 'copy', reason: 'NotImplemented' }))
    ok((await copyAsNewVolume(claim)) > 1)
  })
}
