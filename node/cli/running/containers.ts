// Describes the containers of a project in the terms of `docker compose ps`. Pure.
import { podSpecOf } from '../../deploy/convert/live.ts'
import type { WorkloadObject } from '../../deploy/convert/types.ts'
import { containerStatusOf, isOneOff } from '../../deploy/operating/services.ts'
import { serviceOf } from '../../deploy/rollout/kinds.ts'
import { isStopped, replicasOf } from '../../deploy/rollout/stopping.ts'
import { isTask } from '../../objects/docker/shared-network.ts'
import type { Pod, PodSpec } from '../../objects/generated/core-v1.ts'
import { isPodReady, isPodTerminal, podCondition } from '../../objects/pods/lifecycle.ts'
import { ageCell } from '../../objects/times.ts'

/** Docker's states, and `scheduled` for a service that waits for its next run. */
export const containerStates = [
  'created',
  'running',
  'restarting',
  'removing',
  'paused',
  'exited',
  'dead',
  'scheduled',
] as const

/** A container, or a service that has none. The keys are those of Docker Compose's JSON. */
export type ContainerRow = {
  /** The Pod; empty if there is none. */
  readonly Name: string
  readonly Service: string
  readonly Image: string
  readonly State: (typeof containerStates)[number]
  readonly Status: string
  readonly Health: string
  readonly ExitCode: number
  readonly Restarts: number
  readonly Node: string
  readonly Ports: string
}

type State = Pick<ContainerRow, 'State' | 'Status'>

function stateOfPod(pod: Pod, nowMs: number): State {
  const { state, lastState } = containerStatusOf(pod) ?? {}
  const ended = state?.terminated ?? lastState?.terminated
  const end =
    ended &&
    `(${ended.exitCode}${ended.reason === 'OOMKilled' ? ', out of memory' : ''}) ${ageCell(ended.finishedAt, nowMs)} ago`
  if (pod.metadata.deletionTimestamp !== undefined) return { State: 'removing', Status: 'Stopping' }
  if (isPodTerminal(pod) && end === undefined) return { State: 'dead', Status: pod.status?.reason ?? 'Failed' }
  if (isPodTerminal(pod)) return { State: 'exited', Status: `Exited ${end}` }
  if (state?.running !== undefined) {
    const readiness = isPodReady(pod) || isOneOff(pod) ? '' : ' (not ready)'
    return { State: 'running', Status: `Up ${ageCell(state.running.startedAt, nowMs)}${readiness}` }
  }
  if (end !== undefined) return { State: 'restarting', Status: `Restarting ${end}` }
  return { State: 'created', Status: state?.waiting?.reason ?? podCondition(pod, 'PodScheduled')?.reason ?? 'Pending' }
}

function stateOfService(object: WorkloadObject): State {
  const isSuspended = object.kind === 'CronJob' && object.spec?.suspend === true
  if (isStopped(object) || isSuspended || replicasOf(object) === 0) return { State: 'exited', Status: 'Stopped' }
  if (object.kind === 'CronJob') return { State: 'scheduled', Status: `Scheduled (${object.spec?.schedule})` }
  return { State: 'created', Status: 'No Pod' }
}

function settingsOf(spec: PodSpec | undefined): Pick<ContainerRow, 'Image' | 'Node' | 'Ports'> {
  const { image = '', ports = [] } = spec?.containers[0] ?? {}
  const texts = ports.map(({ containerPort, protocol = 'TCP' }) => `${containerPort}/${protocol.toLowerCase()}`)
  return { Image: image, Node: spec?.nodeName ?? '', Ports: texts.join(', ') }
}

function rowOfPod(pod: Pod, nowMs: number): ContainerRow {
  const { state, restartCount = 0 } = containerStatusOf(pod) ?? {}
  const isProbed = state?.running !== undefined && pod.spec?.containers[0]?.readinessProbe !== undefined
  const health = isPodReady(pod) ? 'healthy' : 'unhealthy'
  return {
    Name: pod.metadata.name ?? '',
    Service: serviceOf(pod),
    ...stateOfPod(pod, nowMs),
    Health: isProbed ? health : '',
    ExitCode: state?.terminated?.exitCode ?? 0,
    Restarts: restartCount,
    ...settingsOf(pod.spec),
  }
}

/** A row for each Pod, and one for each service that should run or is scheduled, and has no Pod at present. */
export function containerRows(
  services: readonly WorkloadObject[],
  pods: readonly Pod[],
  nowMs: number,
): readonly ContainerRow[] {
  return services.flatMap((object) => {
    const own = pods.filter((pod) => serviceOf(pod) === serviceOf(object))
    const rows = own.map((pod) => rowOfPod(pod, nowMs))
    const runsOnce = object.kind === 'Job' || isTask(podSpecOf(object), serviceOf(object))
    if (runsOnce || own.some((pod) => !isPodTerminal(pod) && !isOneOff(pod))) return rows
    const nothingRun = { Health: '', ExitCode: 0, Restarts: 0 }
    return [
      {
        Name: '',
        Service: serviceOf(object),
        ...stateOfService(object),
        ...nothingRun,
        ...settingsOf(podSpecOf(object)),
      },
      ...rows,
    ]
  })
}
