// What kind of workload a service is, and how its Pods are replaced. The new Pod starts before the old one stops, so
// that no request fails, unless the two cannot run side by side.
import type { Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { liveDeployment, runningReplicas, templateOf } from './live.ts'
import { isMentioned } from './mentions.ts'
import type { Exposure } from './network/exposure.ts'
import { looksLikeTask } from './one-off.ts'
import { aloneLabel } from './placement.ts'
import { isDatabaseServer } from './storage/databases.ts'
import type { Storage } from './storage/mounts.ts'

/** How the Pods of a service follow each other. */
export interface Replacement {
  readonly stopsFirst: boolean
  /** Whether a machine runs one of them at a time, also after somebody has deleted a Pod. */
  readonly isAlone: boolean
}

/**
 * Whether the service is meant to end: others wait for that, or it says so, or it runs a command once and offers
 * nothing.
 */
export function isJob(service: Service, exposure: Exposure, converting: Converting): boolean {
  const { project, findings } = converting
  const { deploy, command, entrypoint, healthcheck } = service
  const conditions = project.services.flatMap(({ dependsOn }) =>
    dependsOn.filter((each) => each.service === service.name).map(({ condition }) => condition),
  )
  if (deploy.schedule !== undefined) return true
  if (deploy.mode === 'replicated-job' || conditions.includes('service_completed_successfully')) return true
  const isTask = deploy.restart !== 'always' && looksLikeTask(service, converting)
  const isNotRestarted = isTask || deploy.restart === 'no'
  const isNeeded = isTask ? conditions.includes('service_healthy') : conditions.length > 0
  const runsOnce = isNotRestarted && deploy.mode === 'replicated' && (command ?? entrypoint) !== undefined
  const isServer = exposure.known.length > 0 || healthcheck !== undefined || isNeeded || isDatabaseServer(service)
  if (!runsOnce || isServer || isMentioned(service, project)) return false
  findings.warn(
    service.at('restart'),
    'the service is taken for one that runs once and ends; if it keeps running, say `restart: always`',
  )
  return true
}

/** What keeps a new Pod from starting beside the old one, whatever the file says. */
function obstacleOf(service: Service, exposure: Exposure, storage: Storage): string | undefined {
  if (storage.isDatabase) return 'two databases on the same files destroy them'
  if (service.networkMode === 'host' || exposure.onMachine.length > 0) return 'it has a port of its machine'
  if (service.deploy.maxReplicasPerNode === 1) return 'a machine may run only one of them'
  return undefined
}

/** A deployment keeps replicas that were set by hand, but only one of them could start with the volume. */
function refuseIfScaled(service: Service, { findings, options }: Converting): void {
  if (service.deploy.replicas !== undefined || service.deploy.mode !== 'replicated') return
  if (options.selected?.includes(service.name) === false) return
  const live = liveDeployment(options.live, service.name)
  if (live === undefined || templateOf(live)?.metadata?.labels?.[aloneLabel] !== undefined) return
  const replicas = runningReplicas(live)
  if (replicas <= 1) return
  const remedy = `run \`shoal scale ${service.name}=1\` first, or set deploy.replicas if they can share their files`
  findings.refuse(
    service.at('volumes'),
    `the service is scaled to ${replicas} replicas, which would all write to the same volume; ${remedy}`,
  )
}

/** For a service that keeps running. */
export function replacementOf(
  service: Service,
  exposure: Exposure,
  storage: Storage,
  converting: Converting,
): Replacement {
  const { findings } = converting
  const { order, replicas = 1, maxReplicasPerNode, gpus } = service.deploy
  const obstacle = obstacleOf(service, exposure, storage)
  if (obstacle !== undefined && order === 'start-first') {
    findings.warn(service.at('deploy', 'update_config', 'order'), `the old container stops first, since ${obstacle}`)
  }
  if (storage.isDatabase && replicas > 1) {
    findings.refuse(
      service.at('deploy', 'replicas'),
      'all replicas share the volume, and two databases on the same files destroy them',
    )
  }
  // Replicas share their volume anyway.
  const ownsData = storage.keepsData && replicas <= 1 && order !== 'start-first'
  if (ownsData || storage.isDatabase) refuseIfScaled(service, converting)
  if (ownsData && obstacle === undefined && order === undefined && exposure.site !== undefined) {
    const remedy = 'if two containers can share its volumes for a moment, say deploy.update_config.order: start-first'
    findings.warn(
      service.at('volumes'),
      `the site pauses during a deployment, since the old container stops first; ${remedy}`,
    )
  }
  // Only one program at a time can use a serial port.
  const hasDevices = gpus > 0 || storage.mountings.some(({ isDevice }) => isDevice)
  return {
    stopsFirst:
      obstacle !== undefined || ownsData || (order ?? (hasDevices ? 'stop-first' : 'start-first')) === 'stop-first',
    isAlone: storage.isDatabase || ownsData || maxReplicasPerNode === 1,
  }
}
