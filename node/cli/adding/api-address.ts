// Finds the address for the kubeconfig: one at which this machine reaches the API, with a name that the certificate is
// good for. A peer knows only its own addresses, which may be those of a cloud's private network or of the tunnel.
import { isIP } from 'node:net'
import { checkServerIdentity, connect } from 'node:tls'
import { apiServerName } from '../../objects/services/fixed-addresses.ts'
import { apiProbeTimeoutMs } from './limits.ts'

/** Where a kubeconfig leads. */
export interface ApiAddress {
  readonly server: string
  /** The name to check the certificate against, if that is not the server's host. */
  readonly tlsServerName: string | undefined
}

/**
 * What a TLS handshake with a server has shown: the API answers there, with its host in the certificate or without, or
 * it does not.
 */
export type Probe = 'named' | 'unnamed' | 'unreached'

/** The URL of the API on another host, at the same port. */
export function onHost(server: string, host: string): string {
  const { port } = new URL(server)
  const bracketed = isIP(host) === 6 ? `[${host}]` : host
  return `https://${bracketed}${port === '' ? '' : `:${port}`}`
}

/** Shakes hands with the server, trusting only the cluster's authority. Sends no credentials. */
export function probeApi(server: string, authority: string): Promise<Probe> {
  const url = new URL(server)
  const host = url.hostname.replaceAll(/^\[|\]$/g, '')
  const socket = connect({ host, port: Number(url.port || 443), ca: authority, servername: apiServerName })
  const outcome = Promise.withResolvers<Probe>()
  const timer = setTimeout(() => outcome.resolve('unreached'), apiProbeTimeoutMs)
  // Whatever the error is, kubectl would have it too.
  socket.on('error', () => outcome.resolve('unreached'))
  socket.once('secureConnect', () => {
    const mismatch = checkServerIdentity(host, socket.getPeerCertificate())
    outcome.resolve(mismatch === undefined ? 'named' : 'unnamed')
  })
  return outcome.promise.finally(() => {
    clearTimeout(timer)
    socket.destroy()
  })
}

/** The first server that the certificate names, else the first that answers; undefined if none does. Pure. */
export function bestAddress(
  probed: readonly { readonly server: string; readonly probe: Probe }[],
): ApiAddress | undefined {
  const named = probed.find(({ probe }) => probe === 'named')
  if (named !== undefined) return { server: named.server, tlsServerName: undefined }
  const reached = probed.find(({ probe }) => probe === 'unnamed')
  return reached === undefined ? undefined : underApiName(reached.server)
}

/** An address that is good whichever hosts the certificate names. */
export const underApiName = (server: string): ApiAddress => ({ server, tlsServerName: apiServerName })

/** A kubeconfig that a daemon has written, leading to this address. Pure. */
export function withAddress(kubeconfig: string, { server, tlsServerName }: ApiAddress): string {
  return kubeconfig.replace(/^( +)server: .*$/m, (_line, indent: string) => {
    const serverName = tlsServerName === undefined ? '' : `\n${indent}tls-server-name: ${tlsServerName}`
    return `${indent}server: ${JSON.stringify(server)}${serverName}`
  })
}
