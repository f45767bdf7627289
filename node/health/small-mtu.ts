// Notices that this node's own network drops large packets without an ICMP message. The tunnel and the daemons adapt
// to that, but a client that connects to one of the shared addresses may not.
import { safeMtu } from '../../protocol/paths/limits.ts'
import type { PathView } from '../tunnel/types.ts'
import type { HealthCheck } from './monitor.ts'

/** Whether the fault is at this end. Paths to other networks also cross lines that belong to other nodes. */
function isNarrowHere(paths: readonly PathView[]): boolean {
  const inLan = paths.filter(({ kind }) => kind === 'lan')
  // With one other node, nothing shows which end is at fault.
  return inLan.length >= 2 && inLan.every(({ mtu }) => mtu < safeMtu)
}

/** `paths` are this node's paths in the tunnel, which measures their MTU anyway. */
export function smallMtuCheck(paths: () => readonly PathView[]): HealthCheck {
  let forMs = 0
  return (elapsedMs) => {
    forMs = isNarrowHere(paths()) ? forMs + elapsedMs : 0
    return forMs > 0 ? [{ cause: 'smallMtu', forMs }] : []
  }
}
