// The next step of a cluster that moves between VXLAN and the tunnel. Pure, and without a memory: the members' records
// say how far it is, so whoever asks next goes on from there. One machine changes at a time, and the next one only
// after it is back and reaches all others. First every machine starts the tunnel beside VXLAN; only when all reach each
// other through it does one after the other move into it.
import type { TunnelPlace, TunnelStage } from '../../protocol/base/tunnel-place.ts'
import type { OverlayKind } from '../base/cluster-network.ts'
import type { TunnelView } from './types.ts'

/** What a daemon runs, in the order of a move onto the tunnel. */
export const tunnelModes = ['none', 'beside', 'inside'] as const
export type TunnelMode = (typeof tunnelModes)[number]

/** What the daemon of a machine with this place runs. */
export function modeOf(place: TunnelPlace | undefined): TunnelMode {
  if (place === undefined || place.stage === 'planned') return 'none'
  return place.stage ?? 'inside'
}

/** One member. */
export interface Mover {
  readonly name: string
  readonly place: TunnelPlace | undefined
  /** What its daemon runs with all its parts; undefined if it does not answer, or still starts. */
  readonly runs: TunnelMode | undefined
  readonly view: TunnelView | undefined
  /** Its Node, if it has one, has the address that belongs to its place. */
  readonly isNodeRight: boolean
}

export interface MoveInput {
  readonly to: OverlayKind
  readonly overlay: OverlayKind
  readonly hasRange: boolean
  readonly movers: readonly Mover[]
  /** On the way back from a move that failed: nobody waits for these. */
  readonly passedOver: readonly string[]
}

export type MoveStep =
  | { readonly kind: 'done' }
  | { readonly kind: 'wait'; readonly name: string; readonly why: string }
  /** Choose the range, and give every member a place. */
  | { readonly kind: 'plan' }
  /** Take range and places away. */
  | { readonly kind: 'clear' }
  | { readonly kind: 'overlay'; readonly overlay: OverlayKind }
  | { readonly kind: 'stage'; readonly name: string; readonly stage: TunnelStage | undefined }
  | { readonly kind: 'refuse'; readonly why: string }

function lateness({ place, runs, isNodeRight }: Mover): string | undefined {
  if (runs === undefined) return 'its daemon does not respond'
  if (runs !== modeOf(place)) return 'its daemon has not restarted'
  return isNodeRight ? undefined : 'its Node does not have its new address yet'
}

function gap(mover: Mover, movers: readonly Mover[]): string | undefined {
  const inTunnel = movers.filter(({ place }) => modeOf(place) !== 'none').map(({ name }) => name)
  if (!inTunnel.includes(mover.name)) return undefined
  if (mover.view?.trouble !== undefined) return mover.view.trouble
  const reached = (mover.view?.paths ?? []).flatMap(({ to, kind }) => (kind === 'none' ? [] : [to]))
  const missed = inTunnel.filter((name) => name !== mover.name && !reached.includes(name))
  return missed.length === 0
    ? undefined
    : `it has no path to ${missed.join(', ')}: the cluster's port is closed for UDP and TCP`
}

function waitFor(movers: readonly Mover[], reason: (mover: Mover) => string | undefined): MoveStep | undefined {
  // The machine that changed last comes first: the others only miss that one.
  for (const mover of movers.toReversed()) {
    const why = reason(mover)
    if (why !== undefined) return { kind: 'wait', name: mover.name, why }
  }
  return undefined
}

function next(movers: readonly Mover[], mode: TunnelMode, stage: TunnelStage | undefined): MoveStep | undefined {
  const mover = movers.find(({ place }) => modeOf(place) === mode)
  return mover === undefined ? undefined : { kind: 'stage', name: mover.name, stage }
}

function onto({ overlay, hasRange, movers }: MoveInput): MoveStep {
  if (overlay === 'wireguard') return { kind: 'done' }
  if (!hasRange) return { kind: 'plan' }
  return (
    waitFor(movers, lateness) ??
    waitFor(movers, (mover) => gap(mover, movers)) ??
    next(movers, 'none', 'beside') ??
    next(movers, 'beside', undefined) ?? { kind: 'overlay', overlay: 'wireguard' }
  )
}

/** Why VXLAN would not carry this cluster. */
function needsTunnel(movers: readonly Mover[]): string | undefined {
  for (const { name, view } of movers) {
    if (view === undefined) return `${name} does not respond`
    const isBehindNat = view.nat !== 'none' && view.nat !== 'unknown'
    if (isBehindNat || view.paths.some(({ kind }) => kind !== 'lan' && kind !== 'direct'))
      return `VXLAN needs direct connections between all nodes, and some cannot reach ${name} at its own address`
  }
  return undefined
}

function off({ overlay, hasRange, movers, passedOver }: MoveInput): MoveStep {
  if (!hasRange) return { kind: 'done' }
  if (overlay === 'wireguard') {
    const why = needsTunnel(movers)
    return why === undefined ? { kind: 'overlay', overlay: 'vxlan' } : { kind: 'refuse', why }
  }
  return (
    waitFor(
      movers.filter(({ name }) => !passedOver.includes(name)),
      lateness,
    ) ??
    next(movers.toReversed(), 'inside', 'beside') ??
    next(movers.toReversed(), 'beside', 'planned') ?? { kind: 'clear' }
  )
}

/** What is to be done now. */
export const planMove = (input: MoveInput): MoveStep => (input.to === 'wireguard' ? onto(input) : off(input))
