// Formats that texts of custom resources may have to keep, and patterns, which are matched in time that grows with the text only.
// Source: OpenAPI 3.0, data types; Kubernetes API reference, JSONSchemaProps.format; RE2 syntax.
import { RE2JS } from 're2js'
import { goDurationNs } from '../../base/durations.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import { parseTime } from '../../objects/times.ts'
import { patternsMost } from './limits.ts'

const ipv4 = /^(25[0-5]|2[0-4]\d|1?\d?\d)(\.(25[0-5]|2[0-4]\d|1?\d?\d)){3}$/
const uuid = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i
const isIpv6 = (text: string): boolean => text.includes(':') && URL.canParse(`http://[${text}]/`)

const digitsOf = (text: string): readonly number[] => [...text.replaceAll(/[\s-]/g, '')].map((digit) => (digit === 'X' ? 10 : Number(digit)))

/** Whether the digits, each with its weight, add up to a multiple of `modulus`. */
const addsUp = (digits: readonly number[], weighted: (digit: number, at: number) => number, modulus: number): boolean =>
  digits.reduce((sum, digit, at) => sum + weighted(digit, at), 0) % modulus === 0

const isIsbn10 = (text: string): boolean => /^\d{9}[\dX]$/.test(text.replaceAll(/[\s-]/g, '')) && addsUp(digitsOf(text), (digit, at) => digit * (at + 1), 11)
const isIsbn13 = (text: string): boolean => /^\d{13}$/.test(text.replaceAll(/[\s-]/g, '')) && addsUp(digitsOf(text), (digit, at) => digit * (at % 2 === 0 ? 1 : 3), 10)

/** By Luhn's check digit. */
function isCardNumber(text: string): boolean {
  const digits = digitsOf(text.replaceAll(/\D/g, '')).toReversed()
  return digits.length >= 13 && digits.length <= 16 && addsUp(digits, (digit, at) => (at % 2 === 0 ? digit : (digit * 2) % 10 + Math.floor(digit / 5)), 10)
}

/** One name, or several of which the last is two letters or more. */
const isHostname = (text: string): boolean =>
  text.length <= 255 && text.split('.').every((part) => part.length <= 63 && /^[\p{L}\p{S}\d]([\p{L}\p{S}\d-]*[\p{L}\p{S}\d])?$/u.test(part)) && /^[^.]*$|\.\p{L}{2,}$/u.test(text)

/** `3 days`, `1w`. */
const inWords = /\d\s*(ns|us|ms|[smhdw]|(nano|micro|milli|sec|min|hr|hour|day|wk|week)[a-z]*)(?![a-z])/i

const colour = '\\s*(0|[1-9]\\d?|1\\d\\d|2[0-4]\\d|25[0-5])\\s*'
const rgb = new RegExp(`^rgb\\(${colour},${colour},${colour}\\)$`)

/** By their names without hyphens. A format that is not listed is none that is checked. */
const formats = new Map<string, (text: string) => boolean>(Object.entries({
  datetime: (text) => parseTime(text, 'Time').ok,
  date: (text) => /^\d{4}-\d{2}-\d{2}$/.test(text) && !Number.isNaN(Date.parse(text)),
  duration: (text) => goDurationNs(text) !== undefined || inWords.test(text),
  byte: (text) => /^[A-Za-z0-9+/]+={0,2}$/.test(text) && text.length % 4 === 0,
  ipv4: (text) => ipv4.test(text.replaceAll(/\b0+(?=\d)/g, '')) || (text.includes('.') && isIpv6(text)),
  ipv6: isIpv6,
  cidr: (text) => {
    const [address = '', bits = '', ...rest] = text.split('/')
    return rest.length === 0 && /^\d{1,3}$/.test(bits) && ((ipv4.test(address) && Number(bits) <= 32) || (isIpv6(address) && Number(bits) <= 128))
  },
  mac: (text) => /^[0-9a-f]{2}([:-][0-9a-f]{2}){5}$/i.test(text),
  uuid: (text) => uuid.test(text), uuid3: (text) => uuid.test(text), uuid4: (text) => uuid.test(text), uuid5: (text) => uuid.test(text),
  email: (text) => /^[^\s@<>]+@[^\s@<>]+$/.test(text),
  uri: (text) => URL.canParse(text) || /^(\/[^\s]*|\*)$/.test(text),
  hostname: isHostname,
  bsonobjectid: (text) => /^[0-9a-f]{24}$/i.test(text),
  isbn: (text) => isIsbn10(text) || isIsbn13(text),
  isbn10: isIsbn10,
  isbn13: isIsbn13,
  creditcard: isCardNumber,
  ssn: (text) => /^\d{3}[- ]\d{2}[- ]\d{4}$/.test(text),
  hexcolor: (text) => /^#?([0-9a-f]{3}){1,2}$/i.test(text),
  rgbcolor: (text) => rgb.test(text),
  password: () => true,
  k8sshortname: (text) => dnsLabel(text).length === 0,
  k8slongname: (text) => dnsSubdomain(text).length === 0,
} satisfies { readonly [format: string]: (text: string) => boolean }))

const checkOf = (format: string): ((text: string) => boolean) | undefined => formats.get(format.replaceAll('-', ''))

/** Whether the text is of the format; true for one that is not checked. */
export const hasFormat = (text: string, format: string): boolean => checkOf(format)?.(text) ?? true

const numberFormats = new Map([['integer', ['int32', 'int64']], ['number', ['float', 'double']]])

/** Whether the format means anything for values of the type. */
export function isKnownFormat(type: string, format: string): boolean {
  return type === 'string' || type === '' ? checkOf(format) !== undefined : numberFormats.get(type)?.includes(format) ?? true
}

const patterns = new Map<string, RE2JS>()

/** Whether a part of the text matches. Throws when the pattern is none; definitions are asked before they are taken. */
export function matchesPattern(text: string, pattern: string): boolean {
  let compiled = patterns.get(pattern)
  if (compiled === undefined) {
    if (patterns.size >= patternsMost) patterns.clear()
    compiled = RE2JS.compile(pattern)
    patterns.set(pattern, compiled)
  }
  return compiled.matcher(text).find()
}

/** What is wrong with a pattern, in the words of RE2; undefined when nothing is. */
export function patternError(pattern: string): string | undefined {
  try {
    RE2JS.compile(pattern)
    return undefined
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}
