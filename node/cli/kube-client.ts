// A client of the API of the selected cluster (remote/selection.ts). It uses the user's kubeconfig if there is one, and
// otherwise asks the daemon for one.
import { randomUUID } from 'node:crypto'
import { controlPrefix } from '../base/control.ts'
import { createClient } from '../client/client.ts'
import type { Client } from '../client/client.ts'
import { ApiError } from '../client/errors.ts'
import { httpTransport } from '../client/http-transport.ts'
import type { HttpTransportOptions } from '../client/http-transport.ts'
import { httpOnlyConnectMs } from '../client/limits.ts'
import type { ControlRequest } from '../control/route.ts'
import { controlRoutes } from '../control/routes.ts'
import { requestRefused } from './errors.ts'
import { parseKubeconfig } from './kubeconfig.ts'
import type { KubeconfigAccess } from './kubeconfig.ts'
import { kubeconfigsOf, readAccess, serverOverride } from './remote/access.ts'
import { headStartMs, withServingNode } from './remote/failover.ts'
import type { TargetFlags } from './remote/flags.ts'
import { askSocket, isRemote } from './target.ts'
import type { Action, CliContext } from './verb.ts'

/** Where the cluster is, and as whom to speak to it. */
export async function accessOf(context: CliContext, flags: TargetFlags): Promise<KubeconfigAccess> {
  const files = flags.dataDir === undefined || isRemote(context, flags) ? kubeconfigsOf(context, flags) : []
  if (files.length > 0) return readAccess(context, flags, files)
  const override = serverOverride(flags)
  const text = await askSocket(context, flags, controlRoutes.kubeconfig.request({ query: { transient: true } }))
  const access = await parseKubeconfig(text, 'of this machine')
  return override.server === undefined ? withServingNode(context, access) : { ...access, ...override }
}

/** The same as the options of a transport. What is written through it is one change for `shoal undo`. */
export function transportOptionsOf({
  server,
  otherServers = [],
  certificate,
  key,
  token,
  ...trust
}: KubeconfigAccess): HttpTransportOptions {
  const keyPair = certificate === undefined || key === undefined ? {} : { certificate, key }
  const servers = { servers: [server, ...otherServers], connectMs: httpOnlyConnectMs, hedgeAfterMs: headStartMs }
  return { ...servers, session: randomUUID(), ...trust, ...keyPair, ...(token === undefined ? {} : { token }) }
}

/** Runs `use` with a client and closes it afterwards. Throws SHOAL_REQUEST_REFUSED for what the API refuses. */
export async function withClient<T>(
  context: CliContext,
  flags: TargetFlags,
  use: (client: Client) => Promise<T>,
  options: Pick<HttpTransportOptions, 'onHeaders'> = {},
): Promise<T> {
  const transport = httpTransport({ ...transportOptionsOf(await accessOf(context, flags)), ...options })
  try {
    return await use(createClient(transport))
  } catch (error) {
    throw error instanceof ApiError ? requestRefused.make({ message: error.message }, error) : error
  } finally {
    await transport.close()
  }
}

/** One run of a verb that speaks to the API. */
export interface ClientCall<Arguments = readonly [], Values = TargetFlags> {
  readonly context: CliContext
  readonly client: Client
  readonly args: Arguments
  readonly flags: Values
}

/** The `run` of such a verb. */
export function usingClient<Arguments, Values extends TargetFlags>(
  work: (call: ClientCall<Arguments, Values>) => Promise<number>,
): Action<Arguments, Values> {
  return (context, args, flags) => withClient(context, flags, (client) => work({ context, client, args, flags }))
}

/** Sends a request for a control route through a client. The daemon is trusted to answer what the route declares. */
export function askThrough<Answer>(client: Client, request: ControlRequest<Answer>): Promise<Answer>
export function askThrough({ transport }: Client, { method = 'GET', path, body }: ControlRequest): Promise<unknown> {
  return transport.send({ method, path: controlPrefix + path, body })
}
