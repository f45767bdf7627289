// Derives each key from its passphrase only once in a process, since that takes longer than the rest of a test.
import crypto, { type ScryptOptions } from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'

const keys = new Map<string, Buffer>()

function scrypt(
  passphrase: string,
  salt: Buffer,
  length: number,
  options: ScryptOptions,
  done: (error: null, key: Buffer) => void,
): void {
  const id = JSON.stringify([passphrase, salt, length, options])
  const key = keys.get(id) ?? crypto.scryptSync(passphrase, salt, length, options)
  keys.set(id, key)
  done(null, key)
}

/** Adds the hooks for that to the suite in which it is called. */
export function rememberKeys(): void {
  before(() => {
    mock.method(crypto, 'scrypt', scrypt)
    syncBuiltinESMExports()
  })
  after(() => {
    mock.restoreAll()
    syncBuiltinESMExports()
  })
}
