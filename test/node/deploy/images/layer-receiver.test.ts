// What the receiver of layers refuses. The real Docker pushes to it in test/e2e/sites/builders.test.ts.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { LayerReceiver } from '../../../../node/deploy/images/layer-receiver.ts'
import { measureText } from '../../../../node/platform/digests.ts'
import { eventually } from '../../../support/eventually.ts'

describe('deploy / images / layer receiver', () => {
  let folder: string
  let receiver: LayerReceiver
  let repository: string
  let outcomes: string[]
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-receiver-'))
    outcomes = []
    receiver = new LayerReceiver({
      folder,
      maxBytes: 10,
      onLayer: ({ digest }) => outcomes.push(digest),
      onFailure: () => outcomes.push('failed'),
    })
    repository = `http://${(await receiver.listen()).replace('/', '/v2/')}`
  })
  afterEach(async () => {
    await receiver[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })

  it('names a layer by its content, and takes none that is damaged or beyond the limit', async () => {
    for (const [index, body] of [gzipSync('first'), 'not compressed', gzipSync('second')].entries()) {
      void Promise.allSettled([fetch(`${repository}/blobs/uploads/`, { method: 'PATCH', body })])
      await eventually('the end of the upload', () => outcomes[index])
    }
    deepEqual(outcomes, [measureText('first').digest, 'failed', 'failed'])
  })

  it('takes no manifest, and nothing for another repository', async () => {
    equal((await fetch(`${repository}/manifests/latest`, { method: 'PUT', body: '{}' })).status, 404)
    equal((await fetch(`${repository}2/blobs/uploads/`, { method: 'PATCH', body: gzipSync('first') })).status, 404)
    deepEqual(outcomes, [])
  })
})
