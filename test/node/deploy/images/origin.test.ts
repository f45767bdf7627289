// The origin of images in Docker's containerd image store. Debian's Docker has no such store, so a script saves them.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Builder } from '../../../../node/deploy/images/builder.ts'
import { isLocalOnly } from '../../../../node/deploy/images/origin.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const classic = { RepoDigests: ['app@sha256:1'] }
const withoutIdentity = { ...classic, Descriptor: { digest: 'sha256:1' } }

describe('deploy / images / origin', () => {
  let folder: string
  let warnings: string[]
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-origin-'))
    warnings = []
    writeFileSync(
      join(folder, 'docker'),
      '#!/bin/sh\n[ "$4" = app:latest ] && tar -C "$TMPDIR" -cf "${2#--output=}" index.json\n',
      {
        mode: 0o755,
      },
    )
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  function isLocal(inspected: JsonObject, image = 'app'): Promise<boolean> {
    const environment = { PATH: `${folder}:/usr/bin:/bin`, TMPDIR: folder }
    const warn = (line: string): void => void warnings.push(line)
    return isLocalOnly(new Builder('docker', 'docker', environment), image, [inspected], { environment, warn })
  }

  const annotate = (annotations: JsonObject): void =>
    writeFileSync(join(folder, 'index.json'), JSON.stringify({ manifests: [{ annotations }] }))

  it('tells a built image from a pulled one with Docker 28 to 29.1', async () => {
    const named = { 'io.containerd.image.name': 'docker.io/library/app:latest' }
    annotate(named)
    equal(await isLocal(withoutIdentity), true)
    annotate({ ...named, 'containerd.io/distribution.source.docker.io': 'library/app' })
    equal(await isLocal(withoutIdentity), false)
    deepEqual(warnings, [])
  })

  it('saves no image whose origin is known', async () => {
    equal(await isLocal(classic), false)
    equal(await isLocal(withoutIdentity, 'app@sha256:1'), false)
    equal(await isLocal({ ...withoutIdentity, Identity: { Pull: [{}] } }), false)
    equal(await isLocal({ ...withoutIdentity, Identity: { Build: [{}] } }), true)
    deepEqual(warnings, [])
  })

  it('warns if the image cannot be saved', async () => {
    equal(await isLocal(withoutIdentity), false)
    match(warnings.join(), /cannot tell where app came from[^]*pull_policy: never/)
  })
})
