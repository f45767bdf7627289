// The server's own paths that are no API resources: health, version, metrics, the OpenAPI documents, the issuer of tokens
// and, beyond Kubernetes, what only Shoal can tell.
// Source: API reference, version.Info.
import type { Answer, Call } from '../call.ts'
import type { JsonObject } from '../../objects/json.ts'
import { expositionText, expositionType } from '../../base/exposition.ts'
import { gitVersionOf, type Release, speaks } from '../../base/releases.ts'
import { healthAnswer, healthFamily } from './health.ts'
import type { HealthChecks } from './health.ts'
import { type DaemonFacts, flagz, statusz } from './z-pages.ts'
import { methodNotAllowed } from '../status.ts'

export interface ServerPathsDeps {
  readonly release: () => Release
  readonly nowMs: () => number
  readonly flags: DaemonFacts['flags']
  readonly health: HealthChecks
  readonly issuer: (path: string) => Answer | undefined
  readonly metricsText: () => Promise<string>
  readonly openApi: (call: Call, accept: string) => Promise<Answer | undefined>
  /** Paths beyond Kubernetes, such as `/shoal/peers`, and what is answered there. */
  readonly views?: { readonly [path: string]: () => Promise<JsonObject> } | undefined
}

/** The index of the OpenAPI documents of version 3. */
export const openApiIndex = '/openapi/v3'

const listedPaths = [
  '/.well-known/openid-configuration', '/api', '/apis', '/flagz', '/healthz', '/livez', '/metrics', '/metrics/slis', '/openapi/v2', '/openapi/v3',
  '/openid/v1/jwks', '/readyz', '/statusz', '/version',
]
const plain = 'text/plain; charset=utf-8'
const text = (code: number, body: string): Answer => ({ kind: 'text', code, contentType: plain, text: body })

export class ServerPaths {
  readonly #deps: ServerPathsDeps
  readonly #startedMs: number

  constructor(deps: ServerPathsDeps) {
    this.#deps = deps
    this.#startedMs = deps.nowMs()
  }

  #facts(): DaemonFacts {
    const { nowMs, release, flags } = this.#deps
    return { startedMs: this.#startedMs, nowMs: nowMs(), release: release(), flags }
  }

  async handle(call: Call, path: string, accept: string): Promise<Answer> {
    const known = await this.#find(call, accept, path.length > 1 ? path.replace(/\/+$/, '') : path)
    if (known === undefined) return text(404, '404 page not found\n')
    if (call.method !== 'GET' && call.method !== 'HEAD') throw methodNotAllowed()
    return known
  }

  async #find(call: Call, accept: string, path: string): Promise<Answer | undefined> {
    switch (path) {
      case '/version': return { kind: 'value', code: 200, value: versionInfo(this.#deps.release()) }
      case '/statusz': return statusz(this.#facts(), accept)
      case '/flagz': return flagz(this.#facts(), accept)
      case '/metrics': return { kind: 'text', code: 200, contentType: expositionType, text: await this.#deps.metricsText() }
      case '/metrics/slis': return { kind: 'text', code: 200, contentType: expositionType, text: expositionText([healthFamily(this.#deps.health)]) }
      case '/': return { kind: 'value', code: 200, value: { paths: listedPaths } }
      default: {
        const view = this.#deps.views?.[path]
        if (view !== undefined) return { kind: 'value', code: 200, value: await view() }
        const known = healthAnswer(this.#deps.health, path, call.query) ?? this.#deps.issuer(path)
        if (known !== undefined) return known
        return path.startsWith('/openapi/') ? this.#deps.openApi({ ...call, path }, accept) : undefined
      }
    }
  }
}

function versionInfo(release: Release): JsonObject {
  const [major, minor] = release.split('.')
  const compatibility = { emulationMajor: major, emulationMinor: minor, minCompatibilityMajor: major, minCompatibilityMinor: String(Number(minor) - 1) }
  return {
    major, minor, ...(speaks({ release }, '1.36') ? compatibility : {}),
    gitVersion: gitVersionOf(release), gitCommit: '0000000000000000000000000000000000000000', gitTreeState: 'clean', buildDate: '2025-03-11T00:00:00Z',
    goVersion: 'go1.23.6', compiler: 'node', platform: 'linux/amd64',
  }
}
