// Two connections that become one: exec, attach and port-forward on their way through a daemon. What is said is not looked at.
import type { Duplex } from 'node:stream'

/** Passes bytes both ways until either side ends. A caller who is slow still gets all that the other side has said before. */
export function joinStreams(caller: Duplex, other: Duplex): void {
  caller.on('error', () => other.destroy())
  caller.once('close', () => other.destroy())
  other.on('error', () => caller.destroy())
  // How a program ended comes last, and may not have been sent yet.
  other.once('close', () => caller.end(() => caller.destroy()))
  caller.pipe(other)
  other.pipe(caller)
}
