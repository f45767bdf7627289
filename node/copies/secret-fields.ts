// Reads the Secrets that copies need: keys, and the addresses of places.
import type { Secret } from '../objects/generated/core-v1.ts'

/** The fields of a Secret as texts; none without one. */
export function fieldsOf(secret: Secret | undefined): { readonly [name: string]: string | undefined } {
  const fields = Object.entries(secret?.data ?? {})
  return Object.fromEntries(fields.map(([name, value]) => [name, Buffer.from(value, 'base64').toString().trim()]))
}
