// A client of the cluster that kubectl would speak to: by --kubeconfig, KUBECONFIG, the cluster of `shoal up`, kubectl's own file, or the daemon
// of this machine, in this order.
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { createClient } from '../client/client.ts'
import type { Client } from '../client/client.ts'
import { httpTransport } from '../client/http-transport.ts'
import type { HttpTransportOptions } from '../client/http-transport.ts'
import { badArgument } from './errors.ts'
import { parseKubeconfig, readKubeconfigs } from './kubeconfig.ts'
import type { KubeconfigAccess } from './kubeconfig.ts'
import { yardLayout } from './machines/layout.ts'
import { readYardConfig, yardRuns } from './machines/yard-process.ts'
import { ownKubeconfig } from './merging.ts'
import { askDaemon } from './target.ts'
import type { CliContext, Flags } from './verb.ts'

/** Of verbs that speak to the API as a user: which cluster. */
export const clusterFlags = [
  ['--kubeconfig <file>', 'as kubectl takes it (default: KUBECONFIG, the cluster of `shoal up`, or ~/.kube/config)'],
  ['--context <name>', 'of the kubeconfig (default: its current one)'],
  ['--server <url>', "another peer's API, in place of the kubeconfig's"],
] as const

/** The same with a namespace. */
export const kubeFlags = [...clusterFlags, ['-n, --namespace <name>', 'default: default']] as const

/** The kubeconfigs to read; none where only the daemon of this machine is left to ask. */
function kubeconfigsOf({ environment, home }: CliContext, flags: Flags): readonly string[] {
  if (typeof flags['kubeconfig'] === 'string') return [flags['kubeconfig']]
  const own = ownKubeconfig(environment)
  const listed = (environment['KUBECONFIG'] ?? '').split(':').filter((path) => path !== '')
  // As kubectl does, it passes over listed files that are not there.
  const present = listed.filter((path) => existsSync(path))
  if (present.length > 0) return present
  if (listed.length > 0 || flags['context'] !== undefined) return [own]
  const config = readYardConfig(home)
  if (config !== undefined && yardRuns(home)) return [yardLayout(config.home).kubeconfig]
  return existsSync(own) ? [own] : []
}

async function configuredAccess(context: CliContext, flags: Flags): Promise<KubeconfigAccess> {
  const files = kubeconfigsOf(context, flags)
  if (files.length > 0)
    return readKubeconfigs(files, typeof flags['context'] === 'string' ? flags['context'] : undefined)
  return parseKubeconfig(String(await askDaemon(context, flags, { path: '/kubeconfig' })), 'of this machine')
}

/** Where the cluster is, and as whom to speak to it. */
export async function accessOf(context: CliContext, flags: Flags): Promise<KubeconfigAccess> {
  const { server } = flags
  if (typeof server !== 'string') return configuredAccess(context, flags)
  const url = URL.parse(server)
  if (url?.protocol !== 'https:')
    throw badArgument.make({
      argument: `--server ${server}`,
      expected: 'an address such as https://peer-2.example.org:6443',
    })
  return { ...(await configuredAccess(context, flags)), server: url.origin }
}

/** The same as the options of a transport. What is written through it is one change for `shoal undo`. */
export function transportOptionsOf({
  server,
  certificate,
  key,
  token,
  ...trust
}: KubeconfigAccess): HttpTransportOptions {
  const keyPair = certificate === undefined || key === undefined ? {} : { certificate, key }
  return { servers: [server], session: randomUUID(), ...trust, ...keyPair, ...(token === undefined ? {} : { token }) }
}

/** Runs `use` with a client and closes it afterwards. */
export async function withClient<T>(
  context: CliContext,
  flags: Flags,
  use: (client: Client) => Promise<T>,
  options: Pick<HttpTransportOptions, 'onHeaders'> = {},
): Promise<T> {
  const transport = httpTransport({ ...transportOptionsOf(await accessOf(context, flags)), ...options })
  try {
    return await use(createClient(transport))
  } finally {
    await transport.close()
  }
}
