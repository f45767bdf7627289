// What is wrong with an IP address or a network in a field, in the words of the reference server (KEP-4858). Text that
// programs read in different ways, such as `010.0.0.1`, is refused. Older fields only warn of IPv6 that is not written
// in its shortest form.
import { addressNumber, addressRange, addressText } from '../objects/address-ranges.ts'
import { isCidr, isIp, isIpv4, notACidr, notAnIp } from './addresses.ts'
import type { FieldErrors } from './field-errors.ts'

const withoutLeadingZeros = (text: string): string => text.replace(/(?<![0-9a-f])0+(?=[0-9a-f])/gi, '')
const hasOctalLook = (bits: string): boolean => /^0\d/.test(bits)

/** The address that a lenient program takes the text for, in its canonical form; undefined if none does. */
export function lenientAddress(text: string): string | undefined {
  const plain = withoutLeadingZeros(text)
  const number = isIp(plain) ? addressNumber(plain) : undefined
  return number === undefined ? undefined : addressText(number)
}

const isMapped = (text: string): boolean => text.includes(':') && isIpv4(lenientAddress(text) ?? '')

/** Why the text is no address; empty if it is one. */
export function ipErrors(text: string): readonly string[] {
  if (isIpv4(text)) return []
  if (lenientAddress(text) === undefined) return [notAnIp]
  if (!isIp(text)) return ['must not have leading 0s']
  return isMapped(text) ? ['must not be an IPv4-mapped IPv6 address'] : []
}

/** The network that a lenient program takes the text for, and the address that is written in it. */
export function lenientNetwork(text: string): { readonly network: string; readonly address: string } | undefined {
  const plain = withoutLeadingZeros(text)
  if (!isCidr(plain)) return undefined
  const [written = '', length = ''] = plain.split('/')
  const bits = isMapped(written) ? Math.max(0, Number(length) - 96) : Number(length)
  const address = lenientAddress(written) ?? ''
  const range = addressRange(`${address}/${bits}`)
  return range && { network: `${addressText(range.first)}/${bits}`, address }
}

/** Why the text is no network; empty if it is one. */
export function cidrErrors(text: string): readonly string[] {
  const read = lenientNetwork(text)
  if (read === undefined) return [notACidr]
  const [written = '', bits = ''] = text.split('/')
  if (!isIp(written) || hasOctalLook(bits)) return ['must not have leading 0s in IP or prefix length']
  if (isMapped(written)) return ['must not have an IPv4-mapped IPv6 address']
  return read.network.startsWith(`${read.address}/`) ? [] : ['must not have bits set beyond the prefix length']
}

/** Checks an address in a field; those that the stored object has there (`known`) may stay as they are. */
export function validateIp(errors: FieldErrors, path: string, text: string, known: readonly string[] = []): void {
  if (!known.includes(text)) errors.each(path, text, ipErrors(text))
}

/** The same for a network. */
export function validateCidr(errors: FieldErrors, path: string, text: string, known: readonly string[] = []): void {
  if (!known.includes(text)) errors.each(path, text, cidrErrors(text))
}

const notCanonical = (text: string, canonical: string | undefined): readonly string[] =>
  text === canonical ? [] : [`must be in canonical form (${JSON.stringify(canonical)})`]

/** For newer fields, which take an address in its canonical form only. */
export function canonicalIpErrors(text: string): readonly string[] {
  const wrong = ipErrors(text)
  return wrong.length > 0 ? wrong : notCanonical(text, lenientAddress(text))
}

/** The same for a network. */
export function canonicalCidrErrors(text: string): readonly string[] {
  const wrong = cidrErrors(text)
  return wrong.length > 0 ? wrong : notCanonical(text, lenientNetwork(text)?.network)
}

/** What to tell whoever writes an address otherwise than in its canonical form. */
export function ipWarnings(path: string, text: string): readonly string[] {
  const canonical = isIpv4(text) ? text : lenientAddress(text)
  if (canonical === undefined || canonical === text) return []
  if (ipErrors(text).length === 0)
    return [`${path}: IPv6 address "${text}" should be in RFC 5952 canonical format ("${canonical}")`]
  return [
    `${path}: non-standard IP address "${text}" will be considered invalid in a future Kubernetes release: use "${canonical}"`,
  ]
}

/** The same for a network. */
export function cidrWarnings(path: string, text: string): readonly string[] {
  const read = lenientNetwork(text)
  if (read === undefined || read.network === text) return []
  const { network, address } = read
  const [written = '', bits = ''] = text.split('/')
  const warnings: string[] = []
  if (!network.startsWith(`${address}/`)) {
    const single = `${address}/${isIpv4(address) ? 32 : 128}`
    warnings.push(`${path}: CIDR value "${text}" is ambiguous in this context (should be "${network}" or "${single}"?)`)
  }
  if (ipErrors(written).length > 0 || hasOctalLook(bits)) {
    warnings.push(
      `${path}: non-standard CIDR value "${text}" will be considered invalid in a future Kubernetes release: use "${network}"`,
    )
  }
  return warnings.length > 0
    ? warnings
    : [`${path}: IPv6 CIDR value "${text}" should be in RFC 5952 canonical format ("${network}")`]
}
