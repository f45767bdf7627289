// The model by which labels for a reverse proxy become Ingresses. It is Traefik's, for all proxies. traefik.ts and
// other-proxies.ts read the labels into routers, with middlewares.ts for what each middleware does. routes.ts decides
// which router gets each path of each host, and ingresses.ts writes one Ingress for each.
import type { Middlewares } from '../../../ingress/model/ingress/settings.ts'
import type { Origin, Service } from '../../compose/types.ts'
import type { PathMatcher, Rule } from './rule.ts'

/** On an Ingress from labels: whom the owner has allowed to reach its host, as `--routes` spells it. */
export const routesAnnotation = 'shoal.dev/routes'

/** Texts by their names. */
export type Texts = Readonly<Record<string, string>>

/** What one middleware does. */
export interface Step {
  /** As the list of hosts shows it. */
  readonly name: string
  readonly annotations?: Texts
  readonly middlewares?: Middlewares
  /** The lines of an htpasswd file. */
  readonly users?: readonly string[]
  /** It redirects HTTP to HTTPS. */
  readonly toHttps?: boolean
  /** Why it closes its route, and what to do. */
  readonly fault?: string
}

/** Where a router sends requests. */
export interface Backend {
  readonly service: Service
  /** Undefined: the lowest port of the container. */
  readonly port: number | undefined
  readonly annotations: Texts
}

/** A router of Traefik, or what another proxy has in its place. */
export interface Router {
  readonly name: string
  readonly origin: Origin
  readonly rule: Rule
  /** Of the routers that match, the one with the highest gets the request. */
  readonly priority: number
  /** Empty: all. */
  readonly entryPoints: readonly string[]
  readonly hasTls: boolean
  readonly steps: readonly Step[]
  readonly backend: Backend
}

/** A path of a host, and what serves it. */
export interface LabelRoute extends PathMatcher, Pick<Router, 'origin' | 'entryPoints' | 'steps' | 'backend'> {
  readonly host: string
  readonly schemes: 'http' | 'https' | 'both'
}

/** A route as the owner is told of it. */
export interface OfferedRoute extends Pick<LabelRoute, 'host' | 'path' | 'schemes'> {
  readonly service: string
  readonly isClosed: boolean
  /** The names of what keeps some clients out. */
  readonly guards: readonly string[]
  /** Its entry points, if none has a usual name: they may have been for some clients only. */
  readonly entryPoints: readonly string[]
}
