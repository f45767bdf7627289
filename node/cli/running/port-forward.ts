// `shoal port-forward`: local TCP ports that lead to a service. Each connection picks a replica anew, so the ports keep
// working across deployments. Source: Kubernetes' protocol portforward.k8s.io.
import { once } from 'node:events'
import { createServer, isIPv6, type Server, type Socket } from 'node:net'
import { messageOf } from '../../base/errors.ts'
import { findService, pickReplica, readPods, readServices } from '../../deploy/operating/services.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { badArgument } from '../errors.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { plainLine } from '../pod-words.ts'
import { Channels } from '../streams/channels.ts'
import { openSpdy } from '../streams/dial.ts'
import type { CliContext } from '../verb.ts'
import { cannotListen } from './errors.ts'
import type { PortForwardFlags } from './flags.ts'
import { indexOf, withProject } from './project.ts'

const maxPort = 65_535

function portsOf(argument: string): { readonly local: number; readonly remote: number } {
  const [, first, second] = /^(?:(\d*):)?(\d+)(?:\/tcp)?$/.exec(argument) ?? []
  const local = Number(first ?? second)
  const remote = Number(second)
  if (local <= maxPort && remote >= 1 && remote <= maxPort) return { local, remote }
  throw badArgument.make({ argument, expected: 'TCP ports as PORT, LOCAL:REMOTE or :REMOTE' })
}

const dial = (access: KubeconfigAccess, pod: Pod): Promise<Socket> =>
  openSpdy({ access, pod, subresource: 'portforward' }, 'portforward.k8s.io')

async function forward(client: Socket, upstream: Socket, port: number, warn: (problem: string) => void): Promise<void> {
  const channels = new Channels(upstream)
  const headers = { port: String(port), requestid: '0' }
  const onData = (bytes: Buffer): void => {
    const problem = bytes.toString()
    if (problem !== '')
      warn(problem.includes('connection refused') ? 'nothing listens there in the container' : problem)
  }
  const close = (): void => channels.close()
  // The runtime ends this channel when it is done with both directions.
  channels.open({ ...headers, streamtype: 'error' }, { onData, onEnd: close }).end()
  client.pipe(channels.open({ ...headers, streamtype: 'data' }, { sink: client }))
  client.once('close', close)
  if (client.destroyed) close()
  await channels.closed
  client.destroySoon()
}

/** Answers the address that it got. */
async function listen(server: Server, host: string, port: number): Promise<string> {
  await once(server.listen(port, host), 'listening').catch((error: unknown) => {
    throw cannotListen.make({ reason: messageOf(error) }, error)
  })
  const bound = server.address()
  return `${isIPv6(host) ? `[${host}]` : host}:${typeof bound === 'object' ? bound?.port : port}`
}

/** Runs until the process is interrupted. */
export function runPortForward(
  context: CliContext,
  [service, ...args]: readonly [string, ...string[]],
  flags: PortForwardFlags,
): Promise<number> {
  const ports = args.map(portsOf)
  const index = indexOf(flags)
  return withProject(context, flags, async (project) => {
    const object = findService(project, await readServices(project), service)
    const connect = async (): Promise<Socket> =>
      dial(project.access, pickReplica(service, await readPods(project, [object]), index))
    // A stopped service or a missing permission is reported now, and not at the first connection.
    const trial = await connect()
    trial.destroy()
    const serve = async (client: Socket, port: number): Promise<void> => {
      const warn = (problem: string): void => context.err(plainLine(`${service}:${port}: ${problem}`))
      client.on('error', () => client.destroy())
      try {
        await forward(client, await connect(), port, warn)
      } catch (error) {
        warn(messageOf(error))
        client.destroy()
      }
    }
    const servers: Server[] = []
    try {
      for (const { local, remote } of ports) {
        const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => void serve(client, remote))
        servers.push(server)
        context.out(
          `Forwarding from ${await listen(server, flags.address || '127.0.0.1', local)} to ${service}:${remote}`,
        )
      }
      await Promise.race(servers.map((server) => once(server, 'close')))
      return 0
    } finally {
      for (const server of servers) server.close()
    }
  })
}
