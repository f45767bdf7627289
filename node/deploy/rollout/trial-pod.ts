// A short-lived Pod that goes where a successor would go, pulls its images and asks for its devices. It mounts no data,
// and its command does not exist, so nothing of the images runs.
import { randomUUID } from 'node:crypto'
import { ifAlreadyExists, ifNotFound, ifOutOfReach } from '../../client/errors.ts'
import { pods } from '../../client/resource-types.ts'
import { devicesAnnotation, isDeviceVolume } from '../../objects/docker/annotations.ts'
import type { Container, ContainerStatus, Pod, VolumeMount } from '../../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition } from '../../objects/pods/lifecycle.ts'
import { unlessEmpty } from '../convert/names.ts'
import { isRefusal } from './admission.ts'
import { successorBlocked } from './errors.ts'
import { defaultTimeoutMs, stuckMs } from './limits.ts'
import { pause, type Session } from './session.ts'
import type { Successor } from './successors.ts'

/** Marks a trial Pod. */
const trialLabel = 'shoal.dev/trial'

/** Whether some command has created the Pod as a trial. */
export const isTrialPod = ({ metadata }: Pod): boolean => metadata.labels?.[trialLabel] !== undefined

/** A quota may demand that these are stated. */
const resources = { requests: { cpu: '0', memory: '0' }, limits: { cpu: '250m', memory: '32Mi' } }
const pullFailures = new Set(['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName'])

/** What a trial Pod is to prove. */
export interface Trial extends Successor {
  /** Undefined: the scheduler must find one. */
  readonly node: string | undefined
  /** The containers whose images the node must get. */
  readonly pulled: readonly Container[]
}

const deviceMounts = (pod: Pod, { volumeMounts = [] }: Container): readonly VolumeMount[] =>
  volumeMounts.filter(({ name }) => isDeviceVolume(pod, name))

/** The Pod's containers that need a device of their node. */
export const withDevices = (pod: Pod): readonly Container[] =>
  [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].filter(
    (container) => deviceMounts(pod, container).length > 0,
  )

/** The containers that the node must be able to create. */
const triedIn = ({ pod, pulled }: Trial): readonly Container[] => [...new Set([...pulled, ...withDevices(pod)])]

function trialPod(trial: Trial, name: string): Pod {
  const { pod, replaces, node } = trial
  const tried = triedIn(trial)
  const {
    containers = [],
    volumes = [],
    affinity,
    nodeSelector,
    tolerations,
    imagePullSecrets,
    securityContext,
  } = pod.spec ?? {}
  const bound = replaces
    .flatMap(({ spec }) => spec?.volumes ?? [])
    .flatMap((each) => each.persistentVolumeClaim?.claimName ?? [])
  const anchors = volumes.filter((each) => bound.includes(each.persistentVolumeClaim?.claimName ?? ''))
  const devices = volumes.filter((each) => isDeviceVolume(pod, each.name))
  const annotations =
    devices.length === 0 ? undefined : { [devicesAnnotation]: devices.map((each) => each.name).join() }
  const mounted = [...(node === undefined ? anchors : []), ...devices]
  const inert = (container: Container): Container => {
    const { name, image, imagePullPolicy, securityContext } = container
    const volumeMounts = unlessEmpty(deviceMounts(pod, container))
    const command = ['/shoal-trial-runs-nothing']
    return { name, image, imagePullPolicy, securityContext, resources, volumeMounts, command }
  }
  // If the command is killed, it goes with the old Pod at the latest.
  const ownerReferences = replaces.map(({ metadata: { name = '', uid = '' } }) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    name,
    uid,
  }))
  return {
    metadata: {
      name,
      namespace: pod.metadata.namespace,
      labels: { [trialLabel]: 'true' },
      annotations,
      ownerReferences,
    },
    spec: {
      containers: (tried.length > 0 ? tried : containers).map(inert),
      volumes: unlessEmpty(mounted),
      affinity: { nodeAffinity: affinity?.nodeAffinity },
      nodeName: node,
      nodeSelector,
      tolerations,
      imagePullSecrets,
      // Without Docker's defaults, a node refuses some sysctls.
      securityContext: securityContext && { ...securityContext, sysctls: undefined },
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
    },
  }
}

/** A container is created only after its image was pulled. */
const hasImage = ({ state }: ContainerStatus): boolean =>
  (state?.running ?? state?.terminated) !== undefined || /^(Create|Run)Container/.test(state?.waiting?.reason ?? '')

/** Returns why the successor could not start, or undefined. A pull gets as long to recover as in a rollout. */
async function outcomeOf(session: Session, trial: Trial, name: string, timeoutMs: number): Promise<string | undefined> {
  const { client, clock, namespace } = session
  const { service } = trial
  const needDevices = withDevices(trial.pod).map((container) => container.name)
  const startMs = clock.bootMs()
  let failure: { readonly message: string; readonly sinceMs: number } | undefined
  while (clock.bootMs() - startMs < timeoutMs) {
    await pause(session)
    const pod = await client.resource(pods).get(name, namespace).catch(ifNotFound(undefined))
    if (pod === undefined) return `its trial container ${name} was deleted`
    const { containerStatuses: statuses = [], reason = '', message = reason } = pod.status ?? {}
    const scheduled = podCondition(pod, 'PodScheduled')
    if (scheduled?.reason === 'Unschedulable') return scheduled.message ?? scheduled.reason
    if (reason === 'OutOfpods') return void warnUnchecked(session, service, message)
    if (isPodTerminal(pod) && reason !== '') return message
    const unfit = statuses.find(
      (each) => needDevices.includes(each.name) && each.state?.waiting?.reason === 'CreateContainerConfigError',
    )
    if (unfit !== undefined) return unfit.state?.waiting?.message
    const isScheduled = pod.spec?.nodeName !== undefined
    if (isScheduled && statuses.filter(hasImage).length >= triedIn(trial).length) return undefined
    const waiting = statuses.map(({ state }) => state?.waiting).find((each) => pullFailures.has(each?.reason ?? ''))
    if (waiting === undefined) continue
    failure ??= { message: waiting.message ?? '', sinceMs: clock.bootMs() }
    if (clock.bootMs() - failure.sinceMs >= stuckMs) break
  }
  if (failure !== undefined) return `its image cannot be pulled: ${failure.message}`
  return `no node has its image after ${timeoutMs / 1000} s; a slow pull needs a longer timeout`
}

function warnUnchecked({ say }: Session, service: string, reason: string): void {
  say(`warning: ${service} stops before it is known that its new container can start: ${reason}`)
}

/** Nothing runs in it, so it gives its share of a quota back at once. */
export async function deleteTrialPod({ client, namespace }: Session, name: string): Promise<void> {
  await client.resource(pods).delete(name, namespace, { gracePeriodSeconds: 0 }).catch(ifOutOfReach(undefined))
}

/** Warns if the namespace takes no trial Pod. Throws SHOAL_SUCCESSOR_BLOCKED. */
export async function runTrial(session: Session, trial: Trial, timeoutMs = defaultTimeoutMs): Promise<void> {
  const { service, pulled } = trial
  const name = `shoal-trial-${randomUUID().slice(0, 8)}`
  await session.checkpoint()
  try {
    await session.client.resource(pods).create(trialPod(trial, name)).catch(ifAlreadyExists(undefined))
  } catch (error) {
    if (!isRefusal(error)) throw error
    return warnUnchecked(session, service, error.message)
  }
  if (pulled.length > 0) session.say(`${service}: pulling its image before the old container stops`)
  const reason = await outcomeOf(session, trial, name, timeoutMs).finally(() => deleteTrialPod(session, name))
  if (reason !== undefined) throw successorBlocked.make({ service, reason })
}
