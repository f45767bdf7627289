// What a hollow machine does about its Pods: it runs nothing, and writes what a kubelet writes about a Pod that starts
// at once.
import { type Clock, timestamp } from '../../../../../node/base/clock.ts'
import type { Logger } from '../../../../../node/base/logger.ts'
import { noMetrics } from '../../../../../node/base/metrics.ts'
import { WorkQueue, type WorkResult } from '../../../../../node/base/work-queue.ts'
import type { Client } from '../../../../../node/client/client.ts'
import { ifNotFound } from '../../../../../node/client/errors.ts'
import { createEventRecorder, referenceTo } from '../../../../../node/client/event-recorder.ts'
import { Informer } from '../../../../../node/client/informer.ts'
import { keyOf } from '../../../../../node/client/object-cache.ts'
import { pods } from '../../../../../node/client/resource-types.ts'
import { syncBackOffMostMs } from '../../../../../node/kubelet/limits.ts'
import type { Node, Pod, PodStatus } from '../../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../../node/objects/pods/lifecycle.ts'
import type { Random } from '../../../../../protocol/base/random.ts'
import { image, runningStatus, startingStatus } from './objects.ts'

export interface PodsDeps {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly node: () => Node | undefined
}

/** As a kubelet: all Pods at once, each with its own back-off. */
const queueLimits = { capacity: 1_000, concurrency: 110, backoffBaseMs: 200, backoffMostMs: syncBackOffMostMs }
const told = [
  ['Pulled', `Container image "${image}" already present on machine`],
  ['Created', 'Container created'],
  ['Started', 'Container started'],
] as const

/**
 * Follows the Pods of this Node from now on. Those without an owner only fill the cluster: of them it writes the last
 * status alone.
 */
export function reportPods(deps: PodsDeps, nodeName: string, hostIP: string): void {
  const { client, clock, logger } = deps
  const events = createEventRecorder({ ...deps, metrics: noMetrics }, 'kubelet', nodeName)
  const own = new Informer(deps, pods, { narrow: { fieldSelector: `spec.nodeName=${nodeName}` }, fromLocalCopy: true })
  /** The last octet of each Pod's address, by uid. */
  const hosts = new Map<string | undefined, number>()

  const write = (pod: Pod, status: PodStatus): Promise<Pod> =>
    client.resource(pods).patch(pod.metadata.name ?? '', pod.metadata.namespace, { status }, { subresource: 'status' })

  const report = async (pod: Pod): Promise<void> => {
    const { uid, ownerReferences } = pod.metadata
    const range = deps.node()?.spec?.podCIDR
    if (range === undefined) throw new Error('the Node has no addresses for Pods yet')
    const isNew = !hosts.has(uid)
    if (isNew) hosts.set(uid, hosts.size + 2)
    if (isNew && ownerReferences !== undefined) {
      await write(pod, startingStatus(hostIP, timestamp(clock.wallMs())))
      for (const [reason, message] of told)
        events.event(referenceTo(pods, pod, 'spec.containers{main}'), 'Normal', reason, message)
    }
    const podIP = range.replace(/\d+\/\d+$/, String(hosts.get(uid)))
    own.assume(await write(pod, runningStatus(hostIP, podIP, timestamp(clock.wallMs()))))
  }

  const run = async (key: string): Promise<WorkResult> => {
    const pod = own.cache.get(key)
    if (pod === undefined) return {}
    const { uid, name = '', namespace, deletionTimestamp } = pod.metadata
    if (deletionTimestamp !== undefined) {
      await client.resource(pods).delete(name, namespace, { uid, gracePeriodSeconds: 0 }).catch(ifNotFound(undefined))
    } else if (!isPodReady(pod)) await report(pod).catch(ifNotFound(undefined))
    return {}
  }

  const failed = (pod: string, error: unknown): void => logger.warn('a Pod will be written again', { pod, error })
  const queue = new WorkQueue({ clock, run, failed }, queueLimits)
  own.onChange(({ object }) => queue.add(keyOf(object)))
  own.start()
}
