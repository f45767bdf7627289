// The names, the issuer and the end of a certificate. Browsers cannot read one, and a library that does is larger than
// the whole dashboard. It checks no signature, and nothing is allowed by what it says. Pure. Source: RFC 5280, section
// 4.1.

/** What people want to know of a certificate. */
export interface CertificateFacts {
  /** Its DNS names, in lower case. */
  readonly hosts: readonly string[]
  readonly issuer: string
  readonly notBeforeMs: number
  readonly notAfterMs: number
}

/** A value of DER. */
interface Value {
  readonly tag: number
  readonly bytes: Uint8Array
}

const tags = { utcTime: 0x17, dnsName: 0x82, version: 0xa0, extensions: 0xa3 } as const
/** Object identifiers, as the numbers of their bytes. */
const identifiers = { commonName: '85,4,3', organization: '85,4,10', subjectAltName: '85,29,17' } as const

/** The values inside one; those that are cut off are left out. */
function partsOf(outer: Pick<Value, 'bytes'> | undefined): readonly Value[] {
  const bytes = outer?.bytes ?? new Uint8Array()
  const parts: Value[] = []
  for (let at = 0; at + 2 <= bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at, at + 2)
    const begin = at + 2 + (first < 0x80 ? 0 : first - 0x80)
    const length = first < 0x80 ? first : bytes.subarray(at + 2, begin).reduce((sum, byte) => sum * 256 + byte, 0)
    at = begin + length
    if (at <= bytes.length) parts.push({ tag, bytes: bytes.subarray(begin, at) })
  }
  return parts
}

const textOf = (value: Value | undefined): string => new TextDecoder().decode(value?.bytes)

/** Of pairs of an identifier and a value, the value with that identifier. */
const valueOf = (pairs: readonly Value[], identifier: string): Value | undefined =>
  pairs
    .map(partsOf)
    .find(([first]) => first?.bytes.join() === identifier)
    ?.at(-1)

function timeMs(time: Value | undefined): number {
  const text = textOf(time)
  const century = time?.tag !== tags.utcTime ? '' : text < '50' ? '20' : '19'
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(century + text) ?? []
  return Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`)
}

/** The first certificate of a PEM text; undefined if there is none that can be read. */
export function readCertificate(pem: string): CertificateFacts | undefined {
  const [, body = ''] = /-----BEGIN CERTIFICATE-----([A-Za-z0-9+/\s]+)[=\s]*-----END/.exec(pem) ?? []
  const base64 = body.replaceAll(/\s/g, '')
  // No bytes give such a length, and atob would throw.
  if (base64.length % 4 === 1) return undefined
  const [certificate] = partsOf({ bytes: Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0)) })
  const fields = partsOf(partsOf(certificate)[0]).filter(({ tag }) => tag !== tags.version)
  const [, , issuerName, validity] = fields
  const [notBeforeMs = Number.NaN, notAfterMs = Number.NaN] = partsOf(validity).map(timeMs)
  if (Number.isNaN(notBeforeMs + notAfterMs)) return undefined
  const issuer = partsOf(issuerName).flatMap(partsOf)
  const extensions = partsOf(fields.find(({ tag }) => tag === tags.extensions)).flatMap(partsOf)
  const names = partsOf(valueOf(extensions, identifiers.subjectAltName)).flatMap(partsOf)
  return {
    hosts: names.filter(({ tag }) => tag === tags.dnsName).map((name) => textOf(name).toLowerCase()),
    issuer: textOf(valueOf(issuer, identifiers.organization) ?? valueOf(issuer, identifiers.commonName)),
    notBeforeMs,
    notAfterMs,
  }
}
