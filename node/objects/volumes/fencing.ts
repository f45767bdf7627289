// When the cluster may give up a volume by itself, and start its Pods elsewhere: only if they are fenced, and if the
// other machines can tell that its machine is dead. Pure.
import type { Node, PersistentVolume } from '../generated/core-v1.ts'
import { isGuestNode } from '../guest-nodes.ts'
import { isOnInternet, zoneAnnotation, zoneOf } from '../node-address.ts'

/**
 * On a volume: Pods may write to it without a lease. It is set before any of them is tied, and outlives them, since a
 * Pod that is deleted while its machine is cut off runs on.
 */
export const unfencedAnnotation = 'shoal.dev/unfenced'

/** Whether Pods may go on writing to the volume while its machine is cut off. */
export function isUnfenced(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[unfencedAnnotation] !== undefined
}

/** Where a machine stands. */
export interface Place {
  readonly name: string | undefined
  readonly isGuest: boolean
  readonly isPublic: boolean
  readonly site: string | undefined
}

/** The place of a Node. The site that its kubelet has found comes first: people may label one home as several zones. */
export function placeOf(node: Node): Place {
  const { name, annotations } = node.metadata
  const site = annotations?.[zoneAnnotation] ?? zoneOf(node)
  return { name, site, isGuest: isGuestNode(node), isPublic: isOnInternet(node) }
}

/**
 * The name of the only public machine, if all others stand behind one line: they cannot tell its death from the loss
 * of that line. Guests do not count, since they neither vote nor serve visitors.
 */
export function lonePublicMachine(nodes: readonly Node[]): string | undefined {
  const trusted = nodes.map(placeOf).filter(({ isGuest }) => !isGuest)
  const [server, ...moreServers] = trusted.filter(({ isPublic }) => isPublic)
  const sites = new Set(trusted.filter(({ isPublic }) => !isPublic).flatMap(({ site }) => site ?? []))
  return moreServers.length === 0 && sites.size <= 1 ? server?.name : undefined
}

/** Why the volumes of that machine stay on it, for people. */
export function oneLineReason(server: string): string {
  return `${server} is the only public machine, and machines behind one line cannot tell if it or their line is down`
}

/** What people are told of a setting that this rule overrides. `override` is how they would write `oneLineSetting`. */
export function oneLineWarning(server: string, override: string): string {
  const remedy = `Use \`shoal volume recover\` if it is lost, or set ${override} and risk losing recent writes`
  return `has no effect for a volume on ${server}: ${oneLineReason(server)}. ${remedy}`
}

/** What people are told who go on without a machine. */
export function cutOffWarning(machine: string): string {
  return `If ${machine} is only cut off, its Pods may still be writing to their volumes: switch it off if you can.`
}
