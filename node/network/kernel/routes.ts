// Keeps the cluster's routes in effect: notices that they were removed, and puts them ahead of other programs' routing
// tables. Tailscale with an exit node or a wide subnet route would otherwise take the packets for Pods into its VPN.
// Sources: ip-rule(8); proc_net(5).
import { kernelTable } from '../../platform/kernel/table.ts'
import { runCommand } from '../../platform/processes.ts'
import { ip } from '../iproute.ts'
import { commandTimeoutMs } from '../limits.ts'

/** Ahead of the rules of Tailscale (from 5210) and those that cloud images add for a second interface (from 100). */
const rulePriority = 90

/** Of the rules for the packets of external clients (../clients/device.ts), which must come before those. */
export const clientsRulePriority = rulePriority - 1

/** The priorities of the rules that every node has. */
const builtInPriorities: ReadonlySet<number> = new Set([0, clientsRulePriority, 32_766, 32_767])

/** How many IPv4 routes of this metric lead to the device. Starts no program, so it can be called often. */
export function countRoutes(device: string, metric = 0): number {
  const metricColumn = 6
  const rows = kernelTable('/proc/net/route')?.split('\n')
  // A table that is too long to read counts as complete.
  if (rows === undefined) return Number.POSITIVE_INFINITY
  return rows.filter((row) => row.startsWith(`${device}\t`) && Number(row.split('\t')[metricColumn]) === metric).length
}

/** Has the main table decide about these networks. Changes nothing on a machine without policy routing. */
export async function preferMainTable(networks: readonly string[]): Promise<void> {
  for (const [family, ofFamily] of Map.groupBy(networks, (network) => (network.includes(':') ? '-6' : '-4'))) {
    const { status, stdout } = await runCommand('ip', ['-json', family, 'rule'], { timeoutMs: commandTimeoutMs })
    // A kernel can be built without policy routing.
    if (status !== 0) continue
    const rules: readonly { priority: number; dst?: string; dstlen?: number }[] = JSON.parse(stdout)
    if (rules.every(({ priority }) => builtInPriorities.has(priority))) continue
    const own = rules.filter(({ priority }) => priority === rulePriority).map(({ dst, dstlen }) => `${dst}/${dstlen}`)
    for (const network of new Set(ofFamily).difference(new Set(own))) {
      // Without the default route, the rule has no effect once Shoal's routes are gone.
      const lookup = ['lookup', 'main', 'suppress_prefixlength', '0']
      // systemd-networkd removes the rules of other programs, except those of this protocol.
      await ip(family, 'rule', 'add', 'priority', String(rulePriority), 'to', network, ...lookup, 'protocol', 'kernel')
    }
  }
}
