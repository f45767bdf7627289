// Which machines of a large cluster may share a LAN, as a hub sees them. Pure. A machine learns its site from a link
// within its LAN (sites.ts), and of itself it would have none until it happens to talk to a neighbour.
import { neighboursMost } from './limits.ts'
import type { MachineId } from './types.ts'

/** A machine, and the address from which its packets come. */
export interface Sighting {
  readonly id: MachineId
  readonly host: string
  /** The address is its router's. */
  readonly isBehindNat: boolean
}

const placeOf = ({ host, isBehindNat }: Sighting): string => (isBehindNat ? host : host.slice(0, host.lastIndexOf('.')))

/**
 * For each machine an older one behind the same router, or in the same /24. They form a tree, so that none has many
 * links.
 */
export function olderNeighbours(sightings: readonly Sighting[]): ReadonlyMap<MachineId, MachineId> {
  const older = new Map<MachineId, MachineId>()
  for (const together of Map.groupBy(sightings, placeOf).values()) {
    const ids = together.map(({ id }) => id).toSorted((a, b) => a - b)
    for (const [at, id] of ids.entries()) {
      const parent = ids[Math.floor((at - 1) / neighboursMost)]
      if (parent !== undefined) older.set(id, parent)
    }
  }
  return older
}
