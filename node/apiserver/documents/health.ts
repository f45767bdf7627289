// The health documents: `/livez`, `/readyz` and the older `/healthz`, each check alone below them, and all of them in words with
// `?verbose`. They are for machines that only look at the status, and for people who ask why.
// Source: Kubernetes documentation, "Kubernetes API health endpoints", "Kubernetes Component SLI Metrics".
import type { Family } from '../../base/exposition.ts'
import type { Answer } from '../call.ts'

/** Why a check fails, or undefined while it passes. */
export type HealthCheck = () => string | undefined

export interface HealthChecks {
  /** Failing ones mean that the server must be started anew. */
  readonly live: { readonly [name: string]: HealthCheck }
  /** Failing ones mean that it should not be asked now. */
  readonly ready: { readonly [name: string]: HealthCheck }
}

/** What the checks look at. */
export interface HealthFacts {
  readonly hasTokenKeys: () => boolean
  readonly namespaces: () => Iterable<string>
}

/** These cannot be deleted, so they are missing only while a new cluster starts. */
const systemNamespaces = new Set(['default', 'kube-system', 'kube-public'])

/** The checks of a peer. None needs a quorum, because a peer without one still serves reads. */
export function healthChecks({ hasTokenKeys, namespaces }: HealthFacts): HealthChecks {
  return {
    live: { ping: () => undefined },
    ready: {
      'token-keys': () => (hasTokenKeys() ? undefined : 'the agreed state has not arrived yet'),
      'poststarthook/start-system-namespaces-controller': () =>
        (systemNamespaces.isSubsetOf(new Set(namespaces())) ? undefined : 'the system namespaces do not exist yet'),
    },
  }
}

const text = (code: number, body: string): Answer => ({ kind: 'text', code, contentType: 'text/plain; charset=utf-8', text: body })

/** The answer at a path; undefined when it is none of these, or names no check. */
export function healthAnswer(checks: HealthChecks, path: string, query: URLSearchParams): Answer | undefined {
  const [whole, kind, one] = /^\/(livez|readyz|healthz)(?:\/(.+))?$/.exec(path) ?? []
  if (whole === undefined) return undefined
  const all = Object.entries(kind === 'readyz' ? { ...checks.live, ...checks.ready } : checks.live)
  const chosen = one === undefined ? all.filter(([name]) => !query.getAll('exclude').includes(name)) : all.filter(([name]) => name === one)
  if (one !== undefined && chosen.length === 0) return undefined
  const results = chosen.map(([name, check]) => [name, check()] as const)
  const isHealthy = results.every(([, failure]) => failure === undefined)
  if (isHealthy && !query.has('verbose')) return text(200, 'ok')
  const lines = results.map(([name, failure]) => (failure === undefined ? `[+]${name} ok` : `[-]${name} failed: ${failure}`))
  if (one === undefined) lines.push(...all.filter((check) => !chosen.includes(check)).map(([name]) => `[+]${name} excluded: ok`))
  return text(isHealthy ? 200 : 500, `${lines.join('\n')}\n${kind} check ${isHealthy ? 'passed' : 'failed'}\n`)
}

/** The same checks as metrics. */
export function healthFamily({ live, ready }: HealthChecks): Family {
  const samples = Object.entries({ healthz: live, livez: live, readyz: { ...live, ...ready } })
    .flatMap(([type, checks]) => Object.entries(checks).map(([name, check]) => ({ labels: { name, type }, value: check() === undefined ? 1 : 0 })))
  return { name: 'kubernetes_healthcheck', type: 'gauge', help: 'Whether a check of health passes (1) or fails (0).', samples }
}
