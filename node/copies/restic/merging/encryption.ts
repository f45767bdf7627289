// Restic's encryption and key files. Source: restic's design document, "Keys, Encryption and MAC".
import { createCipheriv, createHash, randomBytes, scryptSync, timingSafeEqual } from 'node:crypto'
import { poly1305 } from '@noble/ciphers/_poly1305.js'

/** A key as restic writes it in JSON, with its parts in base64. */
export interface Key {
  readonly encrypt: string
  readonly mac: { readonly k: string; readonly r: string }
}

const [nonceBytes, macBytes, saltBytes] = [16, 16, 64]

const decoded = (text: string): Buffer => Buffer.from(text, 'base64')

/** The name of a file or a blob. */
export const idOf = (content: Uint8Array): string => createHash('sha256').update(content).digest('hex')

const crypt = (key: Key, nonce: Buffer, text: Buffer): Buffer =>
  createCipheriv('aes-256-ctr', decoded(key.encrypt), nonce).update(text)

function macOf({ mac }: Key, nonce: Buffer, ciphertext: Buffer): Uint8Array {
  const mask = createCipheriv('aes-128-ecb', decoded(mac.k), null).update(nonce)
  return poly1305(ciphertext, Buffer.concat([decoded(mac.r), mask]))
}

/** A random nonce, the ciphertext and its MAC. */
export function encrypt(key: Key, plaintext: Buffer): Buffer {
  const nonce = randomBytes(nonceBytes)
  const ciphertext = crypt(key, nonce, plaintext)
  return Buffer.concat([nonce, ciphertext, macOf(key, nonce, ciphertext)])
}

/** Undefined if it was changed, or has another key. */
export function decrypt(key: Key, stored: Buffer): Buffer | undefined {
  if (stored.length < nonceBytes + macBytes) return undefined
  const nonce = stored.subarray(0, nonceBytes)
  const ciphertext = stored.subarray(nonceBytes, -macBytes)
  const isAuthentic = timingSafeEqual(macOf(key, nonce, ciphertext), stored.subarray(-macBytes))
  return isAuthentic ? crypt(key, nonce, ciphertext) : undefined
}

/**
 * A key file that opens at once, and its password. Only a random password is safe without the half second of scrypt
 * that each run of restic otherwise spends.
 */
export function quickKeyFile(master: Key): { readonly file: Buffer; readonly password: string } {
  const password = randomBytes(32).toString('hex')
  const salt = randomBytes(saltBytes)
  const cost = { N: 16, r: 1, p: 1 }
  const derived = scryptSync(password, salt, 64, cost)
  const part = (start: number, end: number): string => derived.toString('base64', start, end)
  const key = { encrypt: part(0, 32), mac: { k: part(32, 48), r: part(48, 64) } }
  const data = encrypt(key, Buffer.from(JSON.stringify(master))).toString('base64')
  return {
    password,
    file: Buffer.from(JSON.stringify({ kdf: 'scrypt', ...cost, salt: salt.toString('base64'), data })),
  }
}
