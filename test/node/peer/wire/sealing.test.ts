// What one build seals any other opens, whichever implementation either takes; what was changed on its way is refused.
import { deepEqual, throws } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { defaultCrypto } from '@libp2p/noise/crypto'
import { sealing } from '../../../../node/peer/wire/sealing.ts'

describe('peer / sealing', () => {
  const [key, nonce, about] = [randomBytes(32), randomBytes(12), randomBytes(7)]

  for (const sizeBytes of [0, 1183, 1184, 1199, 1200, 3000, 4096, 60_000]) {
    it(`a message of ${sizeBytes} bytes is the same for libp2p's own choice`, () => {
      const plain = randomBytes(sizeBytes)
      const sealed = sealing.chaCha20Poly1305Encrypt(plain, nonce, about, key).subarray()
      deepEqual(
        Buffer.from(sealed),
        Buffer.from(defaultCrypto.chaCha20Poly1305Encrypt(plain, nonce, about, key).subarray()),
      )
      deepEqual(
        Buffer.from(sealing.chaCha20Poly1305Decrypt(Uint8Array.from(sealed), nonce, about, key).subarray()),
        plain,
      )
      const changed = Uint8Array.from(sealed, (byte, at) => (at === sealed.length - 1 ? byte ^ 1 : byte))
      throws(() => sealing.chaCha20Poly1305Decrypt(changed, nonce, about, key))
    })
  }

  it('seals a long message under each key by that key, also without associated data, as after a handshake', () => {
    const [plain, none] = [randomBytes(3000), new Uint8Array()]
    for (const one of [key, randomBytes(32), key]) {
      const sealed = Buffer.from(sealing.chaCha20Poly1305Encrypt(plain, nonce, none, one).subarray())
      deepEqual(sealed, Buffer.from(defaultCrypto.chaCha20Poly1305Encrypt(plain, nonce, none, one).subarray()))
      deepEqual(Buffer.from(sealing.chaCha20Poly1305Decrypt(sealed, nonce, none, one).subarray()), plain)
      throws(() => sealing.chaCha20Poly1305Decrypt(sealed, nonce, none, randomBytes(32)))
    }
  })
})
