// A layer that arrives from another peer: nothing is believed of it but what its digest proves.
import { createWriteStream } from 'node:fs'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { Descriptor } from '../../objects/images/documents.ts'
import { fileDigest } from '../../platform/digests.ts'
import { upTo } from '../../platform/disk-room.ts'
import { peerImageRefused } from '../errors.ts'

/** Writes it into the file. Throws peerImageRefused if it is another one. */
export async function receiveLayer(image: string, layer: Descriptor, source: Readable, file: string): Promise<void> {
  const wrong = (): Error =>
    peerImageRefused.make({ image, reason: `the received data does not match the layer ${layer.digest}` })
  await pipeline(source, upTo(layer.size, wrong), createWriteStream(file))
  if ((await fileDigest(file)) !== layer.digest) throw wrong()
}
