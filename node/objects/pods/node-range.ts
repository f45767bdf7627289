// The part of the cluster's range of Pods that one Node gets. Pure.
import { addressRange, contains, plainNetwork } from '../address-ranges.ts'

/** The length of its prefix. */
export const nodeRangeBits = 24

/** How many Nodes the cluster's range of Pods has room for. */
export const nodesMost = (pods: string): number => 2 ** (nodeRangeBits - Number(pods.split('/')[1]))

/** Whether a Node may have this range. It must be in its one plain form: by that text a range is known to be taken. */
export function isNodeRange(podCidr: string, pods: string): boolean {
  const own = addressRange(podCidr)
  const all = addressRange(pods)
  if (own === undefined || all === undefined) return false
  const isPlain = plainNetwork(podCidr) === podCidr && podCidr.endsWith(`/${nodeRangeBits}`)
  return isPlain && contains([all], own.first) && contains([all], own.last)
}
