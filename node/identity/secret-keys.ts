// Secret keys as Node's ciphers want them. If a cipher is given the bytes of a key, Node throws and catches two errors
// to find out that they are no key object, and that takes longer than encrypting some kilobytes.
import { createSecretKey, type KeyObject } from 'node:crypto'

const made = new WeakMap<Uint8Array, KeyObject>()

/** The key object of these bytes, made once. The caller must not change them afterwards. */
export function secretKeyOf(bytes: Uint8Array): KeyObject {
  return made.getOrInsertComputed(bytes, () => createSecretKey(bytes))
}
