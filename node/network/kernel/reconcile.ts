// Restores what the Pod network needs of the kernel and other programs may undo: settings, the address of DNS, and
// routing rules. Devices, routes and nftables rules are restored by the parts that make them.
import { type Clock, every } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import type { Logger } from '../../base/logger.ts'
import { followInterfaces, interfacesNow } from '../../platform/kernel/interfaces.ts'
import { NetlinkSocket } from '../../platform/kernel/netlink-socket.ts'
import { raise } from '../conntrack.ts'
import { ip } from '../iproute.ts'
import { retryDelayMs, rulesCheckEveryMs } from '../limits.ts'
import { onNetworkChange, routingProtocol } from './monitor.ts'
import { enableMtuProbing } from './mtu-probing.ts'
import { keepRoutingRules, type RuledNetworks } from './routes.ts'
import { restoreSettings } from './settings.ts'

/** What differs between clusters. */
export interface KernelNeeds extends RuledNetworks {
  readonly dnsAddress: string
}

/** Gives this machine the address at which Pods ask for names. */
export async function addDnsAddress(address: string): Promise<void> {
  await ip('addr', 'replace', `${address}/32`, 'dev', 'lo')
}

/** Starts no program. */
function reconcileSettings(logger: Logger): void {
  const settings = restoreSettings()
  if (settings.length > 0) logger.warn('another program changed kernel settings; they are restored', { settings })
  raise()
  enableMtuProbing()
}

async function reconcileRouting(needs: KernelNeeds): Promise<void> {
  const loopback = interfacesNow()['lo'] ?? []
  if (!loopback.some(({ address }) => address === needs.dnsAddress)) await addDnsAddress(needs.dnsAddress)
  await keepRoutingRules(needs)
}

/** Reconciles now and whenever something may have changed. Returns the function that stops it. */
export function keepKernel(deps: { readonly clock: Clock; readonly logger: Logger }, needs: KernelNeeds): () => void {
  const { clock, logger } = deps
  const failed = (error: unknown): void => logger.error('kernel settings could not be restored', { error })
  const settings = new CoalescedRun({ clock, run: async () => reconcileSettings(logger), failed }, rulesCheckEveryMs)
  const routing = new CoalescedRun({ clock, run: () => reconcileRouting(needs), failed }, retryDelayMs)
  const reconcile = (): void => {
    settings.changed()
    routing.changed()
  }
  // The kernel announces few of the settings.
  const timer = every(clock, rulesCheckEveryMs, () => settings.changed())
  const unsubscribe = onNetworkChange(deps, reconcile)
  const unfollow = followInterfaces(new NetlinkSocket(routingProtocol))
  reconcile()
  return () => {
    unfollow()
    timer.cancel()
    unsubscribe()
    void settings.stop()
    void routing.stop()
  }
}
