// How a message between peers is sealed and opened: a short one by libp2p's WebAssembly, a long one by Node's own
// cipher. libp2p would choose the same, but it passes Node the bytes of the key, which triples the cost
// (secret-keys.ts). What is sent is the same.
import { createCipheriv, createDecipheriv } from 'node:crypto'
import { asCrypto, defaultCrypto } from '@libp2p/noise/crypto'
import type { ICryptoInterface } from '@libp2p/noise'
import { secretKeyOf } from '../../identity/secret-keys.ts'

/** From this length on Node's own is faster: measured with pauses between messages, as they come. */
const longBytes = 1200
const algorithm = 'chacha20-poly1305'
const authTagLength = 16

function seal(plain: Uint8Array, nonce: Uint8Array, about: Uint8Array, key: Uint8Array): Uint8Array {
  const cipher = createCipheriv(algorithm, secretKeyOf(key), nonce, { authTagLength })
  if (about.length > 0) cipher.setAAD(about, { plaintextLength: plain.length })
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

function open(sealed: Uint8Array, nonce: Uint8Array, about: Uint8Array, key: Uint8Array): Uint8Array {
  const length = sealed.length - authTagLength
  const cipher = createDecipheriv(algorithm, secretKeyOf(key), nonce, { authTagLength })
  if (about.length > 0) cipher.setAAD(about, { plaintextLength: length })
  cipher.setAuthTag(sealed.subarray(length))
  const plain = cipher.update(sealed.subarray(0, length))
  // A stream cipher holds nothing back. This throws if the message was changed.
  cipher.final()
  return plain
}

/** For the option `crypto` of libp2p's encryption. */
export const sealing: ICryptoInterface = {
  ...defaultCrypto,
  chaCha20Poly1305Encrypt: (plain, ...rest) =>
    plain.byteLength < longBytes ? asCrypto.chaCha20Poly1305Encrypt(plain, ...rest) : seal(plain.subarray(), ...rest),
  chaCha20Poly1305Decrypt: (sealed, nonce, about, key, into) =>
    sealed.byteLength < longBytes
      ? asCrypto.chaCha20Poly1305Decrypt(sealed, nonce, about, key, into)
      : open(sealed.subarray(), nonce, about, key),
}
