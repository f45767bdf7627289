// What a peer does before it goes for good: no new Pods, its Pods ended so that others replace them, its Node gone. What
// cannot end in time is left to the others, who replace it when the Node is gone. Unless it is forced, `shoal leave` has
// moved the Pods by then (drain/steps.ts).
import type { Client } from '../client/client.ts'
import { ifNotFound } from '../client/errors.ts'
import { nodes, pods } from '../client/resource-types.ts'
import { type Clock, delay } from '../base/clock.ts'
import type { DrainReport } from '../base/control.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { untoleratedTaint } from '../objects/pods/tolerations.ts'
import type { Kubelet } from '../kubelet/types.ts'
import { peerHoldsVolumes } from './errors.ts'
import { dismissTimeoutMs, drainPollMs, drainTimeoutMs } from './limits.ts'
import type { DrainRequest } from './routes.ts'

/** Keeps away what a cordon does not: the Pods of DaemonSets come to cordoned nodes. */
const leavingTaint = { key: 'shoal.dev/leaving', effect: 'NoExecute' }

/** A Pod that tolerates even this comes back as long as there is a Node; it ends when the kubelet is dismissed. */
const comesBack = (pod: Pod): boolean => untoleratedTaint(pod, [leavingTaint], ['NoExecute']) === undefined

const podsOf = async (client: Client, node: string): Promise<readonly Pod[]> => (await client.resource(pods).list({ fieldSelector: `spec.nodeName=${node}` })).items

/** One step of the drain that moves the node's Pods. Its code is loaded with the first. */
export async function takeDrainStep(client: Client, clock: Clock, node: string, request: DrainRequest): Promise<DrainReport> {
  const { drainStep } = await import('./drain/steps.ts')
  return drainStep(client, clock, node, request)
}

/** Completes a step on the node that leaves. Throws SHOAL_PEER_HOLDS_VOLUMES and SHOAL_PEER_HOLDS_IMAGES. */
export async function withDataSafe(
  node: string, request: DrainRequest, report: DrainReport, handOverImages: () => Promise<void>,
): Promise<DrainReport> {
  const { claims = [], obstacles = [] } = report
  if (claims.length > 0) throw peerHoldsVolumes.make({ peer: node, claims })
  if (request.step === 'check' && obstacles.length === 0) await handOverImages()
  return report
}

/** Cordons the node and has its Pods ended. */
export async function closeNode(client: Client, node: string): Promise<void> {
  // Taints merge by their key: those that the node has stay.
  const closed = { spec: { unschedulable: true, taints: [leavingTaint] } }
  await client.resource(nodes).patch(node, undefined, closed, { patchType: 'application/strategic-merge-patch+json' }).catch(ifNotFound(undefined))
  await Promise.all((await podsOf(client, node)).map(({ metadata }) => client.resource(pods).delete(metadata.name ?? '', metadata.namespace).catch(ifNotFound(undefined))))
}

/** Whether that was begun. */
export async function isClosed(client: Client, node: string): Promise<boolean> {
  const found = await client.resource(nodes).get(node).catch(ifNotFound(undefined))
  return found === undefined || (found.spec?.taints ?? []).some(({ key }) => key === leavingTaint.key)
}

/** Whether Pods are still there that will be gone in a moment. */
export const hasLeavingPods = async (client: Client, node: string): Promise<boolean> => (await podsOf(client, node)).some((pod) => !comesBack(pod))

/** Cordons the node, ends its Pods, and resolves when they are gone or time is up. */
export async function drain(client: Client, node: string, clock: Clock): Promise<void> {
  await closeNode(client, node)
  const deadlineMs = clock.bootMs() + drainTimeoutMs
  while (await hasLeavingPods(client, node) && clock.bootMs() < deadlineMs) await delay(clock, drainPollMs)
}

/** Ends whatever still runs here, and resolves when nothing does or time is up: nobody would end it later. */
export async function endRest(kubelet: Pick<Kubelet, 'dismiss'>, clock: Clock): Promise<void> {
  const limit = Promise.withResolvers<void>()
  const timer = clock.after(dismissTimeoutMs, limit.resolve)
  await Promise.race([kubelet.dismiss(), limit.promise])
  timer.cancel()
}

/** Takes the Node out of the API. */
export async function forgetNode(client: Client, node: string): Promise<void> {
  await client.resource(nodes).delete(node).catch(ifNotFound(undefined))
}
