// Why Pods do not run: what each says of itself (pods/why.ts), and behind that its claims, the room on Nodes, and its
// own Node. Pods that fail in the same way are explained once. Pure.
import { broken, waiting } from '../base/findings/finding.ts'
import type { ContainerStatus, Pod } from '../objects/generated/core-v1.ts'
import { hostPorts } from '../objects/pods/host-ports.ts'
import { isPodActive, isPodReady, isPodTerminal, podCondition } from '../objects/pods/lifecycle.ts'
import { allowsNode } from '../objects/pods/node-match.ts'
import { oneOffLabel } from '../objects/pods/projects.ts'
import { whyPod as ownCauses } from '../objects/pods/why.ts'
import { claimsOf } from '../objects/volumes/claims.ts'
import { hasLasted, isWell, leadingTo, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { whyClaimUnusable } from './claim.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import {
  longestDeletionMs,
  longestSettlingMs,
  longestStartMs,
  longestUnreadyMs,
  mostPodsExplained,
  recentRestartMs,
} from './limits.ts'
import { takenPortCauses } from './network/ports.ts'
import { whyNode } from './node.ts'
import { placementCauses } from './placement.ts'
import { inabilityCauses, resizeNotes } from './pod-wishes.ts'
import { egressNotes } from './policy.ts'
import { listed } from './words.ts'
import type { World } from './world.ts'

const statusesOf = ({ status }: Pod): readonly ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

function claimCauses(pod: Pod, world: World): readonly Cause[] {
  return claimsOf(pod).flatMap(({ name, isEphemeral }) => {
    const claim = world.get(kinds.claims, pod.metadata.namespace ?? '', name)
    if (claim === 'hidden') return []
    if (claim === 'missing')
      return [
        isEphemeral
          ? waiting('claim-pending', `Its volume claim ${name} is being created`)
          : broken('claim-missing', `Its volume claim ${name} does not exist`, 'Create it, or correct claimName.'),
      ]
    const answer = whyClaimUnusable(claim, world)
    return isWell(answer) ? [] : [leadingTo('claim-failing', `It waits for its volume claim ${name}`, [answer])]
  })
}

/** What a Pod says of itself is out of date if its Node is not heard of. */
function nodeCauses(name: string | undefined, world: World): readonly Cause[] {
  const node = name === undefined ? 'hidden' : world.get(kinds.nodes, '', name)
  if (node === 'hidden') return []
  if (node === 'missing')
    return [broken('node-missing', `Its Node ${name} does not exist`, 'Correct nodeName, or leave it out.')]
  const isReady = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true
  return isReady ? [] : [leadingTo('node-failing', `Its Node ${name} is not Ready`, [whyNode(node, world)])]
}

/** If only one Node suits the Pod, the scheduler's reasons against the others are beside the point. */
function pinnedNodeCauses(pod: Pod, world: World): readonly Cause[] {
  const [only, other] = (world.list(kinds.nodes) ?? []).filter((node) => allowsNode(pod, node))
  return other === undefined ? nodeCauses(only?.metadata.name, world) : []
}

function unplacedCauses(pod: Pod, world: World): readonly Cause[] {
  const gates = (pod.spec?.schedulingGates ?? []).map(({ name }) => name)
  if (gates.length > 0)
    return [
      waiting(
        'pod-unscheduled',
        `It is held by the scheduling gate ${listed(gates)}`,
        'The controller that added the gate has to remove it.',
      ),
    ]
  const claims = claimCauses(pod, world)
  if (claims.length > 0) return claims
  const refusal = podCondition(pod, 'PodScheduled')
  if (refusal?.status === 'False') {
    const ofNode = pinnedNodeCauses(pod, world)
    if (ofNode.length > 0) return ofNode
    const isLasting = hasLasted(refusal.lastTransitionTime, longestSettlingMs, world.nowMs)
    return placementCauses(pod, refusal.message ?? '', world).map((cause) =>
      isLasting ? cause : { ...cause, severity: 'waiting' },
    )
  }
  const { schedulerName = 'default-scheduler' } = pod.spec ?? {}
  if (schedulerName === 'default-scheduler')
    return [waiting('pod-unscheduled', 'The scheduler has not processed it yet')]
  return [
    waiting(
      'pod-unscheduled',
      `It waits for the scheduler ${schedulerName}`,
      'Check that it is running. Without schedulerName the cluster places the Pod itself.',
    ),
  ]
}

function placedCauses(pod: Pod, world: World): readonly Cause[] {
  const own = (): readonly Cause[] => {
    const inabilities = pod.metadata.deletionTimestamp === undefined ? inabilityCauses(pod) : []
    return inabilities.length > 0
      ? inabilities
      : [...ownCauses(pod, world.eventsOf(pod, 'Killing'), world.nowMs), ...resizeNotes(pod)]
  }
  if (isPodTerminal(pod) || isPodReady(pod)) return own()
  const ofNode = nodeCauses(pod.spec?.nodeName, world)
  const isStarting = pod.status?.phase !== 'Running' && pod.metadata.deletionTimestamp === undefined
  // A Pod stays with its volume on a machine that is gone. The claim names that machine, and the ways out.
  const ofClaims = isStarting || ofNode.length > 0 ? claimCauses(pod, world) : []
  if (ofClaims.length > 0) return ofClaims
  if (ofNode.length > 0) return ofNode
  const causes = own()
  if (isWell({ causes })) return [waiting('pod-starting', 'It is starting, with no known problem.'), ...causes]
  const hasRun = causes.some(({ container }) => container !== undefined)
  return hasRun ? [...causes, ...egressNotes(pod, world)] : causes
}

/** Whether the Pod has waited for longer than what passes by itself takes. */
function isOverdue(pod: Pod, nowMs: number): boolean {
  const { metadata, status } = pod
  if (metadata.deletionTimestamp !== undefined) return hasLasted(metadata.deletionTimestamp, longestDeletionMs, nowMs)
  if (status?.phase === 'Running')
    return hasLasted(podCondition(pod, 'Ready')?.lastTransitionTime, longestUnreadyMs, nowMs)
  return hasLasted(metadata.creationTimestamp, longestStartMs, nowMs)
}

function causesOf(pod: Pod, world: World): readonly Cause[] {
  const held = finalizerCauses(kinds.pods, pod, world.nowMs)
  if (held.length > 0) return held
  const isUnplaced =
    pod.spec?.nodeName === undefined && pod.metadata.deletionTimestamp === undefined && !isPodTerminal(pod)
  const causes = isUnplaced ? unplacedCauses(pod, world) : placedCauses(pod, world)
  return isOverdue(pod, world.nowMs)
    ? causes.map((cause) => (cause.severity === 'waiting' ? { ...cause, severity: 'broken' } : cause))
    : causes
}

const hostPortCauses = (pod: Pod, world: World): readonly Cause[] =>
  isPodActive(pod) && hostPorts(pod).length > 0 ? takenPortCauses(pod, world) : []

/** One Pod. */
export const whyPod = (pod: Pod, world: World): Answer => ({
  subject: subjectOf(kinds.pods, pod),
  causes: [...hostPortCauses(pod, world), ...causesOf(pod, world)],
  well: isPodTerminal(pod) ? 'It has completed.' : 'It is Ready.',
})

/** Whether a Pod is worth an explanation, by its status alone. */
function isSuspect(pod: Pod, nowMs: number): boolean {
  if (pod.metadata.deletionTimestamp !== undefined) return isOverdue(pod, nowMs)
  if (pod.status?.phase === 'Succeeded') return false
  // The Pod of `shoal run` is never Ready, so that it gets no requests.
  if (pod.status?.phase === 'Running' && pod.metadata.labels?.[oneOffLabel] !== undefined) return false
  const wasRestarted = ({ restartCount, state }: ContainerStatus): boolean =>
    restartCount > 0 && state?.running !== undefined && !hasLasted(state.running.startedAt, recentRestartMs, nowMs)
  return !isPodReady(pod) || statusesOf(pod).some(wasRestarted)
}

/**
 * Equal for Pods that fail in the same way. Those that crash go round through several states, and are alike in how they
 * ended.
 */
function symptomOf(pod: Pod): string {
  const containers = statusesOf(pod).map(({ name, image, ready, state, lastState }) => {
    const ended = state?.terminated ?? lastState?.terminated
    return [name, image, ended === undefined ? [ready, state?.waiting?.reason] : [ended.exitCode, ended.reason]]
  })
  const { metadata, status } = pod
  const claims = claimsOf(pod).map(({ name }) => name)
  return JSON.stringify([
    metadata.deletionTimestamp === undefined,
    status?.reason,
    podCondition(pod, 'PodScheduled')?.message,
    claims,
    containers,
  ])
}

/**
 * The Pods of one workload or Service that are not well: one answer for each way in which they fail, the broken ones
 * first.
 */
export function whyPods(pods: readonly Pod[], world: World): readonly Answer[] {
  // Those that are down now have most to tell.
  const suspects = pods
    .filter((pod) => isSuspect(pod, world.nowMs) || hostPortCauses(pod, world).length > 0)
    .sort((a, b) => Number(isPodReady(a)) - Number(isPodReady(b)))
  const groups = [...Map.groupBy(suspects, symptomOf).values()]
  const answers = groups.slice(0, mostPodsExplained).flatMap(([first, ...others]): readonly Answer[] => {
    return first === undefined
      ? []
      : [{ ...whyPod(first, world), alike: others.map((pod) => subjectOf(kinds.pods, pod)) }]
  })
  const isBroken = ({ causes }: Answer): number => Number(causes.some(({ severity }) => severity === 'broken'))
  return answers.filter((answer) => !isWell(answer)).sort((a, b) => isBroken(b) - isBroken(a))
}
