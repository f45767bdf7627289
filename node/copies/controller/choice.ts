// Which peers hold the copies of a volume. A first copy is a whole one, so a holder stays unless there is a reason: it
// has left, has no room, has failed for long, or the volume has no copy in another site and could have one. Witnesses
// have no Node, and hold nothing. Pure.
import type { Node } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { zoneLabel } from '../../objects/node-address.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { quantity, quantityUnits } from '../../objects/quantity.ts'
import { timeMs } from '../../objects/times.ts'
import type { CopyFailure } from '../model/record.ts'
import { holderPatienceMs, holderPatienceTries } from '../limits.ts'

export interface ChoiceView {
  /** The volume's own peer. */
  readonly home: string
  readonly wanted: number
  /** The peers that hold its copies now. */
  readonly present: readonly string[]
  readonly avoided: readonly string[]
  readonly failures: readonly CopyFailure[]
  /** Whether a peer has a whole copy of the volume. */
  readonly hasCopy: (node: string) => boolean
  /** Of the volume, as far as known. */
  readonly sizeBytes: number
  readonly nodes: readonly Node[]
  /** Of how many other volumes a peer holds copies. */
  readonly load: (node: string) => number
  readonly nowMs: number
}

export interface Choice {
  readonly holders: readonly string[]
  /** Those that were replaced because they fail. */
  readonly givenUp: readonly string[]
}

const nameOf = (node: Node): string => node.metadata.name ?? ''
const zoneOf = (node: Node | undefined): string => node?.metadata.labels?.[zoneLabel] ?? ''
const hasCondition = (node: Node, type: string): boolean =>
  node.status?.conditions?.some((one) => one.type === type && one.status === 'True') === true

/** Whether the peer can begin to hold a copy now. */
function isFit(node: Node, { avoided, sizeBytes }: ChoiceView): boolean {
  const disk = node.status?.capacity?.['ephemeral-storage']
  const hasRoom =
    !hasCondition(node, 'DiskPressure') && (disk === undefined || quantityUnits(quantity(disk)) > sizeBytes)
  const isWell = hasCondition(node, 'Ready') && !isUnreachable(node) && node.spec?.unschedulable !== true
  return isWell && hasRoom && !avoided.includes(nameOf(node))
}

function isFailing(node: Node, { failures, hasCopy, nowMs }: ChoiceView): boolean {
  const failure = failures.find(({ holder }) => holder === nameOf(node))
  if (isUnreachable(node) && !hasCopy(nameOf(node))) return true
  if (failure === undefined || failure.kind === 'volume' || failure.tries < holderPatienceTries) return false
  return failure.kind === 'full' || nowMs - (timeMs(failure.since) ?? nowMs) >= holderPatienceMs
}

/** The holders that the volume is to have; fewer than wanted if there are no more. */
export function chooseHolders(view: ChoiceView): Choice {
  const { home, wanted, present, nodes, hasCopy, load } = view
  const homeZone = zoneOf(nodes.find((node) => nameOf(node) === home))
  const isFar = (node: Node): boolean => homeZone !== '' && zoneOf(node) !== '' && zoneOf(node) !== homeZone
  const others = nodes.filter((node) => nameOf(node) !== home)
  const holding = present.flatMap((name) => others.filter((node) => nameOf(node) === name))
  const failing = holding.filter((node) => isFailing(node, view))
  const working = holding.filter((node) => !failing.includes(node))
  const candidates = others
    .filter((node) => !holding.includes(node) && isFit(node, view))
    .sort(
      (a, b) =>
        Number(hasCopy(nameOf(b))) - Number(hasCopy(nameOf(a))) ||
        Number(isGuestNode(a)) - Number(isGuestNode(b)) ||
        load(nameOf(a)) - load(nameOf(b)) ||
        (nameOf(a) < nameOf(b) ? -1 : 1),
    )
  // One in another site comes first. One that fails is better than none: it may come back.
  const far = [...working, ...candidates].filter(isFar).slice(0, 1)
  const chosen = [...new Set([...far, ...working, ...candidates, ...failing])].slice(0, wanted)
  return {
    holders: chosen.map(nameOf).sort(),
    givenUp: failing.filter((node) => !chosen.includes(node)).map(nameOf),
  }
}
