// The users of basic authentication in a Secret, and which of their password hashes can be checked. Pure; it checks no
// password.
// Sources: Apache documentation, "Password Formats"; nginx documentation, `auth_basic_user_file`.
import { savedText } from '../../../base/saved-text.ts'
import type { Secret } from '../../../objects/generated/core-v1.ts'

/** A way to hash passwords. */
export type HashKind = 'bcrypt' | 'md5' | 'plain' | 'sha1' | 'shaCrypt'

/** Each step doubles the time: beyond this, one check would keep all others waiting for seconds. */
export const mostBcryptCost = 14
/** The same for the rounds of SHA-crypt. */
export const mostShaRounds = 1_000_000

/** How a hash was made; undefined if it cannot be checked. */
export function hashKindOf(hash: string): HashKind | undefined {
  const cost = /^\$2[aby]\$(\d\d)\$[./A-Za-z\d]{53}$/.exec(hash)?.[1]
  if (cost !== undefined) return Number(cost) >= 4 && Number(cost) <= mostBcryptCost ? 'bcrypt' : undefined
  const sha = /^\$[56]\$(?:rounds=(\d+)\$)?[./A-Za-z\d]{1,16}\$[./A-Za-z\d]{43,86}$/.exec(hash)
  if (sha !== null) return Number(sha[1] ?? 0) <= mostShaRounds ? 'shaCrypt' : undefined
  if (/^\$(apr1|1)\$[!-#%-~]{1,8}\$[./A-Za-z\d]{22}$/.test(hash)) return 'md5'
  if (/^\{S?SHA\}[A-Za-z\d+/]{27,}={0,2}$/.test(hash)) return 'sha1'
  return /^\{PLAIN\}./.test(hash) ? 'plain' : undefined
}

/** Whether a text is one user with a hash that can be checked. */
export function isHtpasswdLine(line: string): boolean {
  const [, hash = ''] = /^[^\s#:][^\p{Cc}:]*:([^\p{Cc}:]*[^\s:])$/u.exec(line) ?? []
  return hashKindOf(hash) !== undefined
}

/** How people get such a line into a Compose file. */
export const htpasswdAdvice = 'make each with `htpasswd -nB USER`, and in a Compose file write every $ as $$'

/** The text in a key of a Secret. Editors and shells of Windows write marks of byte order, and UTF-16. */
export function textIn(secret: Secret, key: string): string {
  const bytes = Uint8Array.from(atob(secret.data?.[key] ?? ''), (character) => character.charCodeAt(0))
  return savedText(bytes)
}

/** Each user with the hash of the password. Of two lines for one user the first counts. */
export function usersIn(secret: Secret, isMap: boolean): ReadonlyMap<string, string> {
  if (isMap) return new Map(Object.keys(secret.data ?? {}).map((user) => [user, textIn(secret, user).trim()]))
  const users = new Map<string, string>()
  for (const line of textIn(secret, 'auth').split(/[\r\n]+/)) {
    const [user = '', hash] = line.trim().split(':')
    if (hash !== undefined && !user.startsWith('#') && !users.has(user)) users.set(user, hash)
  }
  return users
}
