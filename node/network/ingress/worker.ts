// The thread in which the Ingress proxy runs, so that no client's traffic delays the API or the loops of the main thread.
// It is told the ports once and tables and endpoints as they change, and tells how the start went and which certificates are broken.
import { parentPort, workerData } from 'node:worker_threads'
import { required } from '../../../protocol/base/assert.ts'
import { messageOf } from '../../base/errors.ts'
import { settle } from '../../platform/tuning/settling.ts'
import type { IngressPorts } from './doors.ts'
import type { EndpointNews } from './endpoints.ts'
import { IngressServer } from './server.ts'
import type { CertificateOrigin, TableNews } from './routing.ts'
import { ingressTimes } from './times.ts'

/** What the thread is told. */
export type IngressOrder = { readonly kind: 'table'; readonly table: TableNews } | { readonly kind: 'endpoints'; readonly news: EndpointNews }

/** What the thread says. */
export type IngressReport =
  | { readonly kind: 'listening' }
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'broken'; readonly certificate: CertificateOrigin; readonly reason: string }
  | { readonly kind: 'closed'; readonly port: number; readonly reason: string }

const port = required(parentPort ?? undefined, 'the port of the thread')
const say = (report: IngressReport): void => port.postMessage(report)
const ports: IngressPorts = workerData

const server = new IngressServer(
  ({ hosts, ingress, secret, isGateway = false }, reason) => say({ kind: 'broken', certificate: { hosts, ingress, secret, isGateway }, reason }), ingressTimes,
  (closed, reason) => say({ kind: 'closed', port: closed, reason }),
)
port.on('message', (order: IngressOrder) => (order.kind === 'table' ? server.use(order.table) : server.useEndpoints(order.news)))
try {
  await server.start(ports)
  say({ kind: 'listening' })
  settle()
} catch (error) {
  say({ kind: 'failed', reason: messageOf(error) })
  process.exit()
}
