// The names of images as docker, podman, skopeo, buildah and buildkit write them into archives.
import { deepEqual, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { archiveNames, namesIn } from '../../../../node/kubelet/images/archive-names.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { dockerManifest, writeImageArchive } from '../../../support/images/image-archive.ts'

const index = (...annotations: readonly JsonObject[]): JsonObject => ({
  schemaVersion: 2,
  manifests: annotations.map((each) => ({ digest: 'sha256:1', annotations: each })),
})

describe('kubelet / images / archive-names', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-names-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  it("are read from both descriptions, of which the OCI layout's goes first", () => {
    deepEqual(namesIn(undefined, dockerManifest('app:1', 'app:2')['manifest.json']), ['app:1', 'app:2'])
    deepEqual(
      namesIn(
        index(
          { 'io.containerd.image.name': 'docker.io/library/app:1', 'org.opencontainers.image.ref.name': '1' },
          { 'org.opencontainers.image.ref.name': 'web:2' },
        ),
        [],
      ),
      ['docker.io/library/app:1', 'web:2'],
    )
    deepEqual([namesIn(undefined, undefined), namesIn({ name: 'package' }, { a: 1 })], [undefined, undefined])
  })
  it('a tag alone is none', () =>
    deepEqual(namesIn(index({ 'org.opencontainers.image.ref.name': '1' }, {}), undefined), []))
  it('come from archives, of folders too', async () => {
    deepEqual(await archiveNames(writeImageArchive(folder, dockerManifest('app:1'))), ['app:1'])
    deepEqual(
      await archiveNames(
        writeImageArchive(folder, { './index.json': index({ 'org.opencontainers.image.ref.name': 'web:2' }) }),
      ),
      ['web:2'],
    )
  })
  it('what is no image, or has no name, is refused with the reason', async () => {
    writeFileSync(join(folder, 'text'), 'hello')
    await rejects(archiveNames(join(folder, 'text')), /has neither the index.json nor the manifest.json/)
    await rejects(
      archiveNames(writeImageArchive(folder, { 'index.json': index({ 'org.opencontainers.image.ref.name': '1' }) })),
      /its image has no name/,
    )
    await rejects(
      archiveNames(writeImageArchive(folder, dockerManifest('--local'))),
      /"--local" is not a valid image name/,
    )
  })
})
