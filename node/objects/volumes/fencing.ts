// When the cluster may give up a volume by itself, and start its Pods elsewhere: only if they are fenced, and if the
// other machines can tell that its machine is dead. Pure.
import type { PersistentVolume } from '../generated/core-v1.ts'

/**
 * On a volume: Pods may write to it without a lease. It is set before any of them is tied, and outlives them, since a
 * Pod that is deleted while its machine is cut off runs on.
 */
export const unfencedAnnotation = 'shoal.dev/unfenced'

/** Whether Pods may go on writing to the volume while its machine is cut off. */
export function isUnfenced(volume: PersistentVolume): boolean {
  return volume.metadata.annotations?.[unfencedAnnotation] !== undefined
}

/** Why the volumes of the `lonePublicMachine` stay on it, for people. */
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
