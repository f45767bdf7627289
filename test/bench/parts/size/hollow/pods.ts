// What a hollow machine does about its Pods: it runs nothing, and writes what a kubelet writes about a Pod that starts at once.
import { type Clock, delay, timestamp } from '../../../../../node/base/clock.ts'
import type { Logger } from '../../../../../node/base/logger.ts'
import { noMetrics } from '../../../../../node/base/metrics.ts'
import type { Client } from '../../../../../node/client/client.ts'
import { ifNotFound } from '../../../../../node/client/errors.ts'
import { createEventRecorder, referenceTo } from '../../../../../node/client/event-recorder.ts'
import { Informer } from '../../../../../node/client/informer.ts'
import { pods } from '../../../../../node/client/resource-types.ts'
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

const againMs = 1_000
const told = [['Pulled', `Container image "${image}" already present on machine`], ['Created', 'Container created'], ['Started', 'Container started']] as const

/** Follows the Pods of this Node from now on. Those without an owner only fill the cluster: of them it writes the last status alone. */
export function reportPods(deps: PodsDeps, nodeName: string, hostIP: string): void {
  const { client, clock, logger } = deps
  const events = createEventRecorder({ ...deps, metrics: noMetrics }, 'kubelet', nodeName)
  const own = new Informer(deps, pods, { narrow: { fieldSelector: `spec.nodeName=${nodeName}` }, fromLocalCopy: true })
  /** The last octet of each Pod's address, by uid. */
  const hosts = new Map<string | undefined, number>()
  const reporting = new Set<string | undefined>()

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
      for (const [reason, message] of told) events.event(referenceTo(pods, pod, 'spec.containers{main}'), 'Normal', reason, message)
    }
    const podIP = range.replace(/\d+\/\d+$/, String(hosts.get(uid)))
    own.assume(await write(pod, runningStatus(hostIP, podIP, timestamp(clock.wallMs()))))
  }

  const untilReported = async (pod: Pod): Promise<void> => {
    for (;;) {
      try {
        return await report(pod).catch(ifNotFound(undefined))
      } catch (error) {
        logger.warn('the status of a Pod will be written again', { error })
        await delay(clock, againMs)
      }
    }
  }

  own.onChange(({ kind, object }) => {
    const { uid, name = '', namespace, deletionTimestamp } = object.metadata
    if (kind === 'deleted' || reporting.has(uid)) return
    if (deletionTimestamp === undefined && isPodReady(object)) return
    reporting.add(uid)
    const work = deletionTimestamp === undefined ? untilReported(object) : client.resource(pods).delete(name, namespace, { uid, gracePeriodSeconds: 0 }).catch(ifNotFound(undefined))
    void work.catch((error: unknown) => logger.warn('a Pod could not be deleted', { error })).finally(() => reporting.delete(uid))
  })
  own.start()
}
