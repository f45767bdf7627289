// The Job of `shoal run`, made from the Pod template of a deployed service. Its Pod has the service's labels, so the
// same network policies apply. It is never Ready, so no Service sends it requests. Pure.
import type { Job } from '../../objects/generated/batch-v1.ts'
import type { Affinity, Container, PodSpec, SecurityContext } from '../../objects/generated/core-v1.ts'
import type { OwnerReference } from '../../objects/generated/meta-v1.ts'
import { managerLabel, oneOffLabel, serviceLabel, stoppedKey } from '../../objects/pods/projects.ts'
import { keyOf } from '../convert/contents.ts'
import { templateOf } from '../convert/live.ts'
import { aloneLabel } from '../convert/placement.ts'
import { sidecarOf } from '../convert/sidecars/views.ts'
import { machinePath } from '../convert/storage/machine-paths.ts'
import type { WorkloadObject } from '../convert/types.ts'
import { serviceOf } from '../rollout/kinds.ts'

/** `exclusive`: the service cannot start until the command has ended. */
export type VolumeAccess = 'shared' | 'read-only' | 'exclusive'

/** How a one-off container differs from those of its service. */
export interface OneOff {
  readonly name: string
  readonly container: Pick<
    Container,
    'command' | 'args' | 'stdin' | 'stdinOnce' | 'tty' | 'workingDir' | 'imagePullPolicy'
  >
  /** Further variables. Their values are in the Secret that has the Job's name. */
  readonly variables: readonly string[]
  readonly annotations: Readonly<Record<string, string>>
  readonly security: SecurityContext
  readonly volumes: VolumeAccess
  /** How long it is kept after its end. */
  readonly keptSeconds: number
}

type Texts = Readonly<Record<string, string>>

const without = (texts: Texts | undefined, isDropped: (key: string) => boolean): Texts =>
  Object.fromEntries(Object.entries(texts ?? {}).filter(([key]) => !isDropped(key)))

/** It goes with its service. But a service's Job is replaced with every change, which must not end the command. */
function ownedBy({ apiVersion, kind, metadata }: WorkloadObject): readonly OwnerReference[] {
  return kind === 'Job' ? [] : [{ apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }]
}

function dataVolumes({ volumes = [] }: PodSpec): readonly string[] {
  const lasting = volumes.filter(({ persistentVolumeClaim, nfs, hostPath }) =>
    hostPath === undefined ? (persistentVolumeClaim ?? nfs) !== undefined : machinePath(hostPath.path).isLasting,
  )
  return lasting.map(({ name }) => name)
}

function oneOffContainer(
  own: Container,
  pod: PodSpec,
  { name, container, variables, security, volumes }: OneOff,
): Container {
  const guarded = volumes === 'read-only' ? dataVolumes(pod) : []
  const { add = [], drop = [] } = own.securityContext?.capabilities ?? {}
  const { add: added = [], drop: dropped = [] } = security.capabilities ?? {}
  const capabilities = {
    add: [...add.filter((each) => !dropped.includes(each)), ...added],
    drop: [...drop.filter((each) => !added.includes(each)), ...dropped],
  }
  return {
    ...own,
    ...container,
    workingDir: container.workingDir ?? own.workingDir,
    imagePullPolicy: container.imagePullPolicy ?? own.imagePullPolicy,
    env: [
      ...(own.env ?? []).filter((variable) => !variables.includes(variable.name)),
      ...variables.map((variable) => ({ name: variable, valueFrom: { secretKeyRef: { name, key: keyOf(variable) } } })),
    ],
    volumeMounts: own.volumeMounts?.map((mount) =>
      guarded.includes(mount.name) ? { ...mount, readOnly: true } : mount,
    ),
    securityContext: { ...own.securityContext, ...security, capabilities },
    ports: undefined,
    restartPolicy: undefined,
    startupProbe: undefined,
    readinessProbe: undefined,
    livenessProbe: undefined,
    lifecycle: undefined,
  }
}

/** With data it runs beside the service, since a volume is usually on one machine at a time. */
function affinityOf(pod: PodSpec, service: string, volumes: VolumeAccess): Affinity | undefined {
  if (volumes === 'exclusive') return pod.affinity
  const term = { labelSelector: { matchLabels: { [serviceLabel]: service } }, topologyKey: 'kubernetes.io/hostname' }
  const beside = dataVolumes(pod).length > 0 ? { requiredDuringSchedulingIgnoredDuringExecution: [term] } : undefined
  return { nodeAffinity: pod.affinity?.nodeAffinity, podAffinity: pod.affinity?.podAffinity ?? beside }
}

/** A command with the service's data also starts on a node whose disk is nearly full, so that it can delete files. */
function tolerationsOf(pod: PodSpec): PodSpec['tolerations'] {
  if (dataVolumes(pod).length === 0) return pod.tolerations
  const fullDisk = { key: 'node.kubernetes.io/disk-pressure', operator: 'Exists', effect: 'NoSchedule' }
  return [...(pod.tolerations ?? []), fullDisk]
}

/** A network policy keeps it from going round its service's sidecar, but lets protocols without ports pass. */
function withoutIcmp(pod: PodSpec): PodSpec {
  const noPing = { name: 'net.ipv4.ping_group_range', value: '1 0' }
  const sysctls = [...(pod.securityContext?.sysctls ?? []).filter(({ name }) => name !== noPing.name), noPing]
  const containers = pod.containers.map((container) => {
    const { add = [], drop = [] } = container.securityContext?.capabilities ?? {}
    const capabilities = { add: add.filter((name) => name !== 'NET_RAW'), drop: [...drop, 'NET_RAW'] }
    return { ...container, securityContext: { ...container.securityContext, capabilities } }
  })
  return { ...pod, containers, securityContext: { ...pod.securityContext, sysctls } }
}

/** The Job never runs its command a second time. */
export function oneOffJob(object: WorkloadObject, oneOff: OneOff): Job {
  const service = serviceOf(object)
  const { metadata, spec: pod = { containers: [] } } = templateOf(object) ?? {}
  const isDropped = (label: string): boolean =>
    label === managerLabel ||
    /(controller-uid|job-name)$/.test(label) ||
    (label === aloneLabel && oneOff.volumes !== 'exclusive')
  const labels = { [oneOffLabel]: service }
  const spec: PodSpec = {
    ...pod,
    containers: pod.containers.slice(0, 1).map((own) => oneOffContainer(own, pod, oneOff)),
    restartPolicy: 'Never',
    readinessGates: [{ conditionType: oneOffLabel }],
    // The service's name must lead to the service, as in `shoal run db psql -h db`.
    hostname: undefined,
    hostAliases: pod.hostAliases?.filter(
      ({ ip, hostnames }) => ip !== '127.0.0.1' || hostnames?.includes(service) !== true,
    ),
    nodeSelector: without(pod.nodeSelector, (key) => key === stoppedKey),
    affinity: affinityOf(pod, sidecarOf(object) ?? service, oneOff.volumes),
    tolerations: tolerationsOf(pod),
  }
  const template = {
    metadata: {
      labels: { ...without(metadata?.labels, isDropped), ...labels },
      annotations: { ...metadata?.annotations, ...oneOff.annotations },
    },
    spec: sidecarOf(object) === undefined || pod.hostNetwork === true ? spec : withoutIcmp(spec),
  }
  return {
    metadata: { name: oneOff.name, namespace: object.metadata.namespace, labels, ownerReferences: ownedBy(object) },
    spec: { backoffLimit: 0, ttlSecondsAfterFinished: oneOff.keptSeconds, template },
  }
}
