// The string of an invitation: a prefix, then checksum and body in base64url. By the checksum it is found in whatever a
// mail, a chat or a terminal has made of it. What the body says is the matter of node/identity/invitation.ts, which the
// command does not load.
import { hash } from 'node:crypto'

/** What every invitation begins with. */
export const invitationPrefix = 'shoal1.'

/** Longer text is not searched. */
export const invitationTextMaxChars = 65_536

const checksumBytes = 4
/** Far more than an invitation has. */
const encodedMaxChars = 8_192
/** A mail may quote earlier ones, with invitations that were cut off. */
const beginningsMost = 8

/** The prefix, also with a line break in it, or with the capital that a phone gives it. */
const beginning = /s\W*h\W*o\W*a\W*l\W*1\W*?\./gi

const checksumOf = (body: Uint8Array): Buffer => hash('sha256', body, 'buffer').subarray(0, checksumBytes)

/** The one-line string. */
export const invitationText = (body: Uint8Array): string =>
  invitationPrefix + Buffer.concat([checksumOf(body), body]).toString('base64url')

/** Joins the runs of base64url at the beginning of the text until the checksum fits. */
function bodyAtStart(text: string): Buffer | undefined {
  let encoded = ''
  for (const [run] of text.matchAll(/[A-Za-z\d]+|[-_]/g)) {
    encoded += run
    if (encoded.length > encodedMaxChars) break
    const bytes = Buffer.from(encoded, 'base64url')
    const body = bytes.subarray(checksumBytes)
    if (checksumOf(body).equals(bytes.subarray(0, checksumBytes))) return body
  }
  return undefined
}

/** The body of the first whole invitation in the text, whatever wraps, quotes or surrounds it. */
export function invitationBodyIn(text: string): Buffer | undefined {
  if (text.length > invitationTextMaxChars) return undefined
  for (const found of text.matchAll(beginning).take(beginningsMost)) {
    const body = bodyAtStart(text.slice(found.index + found[0].length))
    if (body !== undefined) return body
  }
  return undefined
}
