// Why no Node takes a Pod. The scheduler has decided that, and its reasons are given their numbers here: what
// the Pod asks for and what is free, which labels, taints and ports are meant. Pure.
import { broken } from '../base/findings/finding.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { isPodTerminal } from '../objects/pods/lifecycle.ts'
import { allowsNode } from '../objects/pods/node-match.ts'
import { amountsOf, podRequests } from '../objects/pods/requests.ts'
import { taintNotReady, taintUnreachable, taintUnschedulable, untoleratedTaint } from '../objects/pods/tolerations.ts'
import { placingRemedy, remedyFor } from '../objects/pods/placing-remedies.ts'
import { type CountedRejection, rejectionsIn, rejectionText } from '../objects/scheduling/rejections.ts'
import type { Cause } from './answer.ts'
import { kinds } from './kinds.ts'
import { amountText, counted, firstLines, labelsText } from './words.ts'
import { oncePerWorld } from './world.ts'
import type { World } from './world.ts'

const unschedulable = (what: string, remedy: string): Cause => broken('pod-unschedulable', what, remedy)

interface Room {
  readonly node: string
  readonly all: number
  readonly free: number
}

/** What the Pods on each Node reserve; undefined if they are hidden. */
const reservedIn = oncePerWorld((world) => {
  const pods = world.list(kinds.pods)
  if (pods === undefined) return undefined
  const reserved = new Map<string, number>()
  for (const pod of pods.filter((one) => one.spec?.nodeName !== undefined && !isPodTerminal(one))) {
    for (const [resource, amount] of podRequests(pod)) {
      const key = `${pod.spec?.nodeName} ${resource}`
      reserved.set(key, (reserved.get(key) ?? 0) + amount)
    }
  }
  return reserved
})

/**
 * What is left of a resource on the Nodes that would take the Pod otherwise, the roomiest first; empty if that is
 * hidden.
 */
function roomFor(pod: Pod, resource: string, world: World): readonly Room[] {
  const nodes = world.list(kinds.nodes)
  const reserved = nodes === undefined ? undefined : reservedIn(world)
  if (nodes === undefined || reserved === undefined) return []
  const isOpen = (node: Node): boolean =>
    node.spec?.unschedulable !== true &&
    allowsNode(pod, node) &&
    untoleratedTaint(pod, node.spec?.taints, ['NoSchedule', 'NoExecute']) === undefined
  const rooms = nodes.filter(isOpen).map(({ metadata: { name = '' }, status }): Room => {
    const all = amountsOf(status?.allocatable).get(resource) ?? 0
    const taken = reserved.get(`${name} ${resource}`) ?? 0
    return { node: name, all, free: Math.max(0, all - taken) }
  })
  return rooms.sort((a, b) => b.free - a.free)
}

function shortage(pod: Pod, resource: string, nodes: number, world: World): Cause {
  const wanted = podRequests(pod).get(resource) ?? 0
  const text = (amount: number): string => amountText(resource, amount)
  const asks = `it requests ${text(wanted)} ${resource === 'cpu' ? 'CPU' : `of ${resource}`}`
  const rooms = roomFor(pod, resource, world).filter(({ free }) => free < wanted)
  const [best] = rooms
  if (best === undefined)
    return unschedulable(
      `${asks}, which is more than is free on ${counted(nodes, 'Node')}`,
      remedyFor({ kind: 'insufficient', resource }),
    )
  const figures = firstLines(rooms.map(({ node, all, free }) => `${node}: ${text(free)} free of ${text(all)}`))
  const isTooLarge = rooms.every(({ all }) => all < wanted)
  const less = best.free === 0 ? 'Do without it' : `Request at most ${text(best.free)}`
  const remedy = `${less} in resources.requests, ${isTooLarge ? 'or add a node that has that much' : 'stop something else, or add a node'}.`
  return { ...unschedulable(`${asks}, and the most that is free is ${text(best.free)}`, remedy), figures }
}

const nodesAre = (nodes: number): string => counted(nodes, 'Node is', 'Nodes are')
const nodesHave = (nodes: number): string => counted(nodes, 'Node has', 'Nodes have')

function labelsWanted({ spec }: Pod): string {
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const choices = terms.map(({ matchExpressions = [], matchFields = [] }) =>
    [...matchExpressions, ...matchFields]
      .map(({ key, operator, values = [] }) => `${key} ${operator} ${values.join('|')}`.trim())
      .join(', '),
  )
  return [labelsText(spec?.nodeSelector ?? {}), choices.join(' or ')].filter((part) => part !== '').join(', ')
}

const notReady = (nodes: number): Cause =>
  unschedulable(`${nodesAre(nodes)} not Ready`, '`shoal why` without a name says which, and why.')
const cordoned = (nodes: number): Cause =>
  unschedulable(`${nodesAre(nodes)} cordoned`, '`kubectl uncordon NAME` opens a Node again.')

function taintCause(rejection: Extract<CountedRejection, { kind: 'taint' }>): Cause {
  const { nodes, key, value } = rejection
  if (key === taintUnreachable || key === taintNotReady) return notReady(nodes)
  if (key === taintUnschedulable) return cordoned(nodes)
  const taint = value === '' ? key : `${key}=${value}`
  return unschedulable(`${nodesHave(nodes)} the taint ${taint}, which it does not tolerate`, remedyFor(rejection))
}

const hostPortsOf = ({ spec }: Pod): readonly number[] =>
  (spec?.containers ?? []).flatMap(({ ports = [] }) => ports).flatMap(({ hostPort }) => hostPort ?? [])

function causeOf(pod: Pod, rejection: CountedRejection, world: World): Cause {
  const { nodes, kind } = rejection
  const remedy = remedyFor(rejection)
  if (kind === 'insufficient') return shortage(pod, rejection.resource, nodes, world)
  if (kind === 'taint') return taintCause(rejection)
  if (kind === 'suspected') return notReady(nodes)
  if (kind === 'cordoned') return cordoned(nodes)
  if (kind === 'tooManyPods') return unschedulable(`${nodesHave(nodes)} as many Pods as a Node may have`, remedy)
  if (kind === 'nodeAffinity')
    return unschedulable(
      `it requires ${labelsWanted(pod)}, which ${counted(nodes, 'Node lacks', 'Nodes lack')}`,
      'Change its nodeSelector or affinity, or label a Node.',
    )
  if (kind === 'hostPorts')
    return unschedulable(
      `its host port ${hostPortsOf(pod).join(' or ')} is taken on ${counted(nodes, 'Node')}`,
      'Choose another hostPort, do without one, or add a node.',
    )
  return unschedulable(rejectionText(rejection).replace(/^node\(s\)|^node/, counted(nodes, 'Node')), remedy)
}

/**
 * A cause for each reason that the scheduler gives. What is short comes first: those Nodes have passed every other
 * test.
 */
export function placementCauses(pod: Pod, message: string, world: World): readonly Cause[] {
  const rejections = rejectionsIn(message)
  if (rejections.length === 0) {
    const said = message.replace(/^0\/\d+ nodes are available: /, '').replace(/\.? preemption: .*/s, '')
    return [unschedulable(`No Node can take it: ${said}`, placingRemedy(said))]
  }
  const isShort = ({ kind }: CountedRejection): number => Number(kind === 'insufficient')
  const causes = rejections.toSorted((a, b) => isShort(b) - isShort(a)).map((one) => causeOf(pod, one, world))
  return causes.map((one, at) => ({
    ...one,
    cause: `${at === 0 ? 'No Node can take it:' : 'Besides,'} ${one.cause}`,
  }))
}
