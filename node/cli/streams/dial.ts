// Opens long-lived connections to the subresources of a Pod: its log, and SPDY for exec, attach and port-forward.
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request } from 'node:https'
import type { Socket } from 'node:net'
import { messageOf } from '../../base/errors.ts'
import { refusalOf, textOf } from '../../client/http-answers.ts'
import { httpHeadersTimeoutMs } from '../../client/limits.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { clusterOutOfReach } from '../remote/errors.ts'

/** A stream may be silent for hours, and home routers forget idle connections. */
const keepAliveMs = 15_000

/** What to connect to. */
export interface PodEndpoint {
  readonly access: KubeconfigAccess
  readonly pod: Pod
  readonly subresource: 'log' | 'exec' | 'attach' | 'portforward'
  readonly query?: URLSearchParams
  readonly signal?: AbortSignal | undefined
}

async function send(endpoint: PodEndpoint, method: string, extra: OutgoingHttpHeaders): Promise<IncomingMessage> {
  const { access, pod, subresource, query = new URLSearchParams(), signal } = endpoint
  const { server, serverName: servername, ca, certificate: cert, key } = access
  const token = (await access.renewedToken?.()) ?? access.token
  const headers = {
    ...extra,
    'user-agent': 'shoal',
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
  }
  const path = `/api/v1/namespaces/${pod.metadata.namespace}/pods/${pod.metadata.name}/${subresource}?${query.toString()}`
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = {
      method,
      path,
      headers,
      ca,
      cert,
      key,
      servername,
      signal,
      agent: false,
      timeout: httpHeadersTimeoutMs,
    }
    const sent = request(server, options, resolve)
    sent.on('upgrade', (upgraded, socket, head) => {
      socket.unshift(head)
      resolve(upgraded)
    })
    sent.on('timeout', () => sent.destroy(new RangeError('no answer in time')))
    sent.on('error', (error) => reject(clusterOutOfReach.make({ server, reason: messageOf(error) }, error)))
    sent.end()
  })
  const { statusCode = 500, socket } = answer
  if (statusCode !== (extra['upgrade'] === undefined ? 200 : 101)) throw refusalOf(statusCode, await textOf(answer))
  socket.setTimeout(0).setKeepAlive(true, keepAliveMs).setNoDelay(true)
  return answer
}

/** The body of a GET. Throws ApiError and SHOAL_CLUSTER_OUT_OF_REACH. */
export const openBody = (endpoint: PodEndpoint): Promise<IncomingMessage> => send(endpoint, 'GET', {})

/** Unlike the container runtime's WebSocket, SPDY can close one direction of a stream. Throws as `openBody` does. */
export async function openSpdy(endpoint: PodEndpoint, protocol: string): Promise<Socket> {
  const headers = { connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocol }
  return (await send(endpoint, 'POST', headers)).socket
}
