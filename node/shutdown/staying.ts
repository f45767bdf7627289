// Which Pods are not handed to other machines when theirs shuts down. A Pod that was deleted needs a quorum to be made
// anew; one that stays starts after the boot even if no other machine is there. Pure.
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { lonePublicMachine } from '../objects/node-address.ts'
import { isPodActive } from '../objects/pods/lifecycle.ts'
import { projectLabel } from '../objects/pods/projects.ts'
import { isTied } from '../objects/pods/tie.ts'

function applicationOf({ metadata }: Pod): string | undefined {
  const name = metadata.labels?.[projectLabel]
  return name === undefined ? undefined : `${metadata.namespace}/${name}`
}

/**
 * Of the Pods of one machine, those that gain little by moving: tied ones, the rest of their application, and all on
 * the only machine that visitors reach.
 */
export function stayingPods(pods: readonly Pod[], nodes: readonly Node[]): ReadonlySet<Pod> {
  const server = lonePublicMachine(nodes)
  const tied = pods.filter((pod) => isTied(pod) && isPodActive(pod))
  const applications = new Set(tied.flatMap((pod) => applicationOf(pod) ?? []))
  const isOnServer = (pod: Pod): boolean => server !== undefined && pod.spec?.nodeName === server
  return new Set(pods.filter((pod) => isTied(pod) || isOnServer(pod) || applications.has(applicationOf(pod) ?? '')))
}
