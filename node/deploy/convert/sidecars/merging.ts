// Makes one Deployment of the workloads that a sidecar and the services in its network would each have alone. Pure.
import { required } from '../../../../protocol/base/assert.ts'
import { isEqual } from '../../../objects/access.ts'
import { devicesAnnotation, dockerDefaultsAnnotation } from '../../../objects/docker/annotations.ts'
import {
  type SharedNetwork,
  sharedNetworkAnnotation,
  type SharingService,
  stoppedContainersAnnotation,
} from '../../../objects/docker/shared-network.ts'
import type { Container, PodSecurityContext, PodSpec, Volume } from '../../../objects/generated/core-v1.ts'
import { optionalInitAnnotation } from '../../../objects/pods/optional-init.ts'
import { surgeElsewhereAnnotation } from '../../../objects/pods/projects.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { templateOf } from '../live.ts'
import { hashOf, objectName, unlessBlank, unlessEmpty } from '../names.ts'
import type { ServicePlan } from '../pod.ts'
import { startSecondsOf, wholeSeconds } from '../readiness.ts'
import type { WorkloadObject } from '../types.ts'
import { progressDeadlineOf } from '../workload.ts'
import { serviceAnnotations } from './views.ts'

/** How long the node waits for a tunnel that a sidecar may never make, and some time to start. */
const tunnelSeconds = 60

/** A service, and the workload that it would have alone. */
export interface Member {
  readonly plan: ServicePlan
  readonly object: WorkloadObject
}

/** What a service brings to the Pod, with names that no other service has taken. */
interface Part {
  readonly service: Service
  readonly pod: PodSpec
  readonly annotations: Readonly<Record<string, string>>
}

const distinct = <T>(items: readonly T[]): readonly T[] =>
  items.filter((item, at) => items.findIndex((other) => isEqual(item, other)) === at)

/** A sidecar that may change routes may be a VPN. With a tun device and no healthcheck it is taken for one. */
export function tunnelOf(sidecar: Service): SharedNetwork['tunnel'] {
  const mayRoute = sidecar.privileged || sidecar.capAdd.some((name) => /^(CAP_)?(NET_ADMIN|ALL)$/i.test(name))
  if (!mayRoute || sidecar.networkMode !== undefined) return undefined
  const hasDevice = sidecar.mounts.some(({ target }) => target === '/dev/net/tun')
  return hasDevice && sidecar.healthcheck === undefined ? 'required' : 'possible'
}

function partOf({ plan: { service, isJob }, object }: Member, taken: readonly Volume[]): Part {
  const { metadata, spec } = templateOf(object) ?? {}
  const pod = required(spec, 'the spec of a service')
  const suffix = hashOf(service.name).slice(0, 4)
  const clashes = (name: string): boolean =>
    taken.some((other) => other.name === name && other.persistentVolumeClaim === undefined)
  const volumeName = (name: string): string => (clashes(name) ? `${name}-${suffix}` : name)
  const initName = (name: string): string => `${name.slice(0, 52)}-${hashOf([service.name, name]).slice(0, 6)}`
  const mounting = (container: Container): Container => ({
    ...container,
    volumeMounts: container.volumeMounts?.map((mount) => ({ ...mount, name: volumeName(mount.name) })),
  })
  const taskPolicy = (service.deploy.restart ?? 'no') === 'no' ? 'Never' : 'OnFailure'
  const containers = pod.containers.map((container) => ({
    ...mounting(container),
    // The names of ports are those of the whole Pod, and so the sidecar's.
    ports: container.ports?.map((port) => (service.sidecar === undefined ? port : { ...port, name: undefined })),
    restartPolicy: isJob ? taskPolicy : undefined,
  }))
  const { [devicesAnnotation]: devices, [optionalInitAnnotation]: filler } = metadata?.annotations ?? {}
  return {
    service,
    pod: {
      ...pod,
      containers,
      initContainers: pod.initContainers?.map((each) => ({ ...mounting(each), name: initName(each.name) })),
      volumes: pod.volumes?.map((volume) => ({ ...volume, name: volumeName(volume.name) })),
    },
    annotations: {
      ...metadata?.annotations,
      ...(devices === undefined ? {} : { [devicesAnnotation]: devices.split(',').map(volumeName).join(',') }),
      ...(filler === undefined ? {} : { [optionalInitAnnotation]: initName(filler) }),
    },
  }
}

function entryOf({ service, pod, annotations }: Part, all: readonly Part[]): SharingService {
  const isInPod = (name: string): boolean => all.some((part) => part.service.name === name)
  const after = service.dependsOn
    .filter((dependency) => isInPod(dependency.service))
    .map(({ service: other, condition }) => {
      // The port of a site that such a sidecar waits for opens only once this service runs.
      const isUnchecked = other === service.sidecar && all[0]?.service.healthcheck === undefined
      return [objectName(other), isUnchecked ? 'service_started' : condition]
    })
  return {
    after: Object.fromEntries(after),
    restartsWith: service.restartsWith.filter(isInPod).map(objectName),
    graceSeconds: pod.terminationGracePeriodSeconds,
    annotations,
    initContainers: (pod.initContainers ?? []).map(({ name }) => name),
    volumes: (pod.volumes ?? []).map(({ name }) => name),
  }
}

function securityOf(parts: readonly Part[], { findings }: Converting): PodSecurityContext {
  const groupsOf = ({ pod }: Part): readonly number[] => pod.securityContext?.supplementalGroups ?? []
  const groups = distinct(parts.flatMap(groupsOf))
  for (const part of parts) {
    if (groupsOf(part).length > 0 && parts.some((other) => groupsOf(other).length < groups.length))
      findings.warn(part.service.at('group_add'), 'the other services in its network get these groups too')
  }
  const sysctls = parts.flatMap(({ service, pod }) =>
    (pod.securityContext?.sysctls ?? []).map((sysctl) => ({ service, sysctl })),
  )
  const chosen = [...Map.groupBy(sysctls, ({ sysctl }) => sysctl.name)].flatMap(([name, all]) => {
    const written = all.filter(({ service }) => name in service.sysctls)
    const [first = all[0]] = written
    for (const { service, sysctl } of written) {
      if (sysctl.value !== first?.sysctl.value)
        findings.refuse(service.at('sysctls', name), `${first?.service.name} sets another value in the same network`)
    }
    return first?.sysctl ?? []
  })
  return { ...parts[0]?.pod.securityContext, supplementalGroups: unlessEmpty(groups), sysctls: unlessEmpty(chosen) }
}

function affinityOf(pods: readonly PodSpec[]): PodSpec['affinity'] {
  const matchExpressions = distinct(
    pods
      .flatMap(({ affinity }) => affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [])
      .flatMap(({ nodeSelectorTerms }) => nodeSelectorTerms)
      .flatMap((term) => term.matchExpressions ?? []),
  )
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } }
  return unlessBlank({ ...pods[0]?.affinity, nodeAffinity: matchExpressions.length > 0 ? nodeAffinity : undefined })
}

function podOf(parts: readonly Part[], converting: Converting): PodSpec {
  const pods = parts.map(({ pod }) => pod)
  return {
    ...pods[0],
    initContainers: unlessEmpty(pods.flatMap(({ initContainers = [] }) => initContainers)),
    containers: pods.flatMap(({ containers }) => containers),
    imagePullSecrets: unlessEmpty(distinct(pods.flatMap(({ imagePullSecrets = [] }) => imagePullSecrets))),
    volumes: unlessEmpty(distinct(pods.flatMap(({ volumes = [] }) => volumes))),
    // They may have to stop one after the other.
    terminationGracePeriodSeconds: wholeSeconds(
      pods.reduce((sum, pod) => sum + (pod.terminationGracePeriodSeconds ?? 0), 0),
    ),
    securityContext: securityOf(parts, converting),
    shareProcessNamespace: undefined,
    affinity: affinityOf(pods),
  }
}

/** How long the services may take to start, one after the other. */
export function startSecondsOfAll(plans: readonly ServicePlan[]): number {
  const waitsForTunnel = plans.length > 1 && plans.slice(0, 1).some(({ service }) => tunnelOf(service) !== undefined)
  return plans.reduce((sum, { service }) => sum + startSecondsOf(service), waitsForTunnel ? tunnelSeconds : 0)
}

/** The workload that runs all of them. The first is the sidecar. */
export function merged(members: readonly Member[], converting: Converting): WorkloadObject {
  const { object, plan } = required(members[0], 'the sidecar')
  // A sidecar of any other kind has been refused.
  if (members.length === 1 || object.kind !== 'Deployment' || object.spec === undefined) return object
  const parts: Part[] = []
  for (const member of members) {
    const taken = parts.flatMap(({ pod }) => pod.volumes ?? [])
    parts.push(partOf(member, taken))
  }
  const shared: SharedNetwork = {
    tunnel: tunnelOf(plan.service),
    services: Object.fromEntries(parts.map((part) => [objectName(part.service.name), entryOf(part, parts)])),
  }
  const joined = (key: string): Part['annotations'] => {
    const lists = parts.flatMap(({ annotations }) => annotations[key] ?? [])
    return lists.length === 0 ? {} : { [key]: lists.join(',') }
  }
  const annotations = {
    ...parts[0]?.annotations,
    [dockerDefaultsAnnotation]: 'true',
    ...joined(devicesAnnotation),
    ...joined(optionalInitAnnotation),
    [sharedNetworkAnnotation]: JSON.stringify(shared),
  }
  const { [surgeElsewhereAnnotation]: _, ...own } = object.metadata.annotations ?? {}
  const others = serviceAnnotations(members.slice(1).map((member) => [member.plan.service.name, member.object]))
  const neededSeconds = startSecondsOfAll(members.map((member) => member.plan))
  return {
    ...object,
    // Since the deployment owns the list, it starts what `shoal stop` has stopped, as it does for other services.
    metadata: { ...object.metadata, annotations: { ...own, ...others, [stoppedContainersAnnotation]: '' } },
    spec: {
      ...object.spec,
      progressDeadlineSeconds: progressDeadlineOf(neededSeconds),
      template: {
        metadata: { ...object.spec.template.metadata, annotations },
        spec: podOf(parts, converting),
      },
    },
  }
}
