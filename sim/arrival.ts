// When a simulated peer that starts announces itself. As in the daemon: once it has had the time to connect and knows
// the members, or has waited for that long enough.
import { arrivalMs } from '../protocol/membership/limits.ts'
import type { World } from './world/world.ts'

const connectMs = 200

/** Calls `announce` once. */
export function whenArrived(world: World, knowsMembers: () => boolean, announce: () => void, leftMs = arrivalMs): void {
  world.after(connectMs * 1000, () => {
    if (leftMs <= connectMs || knowsMembers()) announce()
    else whenArrived(world, knowsMembers, announce, leftMs - connectMs)
  })
}
