// An event as one line of the log, within the size that an event may have. Pure.
import { anonymousUser } from '../../identity/users.ts'
import { objectIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { cutListItems, cutTextChars, eventMostBytes } from './limits.ts'

/** Marks an event that has lost its objects for their size, as in Kubernetes. */
export const truncated = { 'audit.k8s.io/truncated': 'true' }

function cut(_name: string, value: unknown): unknown {
  if (typeof value === 'string') return value.slice(0, cutTextChars)
  return Array.isArray(value) ? value.slice(0, cutListItems) : value
}

/** With long URLs, anybody could push other events out of the log in a few hundred requests. */
function isAnonymousAndLong(event: JsonObject): boolean {
  const username = objectIn(event, 'user')?.['username'] ?? anonymousUser.name
  const { requestURI } = event
  return username === anonymousUser.name && typeof requestURI === 'string' && requestURI.length > cutTextChars
}

/** The line, with its end. */
export function lineOf(event: JsonObject): Buffer {
  const whole = Buffer.from(`${JSON.stringify(event)}\n`)
  const isCut = isAnonymousAndLong(event)
  if (!isCut && whole.length <= eventMostBytes) return whole
  const annotations = { ...objectIn(event, 'annotations'), ...truncated }
  const bare = { ...event, requestObject: undefined, responseObject: undefined, annotations }
  const shorter = Buffer.from(`${JSON.stringify(bare)}\n`)
  return !isCut && shorter.length <= eventMostBytes ? shorter : Buffer.from(`${JSON.stringify(bare, cut)}\n`)
}
