// Brings an administrator's kubeconfig from a peer to the machine on which `shoal add` runs, and merges it into the
// user's own.
import { badKubeconfig } from '../errors.ts'
import { parseKubeconfig } from '../kubeconfig.ts'
import { mergeKubeconfig } from '../merging.ts'
import { type ApiAddress, bestAddress, onHost, probeApi, underApiName, withAddress } from './api-address.ts'
import type { Route } from './destination.ts'
import type { Machine } from './machine.ts'

/** What was merged. */
export interface Fetched {
  readonly context: string
  readonly server: string
  /** If not, the server is the best guess. */
  readonly isReached: boolean
}

/** All that a daemon writes into a kubeconfig. */
const knownLines = [
  /^(apiVersion: v1|kind: Config|clusters:|users:|contexts:| +(cluster|user|context):|)$/,
  /^(- name| +cluster| +user|current-context): shoal-[\w-]+$/,
  /^ +(certificate-authority|client-certificate|client-key)-data: [\w+/=]+$/,
  /^ +server: https:\/\/([\w.-]+|\[[\da-f:]+\])(:\d{1,5})?$/,
] as const

/**
 * Whether the text says no more than a daemon would. A kubeconfig can name programs that kubectl runs, and can replace
 * the entries of other clusters; a machine that was broken into must not get that far on the user's own.
 */
export const isPlainKubeconfig = (text: string): boolean =>
  text.split('\n').every((line) => knownLines.some((known) => known.test(line)))

/**
 * Asks `peer` for a kubeconfig and merges it into `file`. `routes` lead to full peers, the one to `peer` first.
 * Throws SHOAL_ADD_STEP_FAILED, SHOAL_SSH_FAILED, SHOAL_BAD_KUBECONFIG.
 */
export async function fetchKubeconfig(peer: Machine, routes: readonly Route[], file: string): Promise<Fetched> {
  const text = await peer.run({ name: 'kubeconfig' })
  const origin = `of ${peer.host}`
  if (!isPlainKubeconfig(text))
    throw badKubeconfig.make({ file: origin, reason: 'it contains more than a server and certificates' })
  const { server: own, ca } = await parseKubeconfig(text, origin)
  const bySsh = routes.filter(({ isProxied }) => !isProxied).map(({ hostName }) => onHost(own, hostName))
  // The peer's own choice comes first: it may be the address that all live peers share.
  const servers = [...new Set([own, ...bySsh])]
  const probed = await Promise.all(servers.map(async (server) => ({ server, probe: await probeApi(server, ca) })))
  const reached = bestAddress(probed)
  // Most likely a firewall is closed, on the host that ssh reaches.
  const address: ApiAddress = reached ?? underApiName(bySsh[0] ?? own)
  const context = await mergeKubeconfig(file, withAddress(text, address))
  return { context, server: address.server, isReached: reached !== undefined }
}
