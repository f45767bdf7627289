// The metrics of each host. Their labels come from routes, never from requests.
import { counter, histogram } from '../../../base/metrics.ts'
import { latencyBounds } from '../../model/traffic/counts.ts'

/** The number of responses. */
export const ingressRequests = counter(
  'shoal_ingress_requests_total',
  'Requests to Ingresses and Gateways on this node, by the host of their route and status class, such as 5xx.',
  ['namespace', 'host', 'status'],
)

/** Their latency. */
export const ingressLatency = histogram(
  'shoal_ingress_response_seconds',
  'Time from the headers of a request to the headers of its response.',
  latencyBounds,
  ['namespace', 'host'],
)
