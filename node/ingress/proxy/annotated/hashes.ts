// Whether a password is the one of a hash in an htpasswd file. It may take a second of processor time: only
// password-worker.ts loads it.
// Source: Apache documentation, "Password Formats".
import { hash as digest, timingSafeEqual } from 'node:crypto'
import apacheMd5 from 'apache-md5'
import { compareSync } from 'bcryptjs'
import { encrypt } from 'unixcrypt'
import { hashKindOf } from '../../model/ingress/htpasswd.ts'

const sha1Bytes = 20

/** In a time that does not tell where they differ. */
const isSame = (a: Buffer | string, b: Buffer | string): boolean =>
  timingSafeEqual(digest('sha256', a, 'buffer'), digest('sha256', b, 'buffer'))

/** The package is CommonJS and exports the function itself; its types say that it is the default export. */
function md5Crypt(password: string, hash: string): unknown {
  const exported: unknown = apacheMd5
  return typeof exported === 'function' ? exported(password, hash) : undefined
}

/** False also for a hash that cannot be checked. */
export function isPasswordOf(password: Buffer, hash: string): boolean {
  const afterScheme = hash.slice(hash.indexOf('}') + 1)
  switch (hashKindOf(hash)) {
    case 'bcrypt':
      return compareSync(password.toString(), hash)
    // The package's `verify` throws if the hash has an unexpected length.
    case 'shaCrypt':
      return isSame(encrypt(password.toString(), hash.slice(0, hash.lastIndexOf('$'))), hash)
    // It takes each character for a byte.
    case 'md5':
      return isSame(String(md5Crypt(password.toString('latin1'), hash)), hash)
    case 'plain':
      return isSame(password, afterScheme)
    case 'sha1': {
      const stored = Buffer.from(afterScheme, 'base64')
      const salted = Buffer.concat([password, stored.subarray(sha1Bytes)])
      return isSame(digest('sha1', salted, 'buffer'), stored.subarray(0, sha1Bytes))
    }
    case undefined:
      return false
  }
}
