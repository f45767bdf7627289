// What is wrong with the bytes in Secrets of the types that say what those are, in the words of the reference server.
// No message shows more than one character of them. Keys and certificates are only looked for, not read.

const literals = ['null', 'true', 'false']
const jsonKinds = new Map([
  ['string', 'string'],
  ['number', 'number'],
  ['boolean', 'bool'],
])

/**
 * Why the text is no JSON. The reference names the first wrong character; that is done here for text that does not even
 * begin as JSON.
 */
function syntaxFault(text: string): string {
  const [first] = text
  if (first === undefined) return 'unexpected end of JSON input'
  const literal = literals.find((one) => one.startsWith(first))
  if (literal === undefined)
    return /["{[\d-]/.test(first) ? 'invalid JSON' : `invalid character '${first}' looking for beginning of value`
  const at = [...literal].findIndex((character, index) => text[index] !== character)
  return at < 0
    ? 'invalid JSON'
    : `invalid character '${text[at] ?? ' '}' in literal ${literal} (expecting '${literal[at]}')`
}

/** Why the text is no configuration of Docker, which is an object in JSON; undefined if it is one. */
export function dockerConfigFault(text: string): string | undefined {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    // JavaScript's own message quotes the text.
    return syntaxFault(text.trimStart())
  }
  const kind = Array.isArray(value) ? 'array' : jsonKinds.get(typeof value)
  return kind === undefined ? undefined : `json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`
}

/** The types of the PEM blocks in a text (RFC 7468). */
export const pemTypes = (text: string): readonly string[] =>
  [...text.matchAll(/^-----BEGIN ([^\n-]*)-----\s*\n[^-]*-----END \1-----/gm)].map(([, type = '']) => type)

const isKey = (type: string): boolean => type.endsWith('PRIVATE KEY')

/** Why the two are no certificate and its key; undefined if they look like it. */
export function keyPairFault(certificate: string, key: string): string | undefined {
  const [ofCertificate, ofKey] = [pemTypes(certificate), pemTypes(key)]
  if (ofCertificate.length === 0) return 'tls: failed to find any PEM data in certificate input'
  if (ofCertificate.every(isKey))
    return 'tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
  if (!ofCertificate.includes('CERTIFICATE')) {
    return `tls: failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: [${ofCertificate.join(' ')}]`
  }
  if (ofKey.length === 0) return 'tls: failed to find any PEM data in key input'
  return ofKey.join() === 'CERTIFICATE'
    ? 'tls: found a certificate rather than a key in the PEM for the private key'
    : undefined
}
