// What is left of another peer's archive: the image that was asked for, under the name by which it was.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Header } from 'tar'
import { peerImageRefused } from '../../../../node/kubelet/errors.ts'
import { keepOneImage } from '../../../../node/kubelet/images/one-image.ts'
import { blobHash, writeImageArchive, writePeerArchive } from '../../../support/images/image-archive.ts'

const [app, web] = ['docker.io/library/app:1', 'reg.example:5000/web:2']

describe('kubelet / images / one image', () => {
  let folder: string
  let archive: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-one-'))
    archive = join(folder, 'image.tar')
  })
  afterEach(() => rmSync(folder, { recursive: true }))
  const read = (name: string): string => execFileSync('tar', ['-xOf', archive, name]).toString()
  const files = (): readonly string[] => execFileSync('tar', ['-tf', archive]).toString().trim().split('\n')
  const refused = (reason: RegExp, image = app): Promise<void> =>
    rejects(keepOneImage(archive, image), (error) => peerImageRefused.is(error) && reason.test(error.details.reason))
  const blobs = [...'ab'].map((letter) => `blobs/sha256/${blobHash(letter)}`)

  it('keeps the image under its name, and no other name', async () => {
    writePeerArchive(archive, { [web]: 'b', [app]: 'a', 'docker.io/library/nginx:latest': 'a' })
    await keepOneImage(archive, app)
    deepEqual(files().toSorted(), ['blobs/', 'blobs/sha256/', ...blobs, 'index.json', 'oci-layout'])
    deepEqual(JSON.parse(read('index.json')), {
      schemaVersion: 2,
      manifests: [
        {
          mediaType: 'application/x',
          digest: `sha256:${blobHash('a')}`,
          size: 3,
          annotations: { 'io.containerd.image.name': app },
        },
      ],
    })
    deepEqual(JSON.parse(read('oci-layout')), { imageLayoutVersion: '1.0.0' })
    equal(statSync(archive).size % 512, 0)
  })
  it('a name with a digest gets what has this digest, and no tag', async () => {
    for (const name of ['reg.example:5000/web', 'reg.example:5000/web:3']) {
      writePeerArchive(archive, { [app]: 'a', [web]: 'b' })
      await keepOneImage(archive, `${name}@sha256:${blobHash('b')}`)
      const {
        manifests: [one],
      } = JSON.parse(read('index.json'))
      deepEqual(
        [one.digest, one.annotations],
        [`sha256:${blobHash('b')}`, { 'io.containerd.image.name': `reg.example:5000/web@sha256:${blobHash('b')}` }],
      )
    }
    writePeerArchive(archive, { [web]: 'b' })
    await refused(/does not have this image/, `${web}@sha256:${blobHash('a')}`)
  })
  it('refuses what does not have the image', async () => {
    writePeerArchive(archive, { [web]: 'b' })
    await refused(/does not have this image/)
    writePeerArchive(archive, { [app]: 'a' }, { 'index.json': 'nothing' })
    await refused(/does not have this image/)
    writeFileSync(archive, '')
    await refused(/index\.json is missing/)
  })
  it('refuses whatever belongs to no image, or could be read in two ways', async () => {
    for (const name of ['blobs/index.json', 'blobs/sha256/../../index.json', './index.json', 'layer.tar']) {
      writePeerArchive(archive, { [app]: 'a' })
      execFileSync('tar', [
        '-C',
        join(folder, 'peers-content'),
        '--format=ustar',
        '-P',
        '--transform',
        `s,^oci-layout$,${name},`,
        '-rf',
        archive,
        'oci-layout',
      ])
      await refused(/not part of an image/)
    }
    // A blob behind the descriptions would be cut off.
    writePeerArchive(archive, { [app]: 'a' }, { [`blobs/sha256/${blobHash('c')}`]: 0 })
    await refused(/after the metadata/)
    writePeerArchive(archive, { [app]: 'a' }, { 'index.json': 'x'.repeat(2_000_000) })
    await refused(/too large/)
    await rejects(
      keepOneImage(writeImageArchive(folder, { 'index.json': {} }), app),
      (error) => peerImageRefused.is(error) && /unexpected format/.test(error.details.reason),
    )
  })
  it('refuses a name with a prefix, and a header with a wrong checksum', async () => {
    writePeerArchive(archive, { [app]: 'a' })
    const bytes = readFileSync(archive)
    new Header({ path: `${'a'.repeat(100)}/index.json`, type: 'File', size: 0 }).encode(bytes)
    writeFileSync(archive, bytes)
    await refused(/not part of an image/)
    writeFileSync(archive, bytes.fill('x', 0, 1))
    await refused(/unexpected format/)
  })
  it('reads sizes that have no room in a header, and no other properties', async () => {
    /** An archive whose blob has its size before it, as one of more than 8 GiB does. */
    const withProperties = (text: string): void => {
      writePeerArchive(archive, { [app]: 'a' })
      const plain = readFileSync(archive)
      const blob = plain.indexOf(`blobs/sha256/${blobHash('a')}`)
      const before = Buffer.alloc(1_024)
      plain.copy(before, 0, blob, blob + 512)
      before.write(`${text.length.toString(8).padStart(11, '0')}\0`, 124)
      before.write('x', 156)
      before.fill(' ', 148, 156)
      before.write(
        `${before
          .subarray(0, 512)
          .reduce((sum, byte) => sum + byte, 0)
          .toString(8)
          .padStart(6, '0')}\0 `,
        148,
      )
      before.write(text, 512)
      truncateSync(archive, blob)
      appendFileSync(archive, Buffer.concat([before, plain.subarray(blob)]))
    }
    withProperties(`29 size=${'9'.repeat(20)}\n`)
    await refused(/impossible size/)
    withProperties('9 size=1\n')
    await keepOneImage(archive, app)
    equal(JSON.parse(read('index.json')).manifests.length, 1)
    for (const text of ['9 size=1\n9 size=2\n', '19 path=index.json\n', '8 size=1\n']) {
      withProperties(text)
      await refused(/not part of an image/)
    }
  })
})
