// Decides what follows for services that share a network, and so a Pod: where they run, how they are replaced, and in
// which order their Pod and the other services start. Pure.
import type { Dependency, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import type { ServicePlan } from '../pod.ts'
import { sharingWith, type Storage } from '../storage/mounts.ts'

/** The name of the service whose workload runs this one. */
export const hostOf = ({ name, sidecar }: Service): string => sidecar ?? name

/** Whether the service shares its Pod with others. */
export const sharesPod = (service: Service, { project }: Converting): boolean =>
  service.sidecar !== undefined || project.services.some(({ sidecar }) => sidecar === service.name)

/** The workloads that must run on one machine with that of the service, since their Pods share claims. */
export function togetherWith(
  service: Service,
  storages: ReadonlyMap<string, Storage>,
  { project }: Converting,
): readonly string[] {
  const byPod = [...Map.groupBy(project.services, hostOf)].map(([host, services]) => {
    const claims = services.flatMap(({ name }) => storages.get(name)?.claims ?? [])
    return [host, { claims }] as const
  })
  return sharingWith(hostOf(service), new Map(byPod))
}

function checkSharing({ service, isJob }: ServicePlan, sidecar: Service, { findings }: Converting): void {
  const { mode, replicas = 1, schedule, order } = service.deploy
  const since = `since it shares ${service === sidecar ? 'its network' : `the network of ${sidecar.name}`}`
  if (mode === 'global' || replicas !== 1)
    findings.refuse(service.at('deploy', mode === 'global' ? 'mode' : 'replicas'), `must be one container, ${since}`)
  if (schedule !== undefined || (isJob && service === sidecar))
    findings.refuse(service.at(), `must keep running, ${since}; remove its schedule, or say \`restart: always\``)
  if (order === 'start-first')
    findings.warn(service.at('deploy', 'update_config', 'order'), `the old container stops first, ${since}`)
  const differences = {
    pid: service.hostPid !== sidecar.hostPid,
    ipc: service.hostIpc !== sidecar.hostIpc,
    runtime: (service.runtime ?? 'runc') !== (sidecar.runtime ?? 'runc'),
  }
  for (const [key, differs] of Object.entries(differences))
    if (differs) findings.refuse(service.at(key), `must be the same as for ${sidecar.name}, ${since}`)
  // It would show every container the processes of the others, and take process 1 from those that need it.
  if (service.init) findings.warn(service.at('init'), `has no effect, ${since}: its program runs as process 1`)
}

/** The plans, changed for the services that share a Pod. Two tunnels with one key cannot run side by side. */
export function withSharedPods(plans: readonly ServicePlan[], converting: Converting): readonly ServicePlan[] {
  const groups = Map.groupBy(plans, ({ service }) => hostOf(service))
  return plans.map((plan) => {
    const group = groups.get(hostOf(plan.service)) ?? []
    const [first, second] = group
    if (first === undefined || second === undefined) return plan
    checkSharing(plan, first.service, converting)
    // The sidecar's ports are usually those of the others, so they say nothing of its own readiness.
    const service = plan === first ? { ...plan.service, isUnchecked: true } : plan.service
    return { ...plan, service, stopsFirst: true, isAlone: group.some(({ isAlone }) => isAlone) }
  })
}

/** The services of one Pod, the sidecar first, and the Pods that must be up before it. */
export interface Group {
  readonly plans: readonly [ServicePlan, ...ServicePlan[]]
  readonly dependsOn: readonly Dependency[]
}

/** The groups, each after those that it depends on. */
export function groupsOf(plans: readonly ServicePlan[], { findings }: Converting): readonly Group[] {
  const members = Map.groupBy(plans, ({ service }) => hostOf(service))
  const hosts = new Map(plans.map(({ service }) => [service.name, hostOf(service)]))
  const isShared = (host: string): boolean => (members.get(host)?.length ?? 0) > 1
  const groups = new Map<string, Group>()
  const visit = (host: string, chain: readonly string[]): void => {
    const [first, ...others] = members.get(host) ?? []
    if (first === undefined || groups.has(host)) return
    const dependsOn = [first, ...others].flatMap(({ service }) =>
      service.dependsOn.flatMap((dependency): readonly Dependency[] => {
        const other = hosts.get(dependency.service) ?? dependency.service
        if (other === host) return []
        if (chain.includes(other)) {
          const reason = `${other} starts together with the services in its network, and those wait for ${host}`
          findings.warn(service.at('depends_on'), `does not wait for ${dependency.service}: ${reason}`)
          return []
        }
        visit(other, [...chain, host])
        // A shared Pod is ready once all its services are, and its tasks have ended.
        return [isShared(other) ? { ...dependency, service: other, condition: 'service_healthy' } : dependency]
      }),
    )
    groups.set(host, { plans: [first, ...others], dependsOn })
  }
  for (const host of members.keys()) visit(host, [])
  return [...groups.values()]
}
