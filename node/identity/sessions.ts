// A session of a person who was authenticated otherwise: who it is, as claims of a token that the cluster signs as it signs
// those of service accounts. A certificate cannot go into a browser's cookie; this can, for some hours. It gives nobody
// more than the credential did, and what the user may do is asked of RBAC at each request.
import { authenticated } from './users.ts'
import type { User } from './users.ts'

/** The subject of every such token; no account has it. */
export const sessionSubject = 'system:shoal:session'

/** Longest life of a session, in seconds: what signs refuses a longer one. */
export const sessionMostSeconds = 12 * 3600

const claim = 'shoal.dev/session'

/** The claims that say who it is. */
export const sessionClaims = ({ name, groups, uid, extra }: User): { readonly [key: string]: unknown } => ({ sub: sessionSubject, [claim]: { user: name, groups, uid, extra } })

const isTexts = (value: unknown): value is readonly string[] => Array.isArray(value) && value.every((item) => typeof item === 'string')
const isExtra = (value: unknown): value is NonNullable<User['extra']> => typeof value === 'object' && value !== null && Object.values(value).every(isTexts)

/** The user of a session's claims; undefined when they are those of something else. */
export function sessionUser(payload: { readonly [claim: string]: unknown }): User | undefined {
  const said = payload[claim]
  if (payload['sub'] !== sessionSubject || typeof said !== 'object' || said === null) return undefined
  const name: unknown = Reflect.get(said, 'user')
  const groups: unknown = Reflect.get(said, 'groups')
  const uid: unknown = Reflect.get(said, 'uid')
  const extra: unknown = Reflect.get(said, 'extra')
  if (typeof name !== 'string' || name === '' || !isTexts(groups) || (extra !== undefined && !isExtra(extra))) return undefined
  return authenticated({ name, groups, ...(typeof uid === 'string' ? { uid } : {}), ...(extra === undefined ? {} : { extra }) })
}

/** Whether the claims are of a session that is no longer than sessions may be. */
export function isSession(payload: { readonly [claim: string]: unknown }): boolean {
  const { iat, exp } = payload
  return sessionUser(payload) !== undefined && typeof iat === 'number' && typeof exp === 'number' && exp - iat <= sessionMostSeconds
}
