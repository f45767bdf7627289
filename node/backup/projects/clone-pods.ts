// The Pod templates of a clone. Only fields and volumes that are known to stay within the namespace are accepted, so
// whatever Kubernetes adds later is refused until it is listed here. Pure.
import { posix } from 'node:path'
import {
  dockerDefaultsAnnotation,
  isDeviceVolume,
  privateFilesOwnerAnnotation,
  readyAfterAnnotation,
  stopSignalAnnotation,
} from '../../objects/docker/annotations.ts'
import type { Container, PodSpec, PodTemplateSpec, Volume, VolumeMount } from '../../objects/generated/core-v1.ts'
import { sharedNetworkAnnotation } from '../../objects/pods/projects.ts'
import { isolatedLabel } from '../../objects/services/isolated.ts'
import { optionalInitAnnotation } from '../../objects/pods/optional-init.ts'
import { safeSysctls, securityViolations } from '../../objects/pods/security-levels.ts'
import { isDataPath } from '../../objects/volumes/data-paths.ts'
import { type HostFolder, isInFolder } from '../../objects/volumes/host-folders.ts'
import { nestedEntry } from '../../objects/volumes/replacement.ts'
import { pinnedMachine } from '../../objects/volumes/writers.ts'

/** Other Pods preempt those of a clone, and never the other way round. */
export const clonePriority = { metadata: { name: 'shoal-clone' }, value: -1_000_000_000, preemptionPolicy: 'Never' }

const words = (text: string): readonly string[] => text.split(/\s+/)

const podFields = words(`activeDeadlineSeconds affinity automountServiceAccountToken containers dnsConfig dnsPolicy
  enableServiceLinks hostAliases hostUsers hostname hostnameOverride imagePullSecrets initContainers nodeName
  nodeSelector os preemptionPolicy priority priorityClassName resources restartPolicy runtimeClassName schedulerName
  securityContext serviceAccount serviceAccountName setHostnameAsFQDN shareProcessNamespace subdomain
  terminationGracePeriodSeconds tolerations topologySpreadConstraints volumes`)
const containerFields = words(`args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports
  readinessProbe resizePolicy resources restartPolicy restartPolicyRules securityContext startupProbe stdin stdinOnce
  terminationMessagePath terminationMessagePolicy tty volumeMounts workingDir`)
const mountFields = words('name mountPath readOnly recursiveReadOnly subPath subPathExpr')
const volumeFields = words('name configMap downwardAPI emptyDir hostPath image persistentVolumeClaim projected secret')
const resourceNames = words('cpu memory ephemeral-storage')
const annotationNames = [
  dockerDefaultsAnnotation,
  privateFilesOwnerAnnotation,
  readyAfterAnnotation,
  stopSignalAnnotation,
  optionalInitAnnotation,
  sharedNetworkAnnotation,
  'kubectl.kubernetes.io/default-container',
]
/** Databases ask for these and run without them. They would put the clone ahead of production. */
const droppedCapabilities = new Set(['IPC_LOCK', 'SYS_NICE'])
const harmlessSystemPath =
  /^\/(etc\/(localtime|timezone|machine-id|passwd|group|ssl\/certs)|usr\/share\/zoneinfo(\/.*)?)$/

/** A host folder, and the claim that takes its place. */
export interface FolderClaim extends HostFolder {
  readonly claim: string
}

/** The labels or annotations of these names. */
export const only = (
  all: Readonly<Record<string, string>> | undefined,
  names: readonly string[],
): Record<string, string> => Object.fromEntries(Object.entries(all ?? {}).filter(([name]) => names.includes(name)))

const unlisted = (object: object | undefined, allowed: readonly string[]): readonly string[] =>
  Object.entries(object ?? {})
    .filter(([name, value]) => value !== undefined && value !== false && !allowed.includes(name))
    .map(([name]) => name)

const containersOf = ({ containers, initContainers = [] }: PodSpec): readonly Container[] => [
  ...containers,
  ...initContainers,
]
const mountsOf = (spec: PodSpec): readonly VolumeMount[] =>
  containersOf(spec).flatMap(({ volumeMounts = [] }) => volumeMounts)

/** A host path leads into the claim of its folder. One that has none is shared with production, read-only. */
function redirected(mount: VolumeMount, path: string, folders: readonly FolderClaim[]): readonly VolumeMount[] {
  const mounted = posix.join(path, mount.subPath ?? '')
  const [folder] = folders
    .filter((one) => isInFolder(mounted, one.path))
    .toSorted((a, b) => b.path.length - a.path.length)
  // A backup has each folder without those within it.
  const within = folders
    .filter((one) => one !== folder && isInFolder(one.path, mounted))
    .map((one) => ({
      name: one.claim,
      mountPath: posix.join(mount.mountPath, posix.relative(mounted, one.path)),
      subPath: nestedEntry,
      readOnly: mount.readOnly,
    }))
  if (folder === undefined) return [{ ...mount, readOnly: true, recursiveReadOnly: 'IfPossible' }, ...within]
  const subPath = posix.join(nestedEntry, posix.relative(folder.path, mounted))
  const part = mount.subPathExpr === undefined ? { subPath } : { subPathExpr: `${subPath}/${mount.subPathExpr}` }
  return [{ ...mount, name: folder.claim, ...part }, ...within]
}

function cloneContainer(container: Container, volumes: readonly Volume[], folders: readonly FolderClaim[]): Container {
  const { volumeMounts = [], ports, securityContext } = container
  const mounts = volumeMounts.flatMap((mount) => {
    const path = volumes.find(({ name }) => name === mount.name)?.hostPath?.path
    if (path === undefined) return [mount]
    const others = new Set(volumeMounts.filter((other) => other !== mount).map(({ mountPath }) => mountPath))
    return redirected(mount, path, folders).filter(({ mountPath }) => !others.has(mountPath))
  })
  const add = securityContext?.capabilities?.add?.filter((name) => !droppedCapabilities.has(name))
  return {
    ...container,
    volumeMounts: [...new Map(mounts.map((mount) => [mount.mountPath, mount])).values()],
    ports: ports?.map(({ name, containerPort, protocol }) => ({ name, containerPort, protocol })),
    securityContext: { ...securityContext, capabilities: { ...securityContext?.capabilities, add } },
  }
}

/** The template with claims for its host folders, the lowest priority, and no host ports, devices or unsafe sysctls. */
export function cloneTemplate(
  { metadata, spec = { containers: [] } }: PodTemplateSpec,
  all: readonly FolderClaim[],
): PodTemplateSpec {
  const { volumes = [], securityContext } = spec
  const sysctls = securityContext?.sysctls?.filter(({ name }) => safeSysctls.includes(name))
  const pinned = spec.nodeName ?? pinnedMachine(spec)
  const folders = all.filter(({ node }) => node === (pinned ?? node))
  const clone = (container: Container): Container => {
    const volumeMounts = container.volumeMounts?.filter(({ name }) => !isDeviceVolume({ metadata }, name))
    return cloneContainer({ ...container, volumeMounts }, volumes, folders)
  }
  const containers = { containers: spec.containers.map(clone), initContainers: spec.initContainers?.map(clone) }
  const mounted = new Set(mountsOf(containers).map(({ name }) => name))
  const claims = folders
    .filter(({ claim }) => mounted.has(claim))
    .map(({ claim }) => ({ name: claim, persistentVolumeClaim: { claimName: claim } }))
  return {
    metadata: {
      labels: { ...metadata?.labels, [isolatedLabel]: 'true' },
      annotations: only(metadata?.annotations, annotationNames),
    },
    spec: {
      ...spec,
      ...containers,
      ...(sysctls === undefined ? {} : { securityContext: { ...securityContext, sysctls } }),
      volumes: [...volumes.filter(({ name, hostPath }) => hostPath === undefined || mounted.has(name)), ...claims],
      priorityClassName: clonePriority.metadata.name,
      priority: undefined,
      preemptionPolicy: undefined,
    },
  }
}

/** Whether a host path leads to the node's programs or devices. The kubelet also looks for sockets in the others. */
const reachesNode = (path: string): boolean => !isDataPath(path) && !harmlessSystemPath.test(path)

/** What a template of `cloneTemplate` still has that could reach beyond its namespace. */
export function openingsOf({ spec = { containers: [] } }: PodTemplateSpec): readonly string[] {
  const { volumes = [], affinity } = spec
  const hostPaths = volumes.flatMap(({ hostPath }) => hostPath?.path ?? []).map((path) => posix.resolve('/', path))
  const repelling = affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  const repelsOthers = repelling.some((term) => (term.namespaces ?? term.namespaceSelector) !== undefined)
  const judged = { containers: containersOf(spec), securityContext: spec.securityContext }
  const violations = securityViolations(JSON.parse(JSON.stringify({ spec: judged })), 'baseline')
  return [
    ...unlisted(spec, podFields),
    ...containersOf(spec).flatMap((container) => unlisted(container, containerFields)),
    ...containersOf(spec).flatMap(({ resources }) => unlisted(resources?.limits, resourceNames)),
    ...mountsOf(spec).flatMap((mount) => unlisted(mount, mountFields)),
    ...volumes.flatMap((volume) => unlisted(volume, volumeFields)).map((type) => `a volume of type ${type}`),
    ...hostPaths.filter(reachesNode).map((path) => `the host path ${path}`),
    ...(repelsOthers ? ['anti-affinity to other projects'] : []),
    ...(violations === '' ? [] : [violations]),
  ]
}
