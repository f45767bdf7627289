// A member's place in the tunnel, as its record has it. Whoever lets the member in, or moves the cluster, decides it;
// the member itself may not change it, or it could take another machine's packets.

/**
 * How far a machine is while its cluster moves from VXLAN onto the tunnel. `planned`: it has an address, and does not
 * use it. `beside`: the tunnel runs, and only machines that have moved are reached by it.
 */
export const tunnelStages = ['planned', 'beside'] as const
export type TunnelStage = (typeof tunnelStages)[number]

export interface TunnelPlace {
  readonly address: string
  /** WireGuard's public key. */
  readonly key: string
  /** Absent once the machine is in the tunnel with all that it does. */
  readonly stage?: TunnelStage
}

/** The place in a record's field; undefined if there is none. */
export function readTunnelPlace(value: unknown): TunnelPlace | undefined {
  if (typeof value !== 'object' || value === null || !('address' in value) || !('key' in value)) return undefined
  const { address, key } = value
  if (typeof address !== 'string' || typeof key !== 'string') return undefined
  const stage = tunnelStages.find((known) => 'stage' in value && known === value.stage)
  return { address, key, ...(stage === undefined ? {} : { stage }) }
}

/** Whether two say the same, or both are absent. */
export const isSamePlace = (a: TunnelPlace | undefined, b: TunnelPlace | undefined): boolean =>
  a?.address === b?.address && a?.key === b?.key && a?.stage === b?.stage
