// What TLS does not do by itself with the cluster's certificates. It judges their dates by the machine's clock, which
// may be wrong. And it looks at a certificate once, when a connection begins, while connections may stay for weeks and
// the authorities change.
import { X509Certificate } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'

/** Extended key usages (RFC 5280, 4.2.1.12). */
const usages = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const

/** What OpenSSL says of dates. It tells only one fault of a certificate, so either may hide any other. */
const dateFaults: ReadonlySet<string> = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'])

const authoritiesIn = (pem: string): readonly X509Certificate[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map((one) => new X509Certificate(one))

/** What the other end's certificate must be. */
export interface Expected {
  /** PEM. Their own dates do not count: the cluster says which it has. */
  readonly authorities: string
  readonly usage: keyof typeof usages
  /** The cluster's time. */
  readonly nowMs: number
}

/**
 * Why the certificate that the other end has shown does not count; undefined if it does. If TLS did not take it, the
 * names in it are still to be checked.
 */
export function certificateFault(
  socket: TLSSocket,
  certificate: X509Certificate,
  { authorities, usage, nowMs }: Expected,
): string | undefined {
  const fault = socket.authorized ? undefined : String(socket.authorizationError)
  if (fault !== undefined && !dateFaults.has(fault)) return `TLS does not take it (${fault})`
  if (nowMs > certificate.validToDate.getTime()) return 'it has expired'
  if (fault === undefined) return undefined
  if (nowMs < certificate.validFromDate.getTime()) return 'it is not valid yet'
  const isSigned = authoritiesIn(authorities).some(
    (authority) => certificate.checkIssued(authority) && certificate.verify(authority.publicKey),
  )
  if (!isSigned) return "it is not signed by this cluster's authority"
  // Node has no list for a certificate that names no usage.
  const allowed: readonly string[] | undefined = certificate.keyUsage
  return allowed?.includes(usages[usage]) === true ? undefined : `it is not for a ${usage}`
}

/**
 * For a server's new connection: makes `authorized` say whether the client's certificate counts at the cluster's time.
 */
export function judgeClient(socket: TLSSocket, authorities: string, nowMs: number): void {
  const certificate = socket.getPeerX509Certificate()
  socket.authorized =
    certificate !== undefined &&
    certificateFault(socket, certificate, { authorities, usage: 'client', nowMs }) === undefined
}

/** Ends those whose client showed a certificate that none of these authorities (PEM) has signed. */
export function dropUnsigned(sockets: Iterable<Duplex>, authorities: string): void {
  const keys = authoritiesIn(authorities).map(({ publicKey }) => publicKey)
  for (const socket of sockets) {
    const certificate = socket instanceof TLSSocket && socket.authorized ? socket.getPeerX509Certificate() : undefined
    if (certificate !== undefined && !keys.some((key) => certificate.verify(key))) socket.destroy()
  }
}
