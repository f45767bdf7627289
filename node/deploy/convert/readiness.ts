// When a Pod counts as ready. Docker never restarts an unhealthy container, so a healthcheck becomes a readiness probe
// and nothing that kills. Without one, a service is ready once it listens, if a port of it is known.
import type { Container } from '../../objects/generated/core-v1.ts'
import type { Healthcheck, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { literal } from './environment.ts'
import { mentionedPort } from './mentions.ts'
import type { Exposure } from './network/exposure.ts'

type Probes = Pick<Container, 'readinessProbe' | 'startupProbe'>

/** A startup probe kills at its threshold. With this one, that takes years. */
const neverFailed = 100_000_000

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

/** The probes of a service that keeps running. */
export function probesOf(service: Service, exposure: Exposure, { project, findings, options }: Converting): Probes {
  const variables = [...service.environment.map(({ name }) => name), ...Object.keys(options.environment ?? {})]
  if (service.healthcheck !== undefined) return probesByHealthcheck(service.healthcheck, variables)
  const listed = exposure.known.filter(({ protocol }) => protocol === 'tcp').map(({ target }) => target)
  // Of several, the one for plain HTTP is the likeliest to be in use: 443 often waits for a certificate, and 9229 for a
  // debugger.
  const likeliest = listed.includes(80) ? 80 : (listed[0] ?? mentionedPort(service, project))
  const port = exposure.site?.port ?? (service.isUnchecked || service.networkMode === 'none' ? undefined : likeliest)
  const isAwaited = project.services.some(({ dependsOn }) =>
    dependsOn.some((each) => each.service === service.name && each.condition === 'service_healthy'),
  )
  if (isAwaited) {
    findings.warn(
      service.at(),
      `has no healthcheck here, so it counts as healthy once it ${port === undefined ? 'runs' : `listens on port ${port}`}`,
    )
  }
  return port === undefined
    ? {}
    : { readinessProbe: { tcpSocket: { port }, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 5 } }
}
