// The documents of an uploaded image: what they say, and each way in which they may not belong together.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { describeImage, mediaTypes } from '../../../../node/objects/images/documents.ts'
import { badImage } from '../../../../node/objects/images/errors.ts'
import { imageDocumentsChars, variantLayers } from '../../../../node/objects/images/limits.ts'
import { isUploaded, referenceOf } from '../../../../node/objects/images/reference.ts'
import { measureText } from '../../../../node/platform/digests.ts'

const digest = `sha256:${'a'.repeat(64)}`
const layer = { mediaType: mediaTypes.layer, digest, size: 5 }

function documents(
  changes: { readonly config?: object; readonly layers?: readonly object[]; readonly entry?: object } = {},
): readonly string[] {
  const config = JSON.stringify({
    architecture: 'arm64',
    os: 'linux',
    rootfs: { diff_ids: [digest] },
    ...changes.config,
  })
  const manifest = JSON.stringify({
    config: { mediaType: mediaTypes.config, ...measureText(config) },
    layers: changes.layers ?? [layer],
  })
  const entry = {
    mediaType: mediaTypes.manifest,
    ...measureText(manifest),
    platform: { architecture: 'arm64' },
    ...changes.entry,
  }
  return [JSON.stringify({ manifests: [entry] }), manifest, config]
}

describe('objects / images / documents', () => {
  it('reads processors and layers, and keeps no text that the index does not lead to', () => {
    const image = describeImage([...documents(), '{"stray":true}'], measureText)
    deepEqual([image.variants.map(({ architecture }) => architecture), image.layers], [['arm64'], [layer]])
    deepEqual([...image.documents.values()], documents())
    equal(isUploaded(referenceOf('shop', 'web', image.index.digest)), true)
  })

  const refusals: readonly (readonly [string, readonly string[], RegExp])[] = [
    ['nothing', [], /lacks the document/],
    ['a text that is no JSON', ['{'], /not a JSON object/],
    ['an empty index', ['{}'], /1 to 8 manifests/],
    ['a missing configuration', documents().slice(0, 2), /lacks the document/],
    ['a wrong size', documents({ entry: { size: 1 } }), /lacks the document/],
    [
      'the configuration of another image',
      documents({ config: { rootfs: { diff_ids: [`sha256:${'b'.repeat(64)}`] } } }),
      /different layers/,
    ],
    [
      'a compressed layer',
      documents({ layers: [{ ...layer, mediaType: `${mediaTypes.layer}+gzip` }] }),
      /not of the type/,
    ],
    ['a path for a digest', documents({ layers: [{ ...layer, digest: 'sha256:../../state' }] }), /no SHA-256 digest/],
    ['too many layers', documents({ layers: Array.from({ length: variantLayers + 1 }, () => layer) }), /128 layers/],
    ['another system', documents({ config: { os: 'windows' } }), /not for Linux/],
    ['two processors for one manifest', documents({ config: { architecture: 'amd64' } }), /different architectures/],
    ['a very long description', ['x'.repeat(imageDocumentsChars + 1)], /more than 1048576 characters/],
  ]
  for (const [what, texts, reason] of refusals) {
    it(`refuses ${what}`, () =>
      throws(
        () => describeImage(texts, measureText),
        (error) => badImage.is(error) && reason.test(error.message),
      ))
  }
})
