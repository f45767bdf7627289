// Tells a machine whose daemon is down from one that is gone. Both are silent, and so agreed dead; but the first one's
// Pods run on, and its supervisor starts the daemon again, which adopts them. Its kernel says so: it refuses
// connections to the kubelet. Pods that need a lease are none of this: they end with the lease, whatever the machine
// does. The same holds for a daemon that the tunnel still hears: with packet loss or a small MTU, its TCP
// connections stand still for seconds while datagrams pass.
import type { Clock } from '../../base/clock.ts'
import type { MemberView } from '../../base/views.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { daemonReturnMs, heardBeforeDeathMs, heardLatelyMs } from '../limits.ts'

export interface OutageDeps {
  readonly clock: Clock
  /** Whether the machine at the address answers that nobody listens on the port. */
  readonly refuses: (address: string, port: number) => Promise<boolean>
  /** When the tunnel last heard the daemon of this node, by the boot-time clock. */
  readonly heardMs: (node: string) => number | undefined
}

export class Outages {
  readonly #deps: OutageDeps
  /** By member: the death in which its machine did not answer. It is not asked again before the next one. */
  readonly #silent = new Map<string, number>()

  constructor(deps: OutageDeps) {
    this.#deps = deps
  }

  /** Whether only the daemon of the member is down, and not yet for so long that its Pods should be replaced. */
  async isOutage({ peerId, state, sinceMs }: MemberView, node: Node, mostMs = daemonReturnMs): Promise<boolean> {
    if (state !== 'dead') this.#silent.delete(peerId)
    if (state !== 'dead' || this.#deps.clock.bootMs() - sinceMs >= mostMs) return false
    if (this.#isHeard(node, sinceMs)) return true
    if (this.#silent.get(peerId) === sinceMs) return false
    const address = node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address
    const port = node.status?.daemonEndpoints?.kubeletEndpoint?.Port
    const isRefused = address !== undefined && port !== undefined && (await this.#deps.refuses(address, port))
    if (!isRefused) this.#silent.set(peerId, sinceMs)
    return isRefused
  }

  #isHeard({ metadata }: Node, deadSinceMs: number): boolean {
    const heardMs = this.#deps.heardMs(metadata.name ?? '')
    if (heardMs === undefined) return false
    return heardMs > deadSinceMs - heardBeforeDeathMs && heardMs > this.#deps.clock.bootMs() - heardLatelyMs
  }
}
