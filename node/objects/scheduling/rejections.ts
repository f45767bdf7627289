// The reasons for which the scheduler passes over a Node, as values. A Pod's condition holds them as Kubernetes'
// sentences, so both directions are here: the scheduler writes a value, and `shoal why` gets the same value back. Pure.

/** The reasons that Kubernetes' scheduler does not have. */
export const ownRejections = {
  suspected: 'node(s) were suspected to be down',
  userNamespaces: "node(s) didn't support user namespaces",
  imageVolumes: "node(s) didn't support image volumes",
  groupsPolicy: "node(s) didn't support supplementalGroupsPolicy Strict",
} as const

/** The sentence of each reason without parameters. Nodes of other versions read them, so they never change. */
export const rejectionTexts = {
  ...ownRejections,
  cordoned: 'node(s) were unschedulable',
  nodeAffinity: "node(s) didn't match Pod's node affinity/selector",
  hostPorts: "node(s) didn't have free ports for the requested pod ports",
  tooManyPods: 'Too many pods',
  volumeElsewhere: 'node(s) had volume node affinity conflict',
  podAffinity: "node(s) didn't match pod affinity rules",
  antiAffinity: "node(s) didn't match pod anti-affinity rules",
  othersAntiAffinity: "node(s) didn't satisfy existing pods anti-affinity rules",
  spread: "node(s) didn't match pod topology spread constraints",
  spreadLabel: "node(s) didn't match pod topology spread constraints (missing required label)",
} as const

type PlainKind = keyof typeof rejectionTexts

/** `other` is what a driver of devices, another scheduler or a later version says. */
export type NodeRejection =
  | { readonly kind: PlainKind }
  | { readonly kind: 'insufficient'; readonly resource: string }
  | { readonly kind: 'taint'; readonly key: string; readonly value: string }
  | { readonly kind: 'other'; readonly text: string }

/** A reason, and the number of Nodes to which it applies. */
export type CountedRejection = NodeRejection & { readonly nodes: number }

/** The sentence for a Pod's condition. */
export function rejectionText(rejection: NodeRejection): string {
  if (rejection.kind === 'insufficient') return `Insufficient ${rejection.resource}`
  if (rejection.kind === 'taint') return `node(s) had untolerated taint {${rejection.key}: ${rejection.value}}`
  return rejection.kind === 'other' ? rejection.text : rejectionTexts[rejection.kind]
}

const isPlainKind = (name: string): name is PlainKind => name in rejectionTexts
const plainKinds = Object.keys(rejectionTexts).filter(isPlainKind)

/** The reverse of `rejectionText`. */
export function readRejection(text: string): NodeRejection {
  const kind = plainKinds.find((one) => rejectionTexts[one] === text)
  if (kind !== undefined) return { kind }
  const [, resource] = /^Insufficient (.+)$/.exec(text) ?? []
  if (resource !== undefined) return { kind: 'insufficient', resource }
  const [, key, value = ''] = /^node\(s\) had untolerated taint \{(.+): (.*)\}$/.exec(text) ?? []
  return key === undefined ? { kind: 'other', text } : { kind: 'taint', key, value }
}

/**
 * Reads `0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: …`. Empty if the Pod
 * was refused before any Node was looked at.
 */
export function rejectionsIn(message: string): readonly CountedRejection[] {
  const [, reasons = ''] = /^0\/\d+ nodes are available: (\d+ .*?)\.(?: preemption: .*)?$/s.exec(message) ?? []
  return reasons.split(/, (?=\d+ )/).flatMap((part) => {
    const [, nodes, text] = /^(\d+) (.*)$/s.exec(part) ?? []
    return text === undefined ? [] : [{ ...readRejection(text), nodes: Number(nodes) }]
  })
}
