// The servers that the rounds of `bench api` run on besides Shoal: Kubernetes, and a plain TLS server. It starts and
// prepares them; api-rounds.ts measures.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { secondsUntil } from '../cluster.ts'
import { type Access, kubeconfigAccess } from '../kubeconfig-access.ts'
import { namespace, podOf } from './api-pod.ts'
import { type ControlPlane, type ControlPlaneShape, startControlPlane } from './control-plane.ts'
import type { PlainOrder } from './plain-tls.ts'
import { type Address, RawConnection, Template } from './raw-client.ts'

const startSeconds = 120
const alreadyExists = 409

/** A server's address and its process. */
export type Server = Address & { readonly pid: number }

/** Servers that have the namespace and its first Pod. */
export interface Side {
  readonly name: string
  readonly servers: readonly Server[]
  /** The plain server has none: it asks nobody who he is, and keeps no objects. */
  readonly access: Access | undefined
}

/** A side that was started for the benchmark. */
export type StartedSide = Side & { readonly end: () => Promise<void> }

/** Asks again until a server that is starting does it. */
async function insist(plane: ControlPlane, server: Address, request: Template): Promise<void> {
  const took = await secondsUntil(performance.now(), startSeconds, async () => {
    const connection = await RawConnection.open(server, kubeconfigAccess(plane.kubeconfig))
    const status = await connection.ask(request.bytes).finally(() => connection.close())
    return status < 300 || status === alreadyExists
  })
  if (Number.isNaN(took))
    throw new Error(['Kubernetes did not start in time. Its programs said last:', ...plane.lastWords()].join('\n'))
}

async function prepare(plane: ControlPlane, controllers: boolean): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}`
  const requests = [
    new Template('GET', '/readyz'),
    new Template('POST', '/api/v1/namespaces', { metadata: { name: namespace } }),
    // Otherwise the controllers make it, and so the first Pod waits until they work.
    ...(controllers ? [] : [new Template('POST', `${path}/serviceaccounts`, { metadata: { name: 'default' } })]),
    new Template('POST', `${path}/pods`, podOf(namespace, '000000')),
  ]
  for (const server of plane.servers) for (const request of requests) await insist(plane, server, request)
}

/** Starts Kubernetes from the programs in the PATH, on the loopback of this process's network. */
export async function startKubernetes(name: string, shape: ControlPlaneShape): Promise<StartedSide> {
  const plane = await startControlPlane(shape)
  try {
    await prepare(plane, shape.controllers)
  } catch (error) {
    await plane.end()
    throw error
  }
  return { name, servers: plane.servers, access: kubeconfigAccess(plane.kubeconfig), end: plane.end }
}

/** Starts the plain TLS server. */
export async function startPlain(order: PlainOrder): Promise<StartedSide> {
  const words = [join(import.meta.dirname, 'plain-tls.ts'), JSON.stringify(order)]
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  const [port]: readonly unknown[] = await Promise.race([once(child.stdout, 'data'), exited])
  if (!Buffer.isBuffer(port)) throw new Error('the plain server did not start')
  const end = async (): Promise<void> => {
    child.stdin.end()
    await exited
  }
  return {
    name: 'a plain server',
    servers: [{ host: order.host, port: Number(port.toString()), pid: child.pid ?? 0 }],
    access: undefined,
    end,
  }
}
