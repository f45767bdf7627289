// The headers that travel through the Ingress proxy: those of one hop stay behind, and the backend learns who asked. What a
// client says of itself in these headers is not believed. Pure. Sources: RFC 9110, section 7.6.1; RFC 9113, section 8.2.2.

/** What is known of the client's connection. */
export interface ClientFacts {
  readonly address: string
  readonly isEncrypted: boolean
  /** As the client wrote it. */
  readonly host: string
  readonly port: number
  /** The name that it sent by SNI, in lower case. */
  readonly serverName?: string | undefined
  /** The authorities by which the certificate that it showed was found valid. */
  readonly clientAuthorities?: string | undefined
  /** By which it reached a trusted proxy, if that says so. */
  readonly scheme?: 'http' | 'https' | undefined
  /** Sent to the backend as X-Request-ID. */
  readonly requestId?: string | undefined
}

/** The scheme of the URL that the client asked for. */
export const schemeOf = ({ scheme, isEncrypted }: ClientFacts): string => scheme ?? (isEncrypted ? 'https' : 'http')

const usualPorts = { http: 80, https: 443 }

const ofOneHop: ReadonlySet<string> = new Set(['connection', 'keep-alive', 'proxy-connection', 'proxy-authenticate', 'proxy-authorization', 'te', 'transfer-encoding', 'upgrade', 'expect', 'http2-settings'])
/** What backends take for the word of their proxy. CGI turns `Proxy` into the variable HTTP_PROXY (CVE-2016-5385). */
const ofProxies: ReadonlySet<string> = new Set([
  'forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-port', 'x-forwarded-proto', 'x-real-ip',
  'x-forwarded-scheme', 'x-scheme', 'x-original-forwarded-for', 'x-original-forwarded-host', 'proxy',
])

/** A name in lower case as CGI, PHP and WSGI read it: `X_Real_IP` and `X.Real.IP` are the same to them as `X-Real-IP`. */
const asBackendsRead = (lower: string): string => (/[^a-z\d-]/.test(lower) ? lower.replaceAll(/[^a-z\d-]/g, '-') : lower)

/** Whether a client's header would pass for one that only the proxy may write. */
function posesAsProxy(lower: string): boolean {
  const read = asBackendsRead(lower)
  return ofProxies.has(read) || (read !== lower && (ofOneHop.has(read) || ofFraming.has(read)))
}

const token = /^[\w!#$%&'*+.^`|~-]+$/
const fieldValue = /^[\t -~\x80-\xff]*$/

/** Whether a text can be a method or the name of a header. */
export const isToken = (text: string): boolean => token.test(text)

/** Whether HTTP/1.1 can carry a text as the value of a header. */
export const isFieldValue = (text: string): boolean => fieldValue.test(text)

/** Names and values that come in turn, two by two. */
export function pairsOf(raw: readonly string[]): readonly [name: string, value: string][] {
  return Array.from({ length: raw.length / 2 }, (_, i) => [raw[2 * i] ?? '', raw[2 * i + 1] ?? ''])
}

/** All values of a name, which is given in lower case. */
export function valuesOf(raw: readonly string[], name: string): readonly string[] {
  let found: string[] | undefined
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const key = raw[at] ?? ''
    // Most names differ in length already; every request is read several times.
    if (key.length === name.length && key.toLowerCase() === name) (found ??= []).push(raw[at + 1] ?? '')
  }
  return found ?? none
}

const none: readonly string[] = []

/** What tells a message from the next one, and whom it is for. */
const ofFraming: ReadonlySet<string> = new Set(['content-length', 'host'])

/**
 * Names that `Connection` declares to be of this hop, besides those that always are. It cannot take a body's length away: what
 * a client sent as a body would reach the backend as a request of its own, past all routes.
 */
function declared(raw: readonly string[]): ReadonlySet<string> {
  const values = valuesOf(raw, 'connection')
  if (values.every((value) => value === 'keep-alive' || value === 'close')) return ofOneHop
  const names = values.flatMap((value) => value.toLowerCase().split(',')).map((name) => name.trim())
  return new Set([...names.filter((name) => !ofFraming.has(name)), ...ofOneHop])
}

/** Whether a request names its host more than once and not always the same: two readers could take it for two hosts. */
export function namesTwoHosts(raw: readonly string[]): boolean {
  const hosts = valuesOf(raw, 'host')
  if (hosts.length > 1) return true
  const authority = valuesOf(raw, ':authority')[0]
  return authority !== undefined && hosts.some((host) => host !== authority)
}

/** Headers of a message for its next hop, names and values in turn, as they came, without those that are dropped. */
function kept(raw: readonly string[], isDropped: (lower: string) => boolean): string[] {
  const hop = declared(raw)
  const left: string[] = []
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const name = raw[at] ?? ''
    const value = raw[at + 1] ?? ''
    const lower = name.toLowerCase()
    if (!hop.has(lower) && !isDropped(lower) && !name.startsWith(':')) left.push(name, value)
  }
  return left
}

const nothing = (): boolean => false

/** What a route changes in the headers of a message. */
export interface HeaderEdits {
  readonly set: readonly (readonly [name: string, value: string])[]
  readonly add: readonly (readonly [name: string, value: string])[]
  readonly remove: readonly string[]
}

/** Headers after the edits, each in its turn. What frames a message stays as it is: a body must stay a body. */
export function edited(raw: readonly string[], edits: readonly HeaderEdits[]): string[] {
  let headers: readonly (readonly [name: string, value: string])[] = pairsOf(raw)
  for (const { set, add, remove } of edits) {
    const isOpen = ([name]: readonly [string, string]): boolean => !ofOneHop.has(name.toLowerCase()) && name.toLowerCase() !== 'content-length'
    const gone = new Set([...set.map(([name]) => name), ...remove].map((name) => asBackendsRead(name.toLowerCase())))
    headers = [...headers.filter((one) => !gone.has(asBackendsRead(one[0].toLowerCase())) || !isOpen(one)), ...[...set, ...add].filter(isOpen)]
  }
  return headers.flat()
}

/** The headers without those whose names, in lower case, pass the test. */
export function without(raw: readonly string[], isDropped: (name: string) => boolean): string[] {
  const left: string[] = []
  for (let at = 0; at + 1 < raw.length; at += 2) {
    const name = raw[at] ?? ''
    if (!isDropped(name.toLowerCase())) left.push(name, raw[at + 1] ?? '')
  }
  return left
}

/** The headers with this one in place of all of its name, however they are spelt. */
export function withHeader(raw: readonly string[], name: string, value: string): string[] {
  const lower = name.toLowerCase()
  const headers = without(raw, (other) => other.length === lower.length && asBackendsRead(other) === lower)
  headers.push(name, value)
  return headers
}

const isBlank = (code: number): boolean => code === 0x20 || code === 0x09

/** A part of a text without the spaces and tabs around it. `trim` would also remove the byte 0xa0 of UTF-8. */
export function withoutBlanks(text: string, start = 0, end = text.length): string {
  let from = start
  let to = end
  while (from < to && isBlank(text.charCodeAt(from))) from++
  while (to > from && isBlank(text.charCodeAt(to - 1))) to--
  return text.slice(from, to)
}

/**
 * Fields of HTTP/2 without blanks around their values, for which the next hop may drop them (RFC 9113, section 8.2.1).
 * gRPC libraries send such values. A gRPC message is percent-encoded, so it can keep its blanks.
 */
export function unpadded(raw: readonly string[]): string[] {
  return raw.map((text, at) => (at % 2 === 1 && raw[at - 1] === 'grpc-message' ? text.replace(/^[\t ]|[\t ]$/g, encodeURIComponent) : withoutBlanks(text)))
}

/** Headers of a message for its next hop, names and values in turn, as they came. */
export const endToEnd = (raw: readonly string[]): string[] => kept(raw, nothing)

/** The same for a client's headers or trailers, without those by which it could pose as the proxy. */
export const fromClient = (raw: readonly string[]): string[] => kept(raw, posesAsProxy)

/** The headers that reach the backend whatever protocol it speaks. */
function forBackend(raw: readonly string[], client: ClientFacts, edits: readonly HeaderEdits[] | undefined): string[] {
  const headers = client.requestId === undefined ? fromClient(raw) : withHeader(fromClient(raw), 'X-Request-ID', client.requestId)
  headers.push(
    'X-Forwarded-For', client.address, 'X-Real-IP', client.address, 'X-Forwarded-Proto', schemeOf(client),
    'X-Forwarded-Host', client.host, 'X-Forwarded-Port', String(client.scheme === undefined ? client.port : usualPorts[client.scheme]),
  )
  return edits === undefined ? headers : edited(headers, edits)
}

/** Headers of a request for a backend of HTTP/1.1. `upgrade` is kept for what changes the protocol of the connection. */
export function requestHeaders(raw: readonly string[], client: ClientFacts, upgrade: string | undefined, edits?: readonly HeaderEdits[]): string[] {
  const headers = forBackend(raw, client, edits)
  if (upgrade !== undefined) headers.push('Connection', 'Upgrade', 'Upgrade', upgrade)
  return headers
}

/** Fields of a request for a backend of HTTP/2. A client that takes trailers says so; gRPC demands it. */
export function requestFields(method: string, target: string, raw: readonly string[], client: ClientFacts, edits?: readonly HeaderEdits[], scheme = 'http'): string[] {
  const headers = forBackend(raw, client, edits)
  const fields = [':method', method, ':scheme', scheme, ':authority', valuesOf(headers, 'host')[0] ?? client.host, ':path', target]
  for (const [name, value] of pairsOf(headers)) if (name.toLowerCase() !== 'host') fields.push(name.toLowerCase(), value)
  if (valuesOf(raw, 'te').some((value) => value.toLowerCase().includes('trailers'))) fields.push('te', 'trailers')
  return fields
}
