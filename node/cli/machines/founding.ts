// What `shoal up` decides once for a cluster: where its machines stand, and what its first peer is told of the network.
// A later `up` may repeat these, but not change them. Pure.
import { type ClusterNetwork, defaultNetwork, earlierNetwork, type OverlayKind } from '../../base/cluster-network.ts'
import { madeOtherwise, needsRoot, programMissing } from '../errors.ts'
import { type Placement, usualPlacements } from './networks.ts'

/** The body of POST /init. The ranges are as people typed them: the daemon checks them. */
export interface Founding {
  readonly overlay?: OverlayKind
  readonly podRange?: string
  readonly serviceRange?: string
  readonly nodePorts?: string
  readonly tunnelRange?: string
}

/** The flag of each range. */
export const rangeFlags = [
  ['podRange', 'pod-range'],
  ['serviceRange', 'service-range'],
  ['nodePorts', 'node-ports'],
  ['tunnelRange', 'tunnel-range'],
] as const

/** What this machine can do. */
export interface Abilities {
  readonly rootless: boolean
  /** The program that a tunnel lacks, with its Debian package; undefined if nothing is missing. */
  readonly missing: { readonly program: string; readonly package: string } | undefined
}

function asFounding({ overlay, pods, services, nodePorts, tunnel }: ClusterNetwork): Founding {
  const ranges = { podRange: pods, serviceRange: services, nodePorts: `${nodePorts.first}-${nodePorts.last}` }
  return { overlay, ...ranges, ...(tunnel === undefined ? {} : { tunnelRange: tunnel }) }
}

/**
 * Throws SHOAL_MADE_OTHERWISE if `asked` differs from how the cluster was made; `made` is undefined if an earlier
 * version made it.
 */
export function checkSameFounding(made: Founding | undefined, asked: Founding): void {
  const whole = made === undefined ? asFounding(earlierNetwork) : { ...asFounding(defaultNetwork), ...made }
  for (const [field, flag] of [['overlay', 'overlay'], ...rangeFlags] as const) {
    if (asked[field] === undefined || asked[field] === whole[field]) continue
    throw madeOtherwise.make({
      asked: `--${flag} ${asked[field]}`,
      made: whole[field] === undefined ? `without --${flag}` : `with --${flag} ${whole[field]}`,
    })
  }
}

/** The overlay of a new cluster. Throws if a tunnel is asked for, or needed for homes, and there can be none. */
export function chooseOverlay(
  asked: OverlayKind | undefined,
  hasHomes: boolean,
  { rootless, missing }: Abilities,
): OverlayKind {
  if (asked === 'vxlan') return asked
  if (!rootless && missing === undefined) return 'wireguard'
  if (asked === undefined && !hasHomes) return 'vxlan'
  if (rootless || missing === undefined) throw needsRoot.make({ flag: '--overlay wireguard' })
  throw programMissing.make(missing)
}

/** The placements of a yard; `asked` is true for `--homes` without a list. Throws SHOAL_MADE_OTHERWISE. */
export function chooseHomes(
  before: { readonly homes?: readonly Placement[] } | undefined,
  asked: readonly Placement[] | true | undefined,
): readonly Placement[] | undefined {
  if (before === undefined) return asked === true ? usualPlacements : asked
  const made = before.homes?.join(',')
  const isSame = asked === true ? made !== undefined : asked === undefined || asked.join(',') === made
  if (isSame) return before.homes
  throw madeOtherwise.make({
    asked: asked === true ? '--homes' : `--homes ${asked?.join(',')}`,
    made: made === undefined ? 'without --homes' : `with --homes ${made}`,
  })
}
