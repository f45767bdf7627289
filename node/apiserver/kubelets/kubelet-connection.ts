// Where a node's kubelet is reached and with what credentials. The composition root knows; handlers ask by node name.
import type { RequestOptions } from 'node:https'
import type { Clock } from '../../base/clock.ts'
import { machineAgent } from '../../identity/machine-dial.ts'

export interface KubeletEndpoint {
  readonly host: string
  readonly port: number
  /** PEM of the authority that the kubelet's certificate is checked against. */
  readonly ca: string
  /** The name that the kubelet's certificate must carry. */
  readonly serverName: string
  /** PEM of the client certificate that a kubelet trusts. */
  readonly certificate: string
  readonly privateKey: string
  /** By which the dates of the kubelet's certificate are judged; the machine's own when absent. */
  readonly clock?: Pick<Clock, 'wallMs'> | undefined
}

const machineClock = { wallMs: () => Date.now() }

/** Where a request to a kubelet goes, and how. Without `keepsConnection` it has one of its own. */
export function requestTo({ host, port, serverName, ca, certificate, privateKey, clock = machineClock }: KubeletEndpoint, keepsConnection = true): RequestOptions {
  return { host, port, servername: serverName, ca, cert: certificate, key: privateKey, agent: machineAgent(clock, keepsConnection) }
}

export interface KubeletConnections {
  /** The endpoint, or undefined when the node is not known or has no address. */
  endpoint(node: string): KubeletEndpoint | undefined
}
