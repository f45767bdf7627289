// When a Pod counts as ready. Docker never restarts an unhealthy container, so a healthcheck becomes a readiness probe,
// and kills only with `x-shoal.restart_unhealthy`. Without one, a service is ready once it listens, if a port of it is
// known. A port that is only a guess delays that, but does not prevent it.
import { readyAfterAnnotation, readyAfterMsOf } from '../../objects/docker/annotations.ts'
import type { Container } from '../../objects/generated/core-v1.ts'
import { layeredHealthcheck } from '../compose/service/process.ts'
import type { Finding, Healthcheck, Project, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { literal } from './environment.ts'
import { liveTemplates } from './live.ts'
import { mentionedPort } from './mentions.ts'
import type { Exposure } from './network/exposure.ts'
import { isDatabaseServer } from './storage/databases.ts'

type Probes = Pick<Container, 'readinessProbe' | 'startupProbe' | 'livenessProbe'>

/** A startup probe kills at its threshold. With this one, that takes years. */
const neverFailed = 100_000_000

/** Most servers listen within this time. One that never opens the guessed port is unreachable for as long. */
const guessedPortSeconds = 60

/** Seconds as the API takes them: whole ones, at least one, in 32 bits. */
export const wholeSeconds = (seconds: number): number => Math.min(2 ** 31 - 1, Math.max(1, Math.ceil(seconds)))

/** How long the healthcheck lets a container take until it is healthy. */
export function startSecondsOf({ healthcheck }: Service): number {
  if (healthcheck === undefined) return 0
  return wholeSeconds(healthcheck.startPeriodSeconds + healthcheck.retries * healthcheck.intervalSeconds)
}

/**
 * A word of a probe's command that stays as it is. What the kubelet would not touch, such as `$(hostname)`, is left
 * readable.
 */
function probeWord(word: string, variables: readonly string[]): string {
  const isExpanded = word.includes('$$') || variables.some((name) => word.includes(`$(${name})`))
  return isExpanded ? literal(word) : word
}

function probesByHealthcheck(healthcheck: Healthcheck, variables: readonly string[]): Probes {
  const { intervalSeconds, timeoutSeconds, retries, startIntervalSeconds } = healthcheck
  const command = healthcheck.command.map((word) => probeWord(word, variables))
  const attempt = { exec: { command }, timeoutSeconds: wholeSeconds(timeoutSeconds) }
  const readinessProbe = { ...attempt, periodSeconds: wholeSeconds(intervalSeconds), failureThreshold: retries }
  if (startIntervalSeconds === undefined) return { readinessProbe }
  return {
    readinessProbe,
    startupProbe: { ...attempt, periodSeconds: wholeSeconds(startIntervalSeconds), failureThreshold: neverFailed },
  }
}

/** The probes, with those that restart a container once it has been unhealthy for `maxSeconds`. */
function restarting(probes: Probes, healthcheck: Healthcheck, maxSeconds: number): Probes {
  const { readinessProbe, startupProbe } = probes
  const { startPeriodSeconds, intervalSeconds, retries } = healthcheck
  const attemptsIn = (seconds: number, periodSeconds = 1): number => Math.ceil(seconds / periodSeconds)
  const failureThreshold = Math.min(neverFailed, retries + attemptsIn(maxSeconds, readinessProbe?.periodSeconds))
  const livenessProbe = { ...readinessProbe, failureThreshold }
  if (startupProbe === undefined) {
    // Failures within the start period do not count.
    const initialDelaySeconds = wholeSeconds(startPeriodSeconds + intervalSeconds)
    return { readinessProbe, livenessProbe: { ...livenessProbe, initialDelaySeconds } }
  }
  const startSeconds = startPeriodSeconds + retries * intervalSeconds + maxSeconds
  const atStart = Math.min(neverFailed, 1 + attemptsIn(startSeconds, startupProbe.periodSeconds))
  return { readinessProbe, livenessProbe, startupProbe: { ...startupProbe, failureThreshold: atStart } }
}

function isAwaitedHealthy({ name }: Service, { services }: Project): boolean {
  return services.some(({ dependsOn }) =>
    dependsOn.some((each) => each.service === name && each.condition === 'service_healthy'),
  )
}

/**
 * The service with its image's HEALTHCHECK, if the file relies on that. Otherwise the check is not used: under Docker
 * it may fail unnoticed for years, and here it would cut the service off.
 */
export function withImageHealthcheck(service: Service, { project, options }: Converting): Service {
  const image = options.imageConfigs?.get(service.name)?.healthcheck
  const [form = 'NONE', ...words] = image?.test ?? []
  if (service.healthcheck !== undefined || service.isUnchecked || form === 'NONE' || words.length === 0) return service
  const isConfigured = service.healthcheckTimes !== undefined || service.deploy.maxUnhealthySeconds !== undefined
  if (!isConfigured && !isAwaitedHealthy(service, project)) return service
  const command = form === 'CMD' ? words : ['/bin/sh', '-c', ...words]
  return { ...service, healthcheck: layeredHealthcheck(command, service.healthcheckTimes, image) }
}

/** Whether the deployed service has had to listen on this port. Changing its probe would restart it for nothing. */
function isProven(port: number, { name }: Service, { options }: Converting): boolean {
  return liveTemplates(options.live, name)
    .filter((template) => readyAfterMsOf(template) === undefined)
    .some(({ spec }) => spec?.containers[0]?.readinessProbe?.tcpSocket?.port === port)
}

function isPublishedWithoutTcp(port: number, { ports }: Service): boolean {
  const protocols = ports.filter(({ target }) => target === port).map(({ protocol }) => protocol)
  return protocols.length > 0 && !protocols.includes('tcp')
}

/** The port on which a service without a healthcheck is expected to listen. */
function probedPort(service: Service, exposure: Exposure, converting: Converting): number | undefined {
  const known = exposure.known.filter(({ protocol }) => protocol === 'tcp').map(({ target }) => target)
  const named = known.length > 0 ? known : [mentionedPort(service, converting.project) ?? []].flat()
  const listed = named.filter((port) => !isPublishedWithoutTcp(port, service) || isProven(port, service, converting))
  // Of several, the one for plain HTTP is the likeliest to be in use: 443 often waits for a certificate, and 9229 for a
  // debugger.
  const likeliest = listed.includes(80) ? 80 : listed[0]
  return exposure.site?.port ?? (service.isUnchecked || service.networkMode === 'none' ? undefined : likeliest)
}

/** The annotation that ends the wait for a port, if the service may well work without listening there. */
export function readinessAnnotations(
  service: Service,
  exposure: Exposure,
  converting: Converting,
): Readonly<Record<string, string>> {
  const port = service.healthcheck === undefined ? probedPort(service, exposure, converting) : undefined
  if (port === undefined || isProven(port, service, converting)) return {}
  if (isDatabaseServer(service) || isAwaitedHealthy(service, converting.project)) return {}
  const { site, onPeers, picked, onMachine } = exposure
  // Such as that of a setup wizard, which opens the site's port.
  const hasOtherPort = [...onPeers, ...picked, ...onMachine].some(
    ({ protocol, target }) => protocol === 'tcp' && target !== port,
  )
  const isGuess = site === undefined || (site.isPortGuessed && hasOtherPort)
  return isGuess ? { [readyAfterAnnotation]: String(guessedPortSeconds) } : {}
}

/** The line that says when a service is ready, for the case that it runs and never gets ready. */
export function readinessRule(service: Service, exposure: Exposure, converting: Converting): Finding | undefined {
  const rule = 'unlike in Docker, a deployment waits until'
  if (service.healthcheck !== undefined) return { ...service.at('healthcheck'), text: `${rule} the healthcheck passes` }
  const port = probedPort(service, exposure, converting)
  if (port === undefined || exposure.site !== undefined) return undefined
  const origin = service.ports.find(({ target }) => target === port)?.at() ?? service.at('expose')
  const remedy = 'if the service does not listen there, add a healthcheck or `healthcheck: { disable: true }`'
  return { ...origin, text: `${rule} port ${port} accepts connections; ${remedy}` }
}

/** The probes of a service that keeps running. */
export function probesOf(service: Service, exposure: Exposure, converting: Converting): Probes {
  const { project, findings, options, awaitsImages } = converting
  const variables = [...service.environment.map(({ name }) => name), ...Object.keys(options.environment ?? {})]
  const { healthcheck, deploy } = service
  if (healthcheck !== undefined) {
    const probes = probesByHealthcheck(healthcheck, variables)
    return deploy.maxUnhealthySeconds === undefined
      ? probes
      : restarting(probes, healthcheck, deploy.maxUnhealthySeconds)
  }
  if (!awaitsImages && deploy.maxUnhealthySeconds !== undefined)
    findings.warn(service.at('x-shoal', 'restart_unhealthy'), 'has no effect without a healthcheck; add one')
  const port = probedPort(service, exposure, converting)
  if (!awaitsImages && (service.healthcheckTimes !== undefined || isAwaitedHealthy(service, project))) {
    const condition = port === undefined ? 'runs' : `listens on port ${port}`
    findings.warn(service.at('healthcheck'), `has no healthcheck here, so it counts as healthy once it ${condition}`)
  }
  return port === undefined
    ? {}
    : { readinessProbe: { tcpSocket: { port }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 5 } }
}
