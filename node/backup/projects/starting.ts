// Starts a project of a backup on trial: clones it, waits until its Pods are ready, and removes it.
import { delay, timestamp } from '../../base/clock.ts'
import type { TrialStart } from '../../base/volume-status.ts'
import { ifNotFound } from '../../client/errors.ts'
import { daemonSets, deployments, namespaces, pods, statefulSets } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { isPodReady, podCondition } from '../../objects/pods/lifecycle.ts'
import { trialNotStarted } from './errors.ts'
import { trialNamespace } from '../model/report.ts'
import { fillingVolumes } from '../state/filling.ts'
import { volumesNamed } from '../state/objects.ts'
import { isClone } from '../state/transient.ts'
import { type ClonePlan, planClone } from './clone-plan.ts'
import { createClone, nodeFor } from './cloning.ts'
import { gapsOf, unintendedGaps } from './data.ts'
import { whyNoRoom } from './room.ts'
import { type ProjectParts, refuseIfAny, type SavedProject } from './saved.ts'

const lookMs = 2000
/** From when the volumes are filled. All services start at once, so some restart until their database is up. */
const startMinutes = 15
/** A container without a healthcheck is ready from its start until it crashes. */
const steadyMs = 20_000
const removalMs = 5 * 60_000

/** What such a trial needs of its node. */
export interface StartingParts extends ProjectParts {
  /** The /stats/summary of a node's kubelet, if it answers. */
  readonly summaryOf?: ((node: string) => Promise<JsonObject | undefined>) | undefined
}

/** Deletes the clone of a trial, if there is one, and waits a while for its room to be free. */
export async function removeTrial({
  client,
  store,
  clock,
}: Pick<ProjectParts, 'client' | 'store' | 'clock'>): Promise<void> {
  const resource = client.resource(namespaces)
  const untilMs = clock.bootMs() + removalMs
  while (clock.bootMs() < untilMs) {
    const present = await resource.get(trialNamespace).catch(ifNotFound(undefined))
    const hasVolumes = volumesNamed(store).some(({ spec }) => spec?.claimRef?.namespace === trialNamespace)
    if (present === undefined ? !hasVolumes : !isClone(present)) return
    if (present !== undefined && present.metadata.deletionTimestamp === undefined)
      await resource.delete(trialNamespace, undefined, { uid: present.metadata.uid })
    await delay(clock, lookMs)
  }
}

const podsIn = async ({ client }: ProjectParts, namespace: string): Promise<readonly Pod[]> =>
  (await client.resource(pods).list({ namespace })).items

/** Before the clone exists, its whole demand must fit. Afterwards the reserve must stay free. */
async function checkRoom(parts: StartingParts, project: string, plan: ClonePlan, isCreated: boolean): Promise<void> {
  const volumesByNode = Map.groupBy(plan.volumes, (volume) => nodeFor(parts, volume).metadata.name ?? '')
  const running = await podsIn(parts, isCreated ? trialNamespace : project)
  for (const node of new Set([...volumesByNode.keys(), ...running.flatMap(({ spec }) => spec?.nodeName ?? [])])) {
    const volumes = volumesByNode.get(node) ?? []
    const why = whyNoRoom(await parts.summaryOf?.(node), {
      project,
      claims: volumes.flatMap(({ claim }) => claim.metadata.name ?? []),
      diskBytes: isCreated ? 0 : volumes.reduce((sum, { copy }) => sum + (copy?.bytes ?? 0), 0),
      needsMemory: !isCreated,
    })
    if (why !== undefined) throw trialNotStarted.make({ project, reason: `there is no room on ${node}: ${why}` })
  }
}

function stateOf(pod: Pod): string {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
  const [waiting] = [...initContainerStatuses, ...containerStatuses].flatMap(({ state }) => state?.waiting ?? [])
  const state = waiting?.reason ?? podCondition(pod, 'PodScheduled')?.message ?? 'its healthcheck does not pass'
  return `${pod.metadata.name} is not ready: ${state}`
}

async function whyNotReady({ client }: ProjectParts, present: readonly Pod[]): Promise<string | undefined> {
  const unready = present.find((pod) => !isPodReady(pod) && pod.status?.phase !== 'Succeeded')
  if (unready !== undefined) return stateOf(unready)
  const scope = { namespace: trialNamespace }
  const replicated = [
    ...(await client.resource(deployments).list(scope)).items,
    ...(await client.resource(statefulSets).list(scope)).items,
  ]
  const { items: perNode } = await client.resource(daemonSets).list(scope)
  const short =
    replicated.find(({ spec, status }) => (status?.readyReplicas ?? 0) < (spec?.replicas ?? 1)) ??
    perNode.find(({ status }) => (status?.numberReady ?? 0) < (status?.desiredNumberScheduled ?? 1))
  if (short !== undefined) return `${short.metadata.name} lacks containers`
  return present.length === 0 ? 'none of its services was running when the backup was made' : undefined
}

const restartsOf = (present: readonly Pod[]): number =>
  present.flatMap(({ status }) => status?.containerStatuses ?? []).reduce((sum, one) => sum + one.restartCount, 0)

async function awaitReady(parts: ProjectParts, project: string, pause: () => Promise<void>): Promise<void> {
  const { clock } = parts
  const untilMs = clock.bootMs() + startMinutes * 60_000
  let steady = { sinceMs: clock.bootMs(), restarts: 0 }
  while (clock.bootMs() - steady.sinceMs < steadyMs) {
    await pause()
    const present = await podsIn(parts, trialNamespace)
    const restarts = restartsOf(present)
    const restarting = restarts === steady.restarts ? undefined : 'its containers keep restarting'
    const why = (await whyNotReady(parts, present)) ?? restarting
    if (why === undefined) continue
    if (clock.bootMs() > untilMs)
      throw trialNotStarted.make({ project, reason: `after ${startMinutes} minutes, ${why}` })
    steady = { sinceMs: clock.bootMs(), restarts }
  }
}

async function awaitFilled(parts: ProjectParts, project: string, pause: () => Promise<void>): Promise<void> {
  for (;;) {
    await pause()
    const filling = (await fillingVolumes(parts)).filter(({ claim }) => claim.startsWith(`${trialNamespace}/`))
    const [reason] = filling.flatMap(({ failure }) => failure ?? [])
    if (reason !== undefined) throw trialNotStarted.make({ project, reason })
    if (filling.length === 0) return
  }
}

/** Runs the trial. Throws SHOAL_RESTORE_REFUSED and SHOAL_TRIAL_NOT_STARTED. */
export async function startOnTrial(
  parts: StartingParts,
  saved: SavedProject,
  signal: AbortSignal,
): Promise<TrialStart> {
  const project = saved.namespace
  const plan = planClone(saved, trialNamespace)
  const gaps = gapsOf(saved)
  refuseIfAny(project, unintendedGaps(saved))
  await checkRoom(parts, project, plan, false)
  const pause = async (): Promise<void> => {
    await delay(parts.clock, lookMs)
    signal.throwIfAborted()
    await checkRoom(parts, project, plan, true)
  }
  try {
    await createClone(parts, saved, trialNamespace, plan)
    await awaitFilled(parts, project, pause)
    await awaitReady(parts, project, pause)
    return { project, at: timestamp(parts.clock.wallMs()), without: gaps.map(({ title }) => title) }
  } finally {
    // After an abort, the node that runs the schedule next removes it.
    if (!signal.aborted) await removeTrial(parts)
  }
}
