// The way from `shoal deploy`, and from the verbs for a team, to the cluster. What is wrong at the start is said at
// once; an outage later on is waited out.
import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import type { Clock } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { type Client, createClient } from '../../client/client.ts'
import { ApiError, unreachableServers } from '../../client/errors.ts'
import { httpTransport } from '../../client/http-transport.ts'
import type { Transport } from '../../client/types.ts'
import { patientTransport } from '../../deploy/rollout/patient-transport.ts'
import { systemClock } from '../../platform/clock.ts'
import { badKubeconfig, daemonUnreachable, requestRefused } from '../errors.ts'
import { accessOf, transportOptionsOf } from '../kube-client.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { lineProgress } from '../progress.ts'
import type { TargetFlags } from '../remote/flags.ts'
import type { CliContext } from '../verb.ts'
import { clusterOutOfReach, noCluster } from '../remote/errors.ts'

/** A cluster that has answered. */
export interface Connection {
  readonly server: string
  readonly access: KubeconfigAccess
  /** Repeats what gets no answer. */
  readonly client: Client
  /** Repeats nothing. */
  readonly transport: Transport
  readonly clock: Clock
  /** A line of progress. */
  readonly say: (line: string) => void
  /** Who this command is, for others who wait for it. */
  readonly holder: string
}

async function greet(transport: Transport, server: string): Promise<void> {
  try {
    await transport.send({ method: 'GET', path: '/api' })
  } catch (error) {
    if (unreachableServers.is(error)) throw clusterOutOfReach.make({ server, reason: messageOf(error.cause) }, error)
    const isStranger = error instanceof ApiError && [401, 403].includes(error.code)
    const why =
      error instanceof ApiError && error.code === 401 && error.message !== 'Unauthorized' ? `: ${error.message}` : ''
    if (isStranger) throw badKubeconfig.make({ file: `for ${server}`, reason: `authentication failed${why}` }, error)
    throw error
  }
}

/** Runs `use` with the cluster that the flags name, and closes the connection afterwards. */
export async function withConnection<T>(
  context: CliContext,
  flags: TargetFlags,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const access = await accessOf(context, flags).catch((error: unknown) => {
    throw daemonUnreachable.is(error) && flags.dataDir === undefined ? noCluster.make({}, error) : error
  })
  const transport = httpTransport(transportOptionsOf(access))
  const clock = systemClock()
  const progress = lineProgress(context.err, () => clock.bootMs())
  const say = (line: string): void => progress.step(line)
  const holder = `${context.environment['USER'] ?? 'somebody'} on ${hostname()} (${randomUUID().slice(0, 8)})`
  try {
    await greet(transport, access.server)
    return await use({
      server: access.server,
      access,
      client: createClient(patientTransport(transport, clock, say)),
      transport,
      clock,
      say,
      holder,
    })
  } catch (error) {
    throw error instanceof ApiError ? requestRefused.make({ message: error.message }, error) : error
  } finally {
    await transport.close()
  }
}
