// When a claim comes back by itself: only if it asks for that, and when its peer has been gone for the time that it
// names. Pure.
import type { Node } from '../../objects/generated/core-v1.ts'
import { isShutDown } from '../../objects/pods/shutdown.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { timeMs } from '../../objects/times.ts'
import { asking, isResting, newest, newestCopy } from '../api.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { goneHome } from './loss.ts'
import { warn } from '../../controllers/persistent-volume/types.ts'
import type { ReplacingPlan, ReplacingView, Sibling } from './types.ts'

/** Peers that went within this time of each other went together. */
const togetherMs = 300_000
/** A machine that has shut down in order is waited for at least so long: it may only reboot. */
const shutDownLeastMs = 900_000
const lookAgainMs = 10_000

export interface AutomaticView extends ReplacingView {
  /** The time that a claim names; undefined for never. */
  readonly afterMs: (claim: Sibling['claim']) => number | undefined
  /**
   * For how long this controller has seen the peer gone without a break. So a time in which the cluster was off does
   * not count.
   */
  readonly goneForMs: (peer: string) => number
}

/**
 * Whether the claim will come back by itself, now or later; otherwise a reason for people, which is empty if it does
 * not ask for that.
 */
export function whyNotAutomatic(view: AutomaticView): string | undefined {
  const { claim, volume, nodes, afterMs } = view
  const home = homeOf(volume) ?? ''
  if (afterMs(claim) === undefined) return ''
  if (newestCopy(volume) === undefined) return 'it has no copy'
  const staying = besides(view).find((one) => afterMs(one.claim) === undefined || newestCopy(one.volume) === undefined)
  if (staying !== undefined) return `the claim ${staying.claim.metadata.name} of the same Pod cannot`
  if (isWave(home, nodes)) return 'many nodes went at once, which looks like a power cut or a broken network'
  return [view, ...besides(view)].map(view.whyNotMovable).find((reason) => reason !== undefined)
}

/** The request, once it is due; undefined if there will be none. */
export function planAutomatic(view: AutomaticView): ReplacingPlan | undefined {
  const { claim, volume, nodes, afterMs, goneForMs, nowMs } = view
  const home = goneHome(volume, nodes)
  if (home === undefined || afterMs(claim) === undefined) return undefined
  if (whyNotAutomatic(view) !== undefined || isResting(claim, nowMs)) return { againAfterMs: lookAgainMs }
  const isOff = nodes.some((node) => node.metadata.name === home && isShutDown(node))
  const dueMs = Math.max(isOff ? shutDownLeastMs : 0, ...[view, ...besides(view)].map((one) => afterMs(one.claim) ?? 0))
  const leftMs = dueMs - goneForMs(home)
  if (leftMs > 0) return { againAfterMs: leftMs }
  return {
    step: {
      kind: 'claim',
      annotations: asking({ volume: volume.metadata.name ?? '', source: newest, because: 'peer-loss' }),
    },
    tell: warn(
      'ComingBack',
      `The node ${home} is gone for longer than the claim waits: it starts from its copy of ${newestCopy(volume)?.at}.`,
    ),
  }
}

/** The other claims of its Pods on the same peer. */
const besides = ({ siblings, volume }: ReplacingView): readonly Sibling[] =>
  siblings.filter((one) => homeOf(one.volume) === homeOf(volume))

/** Whether more than a third of all peers, and more than one, went together with this one. */
function isWave(home: string, nodes: readonly Node[]): boolean {
  const wentMs = (node: Node | undefined): number =>
    timeMs(node?.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime) ?? Number.NaN
  const homeMs = wentMs(nodes.find(({ metadata }) => metadata.name === home))
  const together = nodes.filter((node) => isUnreachable(node) && Math.abs(wentMs(node) - homeMs) <= togetherMs)
  return together.length > 1 && together.length * 3 > nodes.length
}
