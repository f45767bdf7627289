// The values of a Secret as text, and back. Pure, and without Node's Buffer, so that browsers load it too.
import type { Secret } from '../generated/core-v1.ts'

/** The value under a key; empty if there is none. */
export function textIn(secret: Secret | undefined, key: string): string {
  const bytes = atob(secret?.data?.[key] ?? '')
  // PEM is ASCII, and needs no work for each byte.
  if (!/[\x80-\xff]/.test(bytes)) return bytes
  return new TextDecoder().decode(Uint8Array.from(bytes, (letter) => letter.charCodeAt(0)))
}

const base64Of = (text: string): string =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''))

/** The `data` of a Secret with these values. Empty ones are left out. */
export function dataOf(values: { readonly [key: string]: string }): { readonly [key: string]: string } {
  const given = Object.entries(values).filter(([, text]) => text !== '')
  return Object.fromEntries(given.map(([key, text]) => [key, base64Of(text)]))
}
