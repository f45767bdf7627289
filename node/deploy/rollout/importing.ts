// Copies a folder of a machine into the volume that takes its place, by a Job, while the services that use it are
// stopped. The folder is only read.
import { ifAlreadyExists } from '../../client/errors.ts'
import { nodeCpAnnotation } from '../../objects/docker/annotations.ts'
import { isWithin } from '../compose/disk.ts'
import { literal } from '../convert/environment.ts'
import { folderOf, mountsOf, podSpecOf } from '../convert/live.ts'
import {
  type FolderImport,
  importFromAnnotation,
  importPendingAnnotation,
  importsIn,
} from '../convert/storage/imports.ts'
import { machineClaim } from '../convert/storage/machine-paths.ts'
import { copyFolderCommand } from '../convert/storage/copy-scripts.ts'
import { type Conversion, type ProjectObject, serviceLabel, type WorkloadObject } from '../convert/types.ts'
import { folderStillUsed } from './errors.ts'
import { hasCompleted } from './jobs.ts'
import { isVolume, keyOf, serviceOf, typeOf } from './kinds.ts'
import { type Failure, rollOut } from './rollout.ts'
import type { Session } from './session.ts'
import { apply, remove } from './writing.ts'

/** The service's own image may have no shell. Any version of this one will do, and `shoal up` brings it along. */
export const copyImage = 'docker.io/library/busybox:latest'

/** Takes the folder's name for messages, and `known` if the Job surely runs on the machine that has the data. */
const copyScript = `set -e
[ -d /folder ] || { echo "$1 is not a folder"; exit 1; }
entries=$(ls -A /folder)
if [ -z "$entries" ] && [ "$2" != known ]; then
  echo "$1 is empty on this machine: name its machine with node.hostname, or use a named volume to start empty"
  exit 1
fi
${copyFolderCommand}
chown "$(stat -c %u:%g /folder)" /volume
chmod "$(stat -c %a /folder)" /volume
sync -f /volume || sync`

/** One folder that a deployment copies. */
export interface PlannedImport {
  readonly folder: string
  readonly claim: ProjectObject
  readonly job: WorkloadObject
  /** The workloads that must stop first. */
  readonly users: readonly ProjectObject[]
}

/** Also the value of its `serviceLabel`. */
export const jobNameOf = (claim: string): string => `shoal-import-${claim}`

/** The claims whose copy is under way or has failed. */
export function unfilledClaims(live: readonly ProjectObject[]): readonly ProjectObject[] {
  return live.filter(isVolume).filter(({ metadata: { name, annotations = {} } }) => {
    const isUsed = live.some((object) => serviceOf(object) !== jobNameOf(name) && mountsClaim(object, name))
    return importPendingAnnotation in annotations && !isUsed
  })
}

/** What an unfinished copy has left. The next deployment removes it, so that no service gets a partial copy. */
export function importLeftovers(live: readonly ProjectObject[]): readonly ProjectObject[] {
  return unfilledClaims(live).flatMap((claim) => [
    ...live.filter((object) => serviceOf(object) === jobNameOf(claim.metadata.name)),
    claim,
  ])
}

const mountsClaim = (object: ProjectObject, claim: string): boolean =>
  mountsOf(object).some(({ volume }) => volume.persistentVolumeClaim?.claimName === claim)

function mountsFolder(object: ProjectObject, folder: string): boolean {
  const paths = mountsOf(object).flatMap(({ volume: { hostPath }, subPath }) => folderOf({ hostPath }, subPath) ?? [])
  return paths.some((path) => isWithin(path, folder))
}

/** The Job goes where the service is: it has its constraints and its claims, which lie on one machine. */
function copyJob(
  { folder, claim }: FolderImport,
  name: string,
  service: ProjectObject,
  live: readonly ProjectObject[],
): WorkloadObject {
  const { affinity, tolerations, nodeSelector, volumes = [] } = podSpecOf(service) ?? {}
  const isDeployed = live.includes(service)
  const isPinned = JSON.stringify(affinity?.nodeAffinity ?? {}).includes('kubernetes.io/hostname')
  const isAnchor = (other: string): boolean =>
    volumes.some((volume) => volume.persistentVolumeClaim?.claimName === other) || (other === machineClaim && !isPinned)
  const anchors = live
    .filter(isVolume)
    .map(({ metadata }) => metadata.name)
    .filter(isAnchor)
  const claims = [...new Set([claim, ...anchors])].map((each) => ({
    name: each,
    persistentVolumeClaim: { claimName: each },
  }))
  const container = {
    name: 'copy',
    image: copyImage,
    imagePullPolicy: 'IfNotPresent',
    command: ['/bin/sh', '-c', copyScript, 'copy', folder, isDeployed ? 'known' : 'unknown'].map(literal),
    volumeMounts: [
      { name, mountPath: '/folder', readOnly: true },
      { name: claim, mountPath: '/volume' },
    ],
  }
  const spec = {
    containers: [container],
    volumes: [{ name, hostPath: { path: folder } }, ...claims],
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    affinity: { nodeAffinity: affinity?.nodeAffinity },
    nodeSelector,
    tolerations,
  }
  const labels = { ...service.metadata.labels, [serviceLabel]: name }
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: service.metadata.namespace, labels },
    spec: { backoffLimit: 0, template: { metadata: { labels, annotations: { [nodeCpAnnotation]: '/node' } }, spec } },
  }
}

/** The folders that are still to be copied. Pure. Throws SHOAL_FOLDER_STILL_USED. */
export function planImports(
  { objects, inactive }: Conversion,
  live: readonly ProjectObject[],
): readonly PlannedImport[] {
  return objects.flatMap((claim) => {
    const [wanted] = importsIn([claim])
    if (wanted === undefined) return []
    const { folder } = wanted
    const name = jobNameOf(wanted.claim)
    const services = live.filter((object) => serviceOf(object) !== name)
    const present = live.find((object) => keyOf(object) === keyOf(claim))
    if (present !== undefined && !unfilledClaims(live).includes(present)) return []
    const mounting = services.filter((object) => mountsFolder(object, folder))
    const users = mounting.filter((object) => !hasCompleted(object))
    const untouched = users.map(serviceOf).filter((service) => inactive.includes(service))
    if (untouched.length > 0) throw folderStillUsed.make({ folder, services: untouched })
    const service = mounting[0] ?? objects.find((object) => mountsClaim(object, wanted.claim))
    return service === undefined ? [] : [{ folder, claim, users, job: copyJob(wanted, name, service, live) }]
  })
}

/** Creates the claim and fills it. Answers the Job's failure, if it fails. */
export async function importFolder(
  session: Session,
  { folder, claim, job }: PlannedImport,
): Promise<Failure | undefined> {
  const api = session.client.resource(typeOf(claim.kind))
  const { name } = claim.metadata
  session.say(`copying ${folder} into the volume ${name}`)
  await session.checkpoint()
  const own = { [importFromAnnotation]: folder, [importPendingAnnotation]: 'true' }
  // These are not applied, so the claim remembers its folder after the compose file has ceased to name it.
  await api.create({ ...claim, metadata: { ...claim.metadata, annotations: own } }).catch(ifAlreadyExists(undefined))
  const workload = {
    service: `the copy of ${folder}`,
    name: serviceOf(job),
    object: job,
    dependsOn: [],
    startSeconds: 0,
  }
  const step = { workload, write: () => apply(session, job), isTolerated: false, isAwaited: true }
  const { fatal } = await rollOut(session, [step], undefined)
  if (fatal !== undefined) return fatal
  await api.patch(name, session.namespace, { metadata: { annotations: { [importPendingAnnotation]: null } } })
  await remove(session, [job])
  session.say(`the data is in the volume ${name} now; ${folder} is left as it was, and is no longer used`)
  return undefined
}
