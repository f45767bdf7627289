// Which Nodes are guests: machines that run Pods and are not trusted with more. They serve neither the API nor
// Ingresses and Gateways, and answer for no load balancer address. And which are followers: these do all that, but pass
// the API on to a machine that holds the state.
import type { Node } from './generated/core-v1.ts'

/** Label of a Node whose machine is a guest; its value is `true`. */
export const guestLabel = 'shoal.dev/guest'

/** Label of a Node whose machine is a follower just now; its value is `true`. */
export const followerLabel = 'shoal.dev/follower'

export const isGuestNode = (node: Node | undefined): boolean => node?.metadata.labels?.[guestLabel] === 'true'

/** Whether the machine of a Node with these labels holds the state, and so answers the API itself. */
export const holdsState = (labels: { readonly [name: string]: unknown } | undefined): boolean =>
  labels?.[guestLabel] !== 'true' && labels?.[followerLabel] !== 'true'

/** The Nodes that serve whoever comes from outside. */
export const withoutGuests = (nodes: readonly Node[]): readonly Node[] => nodes.filter((node) => !isGuestNode(node))

/** Names of the guests. */
export const guestsIn = (nodes: readonly Node[]): ReadonlySet<string> =>
  new Set(nodes.filter(isGuestNode).map((node) => node.metadata.name ?? ''))
