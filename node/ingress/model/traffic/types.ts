// What nodes and the API report about the traffic of Ingresses and Gateways. These shapes pass between versions of
// Shoal, so fields may only be added.

/** A host of a namespace, as its routes name it. Both are empty for requests that match no route. */
export interface SiteName {
  readonly namespace: string
  /** May be a wildcard. `*` is a route for all hosts. */
  readonly host: string
}

/** A number of responses. */
export interface Counts {
  /** By status class, from 1xx to 5xx. */
  readonly statuses: number[]
  /** By the first of `latencyBounds` that they met. The last one counts all slower responses. */
  readonly latencies: number[]
  /** The sum of their latencies. */
  seconds: number
}

/** The responses of one site since the last report. */
export interface SiteCounts extends SiteName {
  readonly counts: Counts
}

/** The last hour of one site on one node. Minutes count from 1970, and those without requests are left out. */
export interface SiteHistory extends SiteName {
  readonly minutes: readonly (readonly [minute: number, counts: Counts])[]
}

/** One minute of a plot. The latency is the 95th percentile, and 0 without requests. */
export type TrafficPoint = readonly [
  atMs: number,
  requests: number,
  clientErrors: number,
  serverErrors: number,
  latencyMs: number,
]

/** The last hour of one site on all nodes. */
export interface SiteTraffic extends SiteName {
  readonly total: TrafficPoint
  readonly points: readonly TrafficPoint[]
}

/** One line of the access log. */
export interface AccessEntry {
  /** The version of the format. */
  readonly v: 1
  /** When the response ended. */
  readonly time: string
  readonly namespace: string
  /** As the client asked for it. */
  readonly host: string
  readonly client: string
  readonly method: string
  readonly path: string
  /** 499 if the client left before the response. */
  readonly status: number
  /** Of the response body, after compression. */
  readonly bytes: number
  readonly durationMs: number
  readonly referer?: string | undefined
  readonly userAgent?: string | undefined
  readonly requestId?: string | undefined
}

/** What the API has collected from the nodes. */
export interface Collected<Item> {
  readonly items: readonly Item[]
  /** The nodes that did not answer. */
  readonly missing: readonly string[]
}
