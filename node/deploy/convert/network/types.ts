// What was decided about the hosts of a service.
import type { LabelRoute } from '../labels/types.ts'

/** The hosts of a service. */
export interface WebSite {
  readonly hosts: readonly string[]
  /** The path prefixes that it serves on each of them. */
  readonly paths: readonly string[]
  /** The port of the container, which speaks HTTP. */
  readonly port: number
  readonly isPortGuessed: boolean
  /** Whether the Ingress keeps some clients out, besides by `x-shoal.allow`. */
  readonly isGuarded: boolean
  /** If it comes from labels: which of the paths each host has, and how they are served. */
  readonly routes?: readonly LabelRoute[]
  /** Further ports to which its routes lead. */
  readonly otherPorts?: readonly number[]
  /** Further hosts, each with the one to which it redirects. */
  readonly redirects?: ReadonlyMap<string, string>
}
