// Seals a backup by a passphrase: AES-256-GCM under a key that scrypt makes of it. Each file has a salt, and so a key,
// of its own; frames are numbered, and the last one is marked, so that none can be left out, moved, or taken from
// another file.
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto'
import { Slots } from '../../base/slots.ts'
import { isSmallNode } from '../../platform/memory/capacity.ts'
import { backupDamaged, badPassphrase } from '../errors.ts'
import { passphraseCost, passphraseCostMost, passphraseLeast } from '../limits.ts'
import type { Seal } from './types.ts'

const tagBytes = 16
const blockSize = 8
/**
 * For small nodes: 16 MiB, five times in a row. OWASP's Password Storage Cheat Sheet lists this beside one pass over
 * 128 MiB. Releases up to 0.2.0 cannot derive such a key.
 */
export const lowMemoryCost = 14
const lowMemoryPasses = 5
/** Each can take 128 MiB, and a small node has no room for several. */
const derivations = new Slots(1)

/** The cost for new keys on a node with this much memory. */
export const affordableCost = (capacityBytes?: number): number =>
  isSmallNode(capacityBytes) ? lowMemoryCost : passphraseCost

/** Throws SHOAL_BAD_PASSPHRASE for one that is too short. */
export function checkPassphrase(passphrase: string): void {
  if (passphrase.length < passphraseLeast) throw badPassphrase.make({ least: passphraseLeast })
}

/** A new seal. Throws as `checkPassphrase`. */
export function newSeal(passphrase: string, cost = passphraseCost): Seal {
  checkPassphrase(passphrase)
  return { salt: randomBytes(16).toString('base64'), cost }
}

/** The key of a file. Takes some tenths of a second, in the thread pool. */
export function keyOf({ salt, cost }: Seal, passphrase: string): Promise<Buffer> {
  if (!Number.isInteger(cost) || cost < 2 || cost > passphraseCostMost)
    throw backupDamaged.make({ found: 'its encryption header is invalid' })
  return derivations.run(() => deriveKey(passphrase, salt, cost))
}

function deriveKey(passphrase: string, salt: string, cost: number): Promise<Buffer> {
  const N = 2 ** cost
  const p = cost === lowMemoryCost ? lowMemoryPasses : 1
  return new Promise((resolve, reject) => {
    scrypt(
      passphrase.normalize('NFC'),
      Buffer.from(salt, 'base64'),
      32,
      { N, r: blockSize, p, maxmem: 256 * N * blockSize },
      (error, key) => (error === null ? resolve(key) : reject(error)),
    )
  })
}

/**
 * The passphrase, and what releases that knew no byte order mark read from a file with it: the mark as a first
 * character, or UTF-16 as if it were UTF-8. Backups were sealed with those. A schedule seals without the spaces around
 * it.
 */
export function readingsOf(passphrase: string): readonly string[] {
  const marked = `\uFEFF${passphrase}`
  const inUtf16 = ['\r\n', '\n', ''].flatMap((end) => [
    Buffer.from(marked + end, 'utf16le'),
    Buffer.from(marked + end, 'utf16le').swap16(),
  ])
  return [
    ...new Set([
      passphrase,
      passphrase.trim(),
      marked,
      ...inUtf16.map((bytes) => bytes.toString().split('\n')[0] ?? ''),
    ]),
  ]
}

/** Eleven bytes count, and the twelfth marks the last frame. */
function nonceOf(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12)
  nonce.writeUIntBE(number, 5, 6)
  nonce[11] = isLast ? 1 : 0
  return nonce
}

/** Encrypts a frame; `head` is what the file begins with, which cannot be changed after that. */
export function sealFrame(key: Buffer, head: Uint8Array, number: number, isLast: boolean, frame: Uint8Array): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, nonceOf(number, isLast)).setAAD(head)
  return Buffer.concat([cipher.update(frame), cipher.final(), cipher.getAuthTag()])
}

/** The frame, or undefined under another key, and if it is damaged: the algorithm does not tell these apart. */
export function openFrame(
  key: Buffer,
  head: Uint8Array,
  number: number,
  isLast: boolean,
  sealed: Uint8Array,
): Buffer | undefined {
  if (sealed.length < tagBytes) return undefined
  const decipher = createDecipheriv('aes-256-gcm', key, nonceOf(number, isLast), { authTagLength: tagBytes }).setAAD(
    head,
  )
  decipher.setAuthTag(sealed.subarray(-tagBytes))
  const frame = decipher.update(sealed.subarray(0, -tagBytes))
  try {
    return Buffer.concat([frame, decipher.final()])
  } catch {
    return undefined
  }
}
