// The kubeconfig that a person of the team is given: the cluster as the administrator reaches it, and the person's own
// way in.
import { createHash } from 'node:crypto'
import { dump } from 'js-yaml'
import type { JsonObject } from '../../objects/json.ts'
import { apiServerName } from '../../objects/services/fixed-addresses.ts'
import { badArgument } from '../errors.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import type { CliContext, Flags } from '../verb.ts'
import { addressFlag } from './flags.ts'

/** Who the file is for. */
export interface Person {
  readonly name: string
  /** The fields of the kubeconfig's user. */
  readonly credentials: JsonObject
  readonly namespace?: string | undefined
}

/** The address for the file: `--address`, or that of the administrator. */
export function addressFor(
  { err }: Pick<CliContext, 'err'>,
  access: KubeconfigAccess,
  { address }: Flags<[typeof addressFlag]>,
): string {
  if (address === undefined) {
    const server = access.configuredServer ?? access.server
    const isLocal = /^(localhost|127\.[\d.]+|\[::1\])$/.test(URL.parse(server)?.hostname ?? '')
    if (isLocal)
      err(`The kubeconfig names ${server}, which works only on this machine. Use --address to set another address.`)
    return server
  }
  const url = URL.parse(address)
  if (url?.protocol !== 'https:')
    throw badArgument.make({
      argument: `--address ${address}`,
      expected: 'an address such as https://cluster.example.org:6443',
    })
  return url.origin
}

/** The text. Its names differ from those of other clusters and people, so that files can be merged. Pure. */
export function kubeconfigText(
  { ca, serverName, server: reached, configuredServer = reached }: KubeconfigAccess,
  server: string,
  { name, credentials, namespace }: Person,
): string {
  const cluster = `shoal-${createHash('sha256').update(ca).digest('hex').slice(0, 8)}`
  const user = `${name}@${cluster}`
  // Another address may be a forwarded one, which the certificate does not cover.
  const mayBeUncovered = ca !== '' && server !== configuredServer
  const trust = {
    'certificate-authority-data': Buffer.from(ca).toString('base64') || undefined,
    'tls-server-name': serverName ?? (mayBeUncovered ? apiServerName : undefined),
  }
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: cluster, cluster: { server, ...trust } }],
    users: [{ name: user, user: credentials }],
    contexts: [{ name: user, context: { cluster, user, namespace } }],
    'current-context': user,
  }
  return dump(JSON.parse(JSON.stringify(config)), { lineWidth: -1 }).trimEnd()
}
