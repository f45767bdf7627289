// The API paths for the traffic of Ingresses and Gateways. Both take `?namespace=`; without it they cover all.

/** The last hour of each host, for whoever may list Ingresses. */
export const trafficPath = '/shoal/ingress/traffic'

/** The access log, for whoever may get `pods/log`. It also takes `host`, `sinceMs`, `untilMs` and `tail`. */
export const accessLogPath = '/shoal/ingress/access-log'

/** The most lines that one request for the access log returns. A larger `tail` is refused. */
export const maxAccessLogLines = 1_000

/** A node has this long to search its access log. Then it stops, and is reported as missing. */
export const accessLogWaitMs = 10_000
