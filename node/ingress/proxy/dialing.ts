// Connections to backends, with TLS where the route wants it. Every way to ask a backend connects here, so all check
// the same.
import { hash } from 'node:crypto'
import { connect, isIP, type OnReadOpts, Socket } from 'node:net'
import {
  checkServerIdentity,
  type ConnectionOptions,
  connect as connectTls,
  createSecureContext,
  type PeerCertificate,
  TLSSocket,
} from 'node:tls'
import { ingressProbeAfterMs } from '../../network/limits.ts'
import type { Backend } from '../../network/proxy/model.ts'
import { lookupBackend } from './resolving.ts'
import { type IngressTimes, timerMs } from './times.ts'
import type { BackendTls, Manner, SubjectName } from './types.ts'

/** What of a manner a connection depends on. */
export type Dialing = Pick<Manner, 'tls' | 'connectMs'>

const ids = new WeakMap<BackendTls, string>()
const options = new WeakMap<BackendTls, ConnectionOptions>()
/** Connections that are made, handshake included. */
const established = new WeakSet<Socket>()

/** Connections may be shared by those for whom this is the same. */
export function dialingId({ tls, connectMs }: Dialing): string {
  if (tls === undefined) return connectMs === undefined ? '' : ` ${connectMs}`
  const id = ids.getOrInsertComputed(tls, () => hash('sha256', JSON.stringify(tls)))
  return ` ${connectMs} ${id}`
}

/** Names a backend and how it is connected to. */
export const lineKey = ({ address, port }: Backend, dialing: Dialing): string =>
  `${address}:${port}${dialingId(dialing)}`

/** The `address:port` of such a name. */
export const backendIn = (key: string): string => key.split(' ', 1)[0] ?? ''

function hasName(certificate: PeerCertificate, { kind, value }: SubjectName): boolean {
  // Node escapes the commas within names.
  const names = certificate.subjectaltname?.split(', ') ?? []
  if (kind === 'uri') return names.includes(`URI:${value}`)
  return names.includes(`DNS:${value}`) || checkServerIdentity(value, certificate) === undefined
}

/** Throws if a certificate or a key cannot be read. */
function optionsOf(tls: BackendTls): ConnectionOptions {
  const { serverName, trust, client } = tls
  const made =
    options.get(tls) ??
    ({
      secureContext: createSecureContext({
        ...(trust?.authorities === undefined ? {} : { ca: [trust.authorities] }),
        ...(client === undefined ? {} : { cert: client.certificate, key: client.key }),
      }),
      ...(serverName === undefined || isIP(serverName) !== 0 ? {} : { servername: serverName }),
      rejectUnauthorized: trust !== undefined,
      checkServerIdentity: (_, certificate) =>
        trust?.names.some((name) => hasName(certificate, name)) === false
          ? new Error('the certificate is for another name')
          : undefined,
    } satisfies ConnectionOptions)
  options.set(tls, made)
  return made
}

/** Calls back once the connection is made; at once if it is. */
export function whenEstablished(socket: Socket, then: () => void): void {
  if (established.has(socket)) then()
  else socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', then)
}

function begin(
  { address: host, port }: Backend,
  tls: BackendTls | undefined,
  protocol: string | undefined,
  onread: OnReadOpts | undefined,
): Socket {
  const to = { host, port, lookup: lookupBackend, ...(onread === undefined ? {} : { onread }) }
  if (tls === undefined) return connect(to)
  try {
    return connectTls({ ...optionsOf(tls), ...to, ...(protocol === undefined ? {} : { ALPNProtocols: [protocol] }) })
  } catch (cause) {
    return new Socket().destroy(new Error('the certificates for the backend cannot be read', { cause }))
  }
}

/**
 * Begins a connection, which fails with an error if it is refused, not trusted, or not made in time. `protocol` is
 * offered by ALPN; `onread` takes its bytes in place of the stream.
 */
export function dial(
  backend: Backend,
  { tls, connectMs }: Dialing,
  times: IngressTimes,
  protocol?: 'h2' | 'http/1.1',
  onread?: OnReadOpts,
): Socket {
  const socket = begin(backend, tls, protocol, onread).setNoDelay(true).setKeepAlive(true, ingressProbeAfterMs)
  const giveUp = (): void => {
    if (!established.has(socket)) socket.destroy(new Error('the backend did not accept the connection in time'))
  }
  // Decided a turn later: a thread that was busy for all that time has not yet seen the backend accept.
  const timer = setTimeout(() => setImmediate(giveUp), timerMs(connectMs ?? times.connectMs))
  socket.once('close', () => clearTimeout(timer))
  whenEstablished(socket, () => {
    clearTimeout(timer)
    established.add(socket)
  })
  return socket
}
