// A long answer leaves in pieces: other requests are served between them, and no more of it is made than its client
// takes in.
import { constants, crc32, deflateRawSync } from 'node:zlib'
import { endOfTurn } from '../../platform/turn.ts'
import type { Sink } from '../exchange.ts'
import { answerPieceBytes } from '../limits.ts'

/** Sends all parts; ends early if the client is gone. */
export async function pour(
  sink: Pick<Sink, 'write' | 'end'>,
  parts: Iterable<Uint8Array>,
  isCompressed: boolean,
): Promise<void> {
  const pieces = inPieces(parts, answerPieceBytes)
  for (const piece of isCompressed ? gzipped(pieces) : pieces) {
    if (!(await sink.write(piece))) return
    await endOfTurn()
  }
  sink.end()
}

/** The same bytes in pieces of about this size. */
function* inPieces(parts: Iterable<Uint8Array>, sizeBytes: number): Generator<Uint8Array> {
  let gathered: Uint8Array[] = []
  let gatheredBytes = 0
  for (const part of parts) {
    // One large part may be the whole answer.
    for (let at = 0; at < part.length; at += sizeBytes) {
      const piece = part.length <= sizeBytes ? part : part.subarray(at, at + sizeBytes)
      gathered.push(piece)
      gatheredBytes += piece.length
      if (gatheredBytes < sizeBytes) continue
      yield Buffer.concat(gathered, gatheredBytes)
      gathered = []
      gatheredBytes = 0
    }
  }
  if (gatheredBytes > 0) yield Buffer.concat(gathered, gatheredBytes)
}

/**
 * One gzip file (RFC 1952) of pieces that are compressed each for itself, at the fastest level: large lists travel over
 * fast links here, and the thread has other work. In the threads that compress for Node's streams, the disk would have
 * to wait.
 */
export function* gzipped(pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
  yield Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 0xff)
  let sum = 0
  let sizeBytes = 0
  for (const piece of pieces) {
    sum = crc32(piece, sum)
    sizeBytes += piece.length
    // Ends at a whole byte and not as the last block, so that the next piece can follow.
    yield deflateRawSync(piece, { level: 1, finishFlush: constants.Z_SYNC_FLUSH })
  }
  const end = Buffer.alloc(10)
  // An empty last block.
  end.writeUInt16LE(3, 0)
  end.writeUInt32LE(sum, 2)
  end.writeUInt32LE(sizeBytes % 2 ** 32, 6)
  yield end
}
