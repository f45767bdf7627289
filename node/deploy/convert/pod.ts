// The Pod template of a service: its one container, and what Docker would give that by default.
import { devicesAnnotation } from '../../objects/docker/annotations.ts'
import type {
  Container,
  ContainerPort,
  HostAlias,
  PodSpec,
  PodTemplateSpec,
  ResourceRequirements,
} from '../../objects/generated/core-v1.ts'
import { dnsLabel, dnsSubdomain, qualifiedName } from '../../objects/names.ts'
import { optionalInitAnnotation } from '../../objects/pods/optional-init.ts'
import type { Origin, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { dockerAnnotations, getsDockerDefaults } from './docker/defaults.ts'
import { networkSettingsOf, withoutPostponed } from './docker/network-settings.ts'
import { environmentOf, literal } from './environment.ts'
import { imageOf, imagePullPolicyOf, pullSecretsOf } from './images.ts'
import { objectName, quantityOf, unlessBlank, unlessEmpty } from './names.ts'
import { type Exposure, portNameOf } from './network/exposure.ts'
import { networkLabels } from './network/policies.ts'
import { aloneLabel, type Neighbourhood, placementOf } from './placement.ts'
import { probesOf, readinessAnnotations, wholeSeconds } from './readiness.ts'
import { containerSecurity, podSecurity } from './security.ts'
import type { Storage } from './storage/mounts.ts'
import { fillerName, podVolumes, withPlainFolders } from './storage/pod-volumes.ts'

/** How long an old Pod goes on serving, until every proxy has heard that it ends. */
const drainSeconds = 5

/** Kubernetes and the C libraries take no more. */
const maxNameservers = 3

/** All that was decided about a service. */
export interface ServicePlan extends Neighbourhood {
  readonly service: Service
  readonly exposure: Exposure
  readonly storage: Storage
  readonly isJob: boolean
  readonly stopsFirst: boolean
}

/** Labels of Docker hold any text, so they become annotations. */
export function annotationsOf(
  labels: Readonly<Record<string, string>>,
  origin: Origin,
  { findings }: Converting,
): Readonly<Record<string, string>> {
  const { valid = [], invalid = [] } = Object.groupBy(Object.entries(labels), ([key]) => {
    if (qualifiedName(key).length === 0) return 'valid'
    // Nothing is lost with a label for a proxy: it has become a route.
    return /^(traefik|caddy)[._]/.test(key) ? 'read' : 'invalid'
  })
  if (invalid.length > 0) {
    findings.warn(
      origin,
      `Kubernetes does not take these names, so they are left out: ${invalid.map(([key]) => key).join(', ')}`,
    )
  }
  return Object.fromEntries(valid)
}

function resourcesOf(service: Service, { findings }: Converting): ResourceRequirements | undefined {
  const { limits, reservations, gpus } = service.deploy
  const cpu = (cpus: number): string =>
    Number.isInteger(cpus) ? String(cpus) : `${Math.max(1, Math.round(cpus * 1000))}m`
  const amounts = [
    ['cpu', limits.cpus, reservations.cpus, cpu],
    ['memory', limits.memoryBytes, reservations.memoryBytes, quantityOf],
  ] as const
  const limited: Record<string, string> = gpus > 0 ? { 'nvidia.com/gpu': String(gpus) } : {}
  const requested: Record<string, string> = {}
  for (const [name, limit, reservation, format] of amounts) {
    if (limit !== undefined) limited[name] = format(limit)
    // Kubernetes would reserve all of a limit that stands alone, and Docker reserves nothing.
    if (limit !== undefined || reservation !== undefined) requested[name] = format(reservation ?? 0)
    if ((reservation ?? 0) > (limit ?? Number.POSITIVE_INFINITY)) {
      findings.refuse(service.at('deploy', 'resources'), `reserves more ${name} than its limit`)
    }
  }
  return unlessBlank({ limits: unlessBlank(limited), requests: unlessBlank(requested) })
}

function portsOf({ exposure, service }: ServicePlan): readonly ContainerPort[] {
  // In the machine's network Kubernetes takes every listed port for one of the machine.
  if (service.networkMode === 'host' && exposure.site === undefined) return []
  return exposure.known.map((port) => {
    const name = portNameOf(port, exposure)
    const own = exposure.onMachine.find((other) => portNameOf(other, exposure) === name)
    return {
      name,
      containerPort: port.target,
      protocol: port.protocol.toUpperCase(),
      hostPort: own?.published,
      hostIP: own?.hostIp,
    }
  })
}

/** An entrypoint that is empty switches off that of the image, and then the command is the program. */
function commandOf(service: Service, { findings }: Converting): Pick<Container, 'command' | 'args'> {
  const entrypoint = service.entrypoint?.join('') === '' ? [] : service.entrypoint
  const command = service.command?.map(literal) ?? []
  if (entrypoint?.length !== 0) return { command: entrypoint?.map(literal), args: unlessEmpty(command) }
  if (command.length === 0) findings.warn(service.at('entrypoint'), 'has no effect without a command')
  return { command: unlessEmpty(command) }
}

const hasLowPort = ({ service, exposure }: ServicePlan): boolean =>
  [...exposure.known, ...service.imagePorts].some(({ target }) => target < 1024)

const drains = ({ service, isJob, stopsFirst }: ServicePlan): boolean =>
  !isJob && (!stopsFirst || (service.deploy.replicas ?? 1) > 1)

function lifecycleOf(plan: ServicePlan): Container['lifecycle'] {
  const { postStart, preStop } = plan.service
  const drain = drains(plan) ? { sleep: { seconds: drainSeconds } } : undefined
  return unlessBlank({
    postStart: postStart === undefined ? undefined : { exec: { command: postStart } },
    preStop: preStop === undefined ? drain : { exec: { command: preStop } },
  })
}

/**
 * The only Pod of a service has its name, so that a program can listen on that name. Replicas each need one of their
 * own.
 */
function hostnameOf(service: Service, { findings }: Converting): string | undefined {
  const { hostname, name, deploy, networkMode } = service
  if (networkMode === 'host') return undefined
  if (hostname === undefined)
    return deploy.mode === 'replicated' && (deploy.replicas ?? 1) <= 1 ? objectName(name) : undefined
  if (dnsLabel(hostname).length === 0) return hostname
  const short = objectName(hostname.split('.')[0] ?? '')
  findings.warn(service.at('hostname'), `others find the service by this name, but the container calls itself ${short}`)
  return short
}

function hostAliasesOf(service: Service, hostname: string | undefined, { findings }: Converting): readonly HostAlias[] {
  // The names of a service lead to its ready Pods, so a healthcheck that uses one would never pass.
  const probed = new Set(service.healthcheck?.command.flatMap((word) => word.split(/[^\w.-]+/)))
  const own = [service.name, ...service.aliases].filter(
    (name) => probed.has(name) && name !== hostname && dnsSubdomain(name).length === 0,
  )
  const entries = [...service.extraHosts, ...own.map((name) => ({ name, address: '127.0.0.1' }))].filter(({ name }) => {
    const isValid = dnsSubdomain(name.toLowerCase()).length === 0
    if (!isValid) findings.warn(service.at('extra_hosts'), `${name} is left out: Kubernetes does not take such a name`)
    return isValid
  })
  const byAddress = Map.groupBy(entries, ({ address }) => address)
  return [...byAddress].map(([ip, named]) => ({
    ip,
    hostnames: [...new Set(named.map(({ name }) => name.toLowerCase()))],
  }))
}

function namesOf(
  service: Service,
  converting: Converting,
): Pick<PodSpec, 'hostname' | 'hostAliases' | 'dnsConfig' | 'dnsPolicy'> {
  const hostname = hostnameOf(service, converting)
  const options = service.dnsOptions.map((option) => {
    const [name = '', value] = option.split(':')
    return { name, value }
  })
  const isOnHost = service.networkMode === 'host'
  // As in Docker, a container in the host's network asks its DNS servers directly, and finds no services then.
  const nameservers = isOnHost ? unlessEmpty(service.dnsServers.slice(0, maxNameservers)) : undefined
  const hostPolicy = nameservers === undefined ? 'ClusterFirstWithHostNet' : 'None'
  return {
    hostname,
    hostAliases: unlessEmpty(hostAliasesOf(service, hostname, converting)),
    dnsPolicy: isOnHost ? hostPolicy : undefined,
    dnsConfig: unlessBlank({
      nameservers,
      searches: unlessEmpty(service.dnsSearch),
      options: unlessEmpty(options),
    }),
  }
}

function runtimeClassOf(service: Service, { findings }: Converting): string | undefined {
  if (service.runtime === undefined || service.runtime === 'runc') return undefined
  const name = objectName(service.runtime)
  findings.warn(service.at('runtime'), `its containers start only if the cluster has the RuntimeClass ${name}`)
  return name
}

/** The template of a service's Pods. Adds the ConfigMaps and Secrets that it names. */
export function podTemplate(plan: ServicePlan, converting: Converting): PodTemplateSpec {
  const { exposure, isJob, isAlone } = plan
  const service = withoutPostponed(plan.service, converting)
  const { findings } = converting
  const name = objectName(service.name)
  const hasDefaults = getsDockerDefaults(service, converting)
  const storage = hasDefaults ? withPlainFolders(plan.storage) : plan.storage
  const { volumes, mounts, devices, copiers, filler } = podVolumes(service, storage, converting)
  const image = {
    image: imageOf(service, converting),
    imagePullPolicy: imagePullPolicyOf(service, converting),
  }
  const container: Container = {
    name,
    ...image,
    ...commandOf(service, converting),
    workingDir: service.workingDir,
    env: unlessEmpty(environmentOf(service, converting)),
    ports: unlessEmpty(portsOf(plan)),
    volumeMounts: unlessEmpty(mounts),
    resources: resourcesOf(service, converting),
    ...(isJob ? {} : probesOf(service, exposure, converting)),
    lifecycle: lifecycleOf(plan),
    securityContext: containerSecurity(service, findings),
    stdin: service.stdinOpen || undefined,
    tty: service.tty || undefined,
  }
  const annotations = {
    ...dockerAnnotations(service, storage.mountings, converting),
    ...networkSettingsOf(service, converting),
    ...(isJob ? {} : readinessAnnotations(service, exposure, converting)),
    ...(devices.length === 0 ? {} : { [devicesAnnotation]: devices.join(',') }),
    ...annotationsOf(service.labels, service.at('labels'), converting),
    ...annotationsOf(service.annotations, service.at('annotations'), converting),
    ...(filler === undefined ? {} : { [optionalInitAnnotation]: fillerName }),
    ...(filler === undefined && copiers.length === 0 ? {} : { 'kubectl.kubernetes.io/default-container': name }),
  }
  const labels = {
    ...converting.labels(service),
    ...networkLabels(service, converting),
    ...(isAlone ? { [aloneLabel]: name } : {}),
  }
  const fillers = filler === undefined ? [] : [{ ...filler, ...image }]
  const spec: PodSpec = {
    initContainers: unlessEmpty([...copiers, ...fillers].map((init) => ({ ...init, args: init.args?.map(literal) }))),
    containers: [container],
    imagePullSecrets: pullSecretsOf(service, converting),
    volumes: unlessEmpty(volumes),
    restartPolicy: isJob ? 'Never' : undefined,
    terminationGracePeriodSeconds: wholeSeconds(service.stopGraceSeconds + (drains(plan) ? drainSeconds : 0)),
    // Docker gives a container neither a token for the cluster, nor variables such as REDIS_PORT=tcp://…, which
    // programs misread.
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: podSecurity(service, hasDefaults || hasLowPort(plan), findings),
    runtimeClassName: runtimeClassOf(service, converting),
    hostNetwork: service.networkMode === 'host' || undefined,
    hostPID: service.hostPid || undefined,
    hostIPC: service.hostIpc || undefined,
    // The sandbox's first process then does what Docker's init does: it reaps, and the program is not process 1.
    shareProcessNamespace: (service.init && !service.hostPid) || undefined,
    ...namesOf(service, converting),
    ...placementOf(service, plan, converting),
  }
  return { metadata: { labels, annotations: unlessBlank(annotations) }, spec }
}
