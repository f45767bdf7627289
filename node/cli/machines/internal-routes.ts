// Lets the host reach the machines of `shoal up` at their InternalIPs, though these are addresses in the tunnel:
// scripts that ask a Node for its address and then call a node port there work as with VXLAN. Each yard has a range of
// its own for that. Homes cannot be reached so.
import { controlRoutes } from '../../control/routes.ts'
import { runCommand } from '../../platform/processes.ts'
import { askAny } from '../asking.ts'
import { yardFailed } from '../errors.ts'
import type { Founding } from './founding.ts'
import { machineLayout, type YardConfig } from './layout.ts'

const rangeOf = ({ subnet }: YardConfig): string => `10.214.${subnet}.0/24`

const hasOwnRange = ({ homes, founding }: YardConfig): boolean =>
  homes === undefined && founding?.overlay === 'wireguard' && founding.tunnelRange === undefined

/** What the cluster is made with. */
export const withTunnelRange = (config: YardConfig): Founding | undefined =>
  hasOwnRange(config) ? { ...config.founding, tunnelRange: rangeOf(config) } : config.founding

/** The routes end with the host's link to the yard. */
export async function routeInternalAddresses(config: YardConfig): Promise<void> {
  if (!hasOwnRange(config)) return
  const sockets = Array.from(
    { length: config.peers },
    (_, at) => machineLayout(config.home, config.subnet, at + 1).socket,
  )
  const { peers, network } = await askAny(sockets, controlRoutes.status.request({ timeoutMs: 30_000 }))
  // A cluster that people have made themselves on these machines has another range.
  if (network?.tunnel !== rangeOf(config)) return
  const lines = peers.flatMap(({ address, tunnelAddress }) =>
    tunnelAddress === undefined ? [] : [`route replace ${tunnelAddress} via ${address}\n`],
  )
  const { status, stderr } = await runCommand('ip', ['-batch', '-'], { input: lines.join('') })
  if (status !== 0) throw yardFailed.make({ step: "route the Nodes' addresses", reason: stderr.trim() })
}
