// What the API server measures: names and labels are those of the reference, so that its dashboards work.
// The recorders are made where the numbers arise.
import { counter, gauge, histogram } from '../base/metrics.ts'
import { maxAnswerBytesWaiting, maxBodyBytesWaiting, maxConnections, maxReadsInFlight, maxStrangers, maxWatches, maxWritesInFlight } from './limits.ts'

/** What a request was for. `scope` is how much of a kind: a resource, a namespace or the cluster. */
export const requestLabels = ['verb', 'group', 'version', 'resource', 'subresource', 'scope', 'component'] as const

export type RequestLabel = (typeof requestLabels)[number]

export const requestsTotal = counter('apiserver_request_total', 'Requests by verb, resource and answer.', [...requestLabels, 'code'])

export const requestSeconds = histogram(
  'apiserver_request_duration_seconds', 'Time to answer a request; watches and streams are left out.',
  [0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.5, 2, 3, 5, 10, 30, 60], requestLabels,
)

export const requestSliSeconds = histogram(
  'apiserver_request_sli_duration_seconds', 'The same time in the steps in which service levels are counted. Unlike in the reference, time in which webhooks answer counts.',
  [0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45, 60], requestLabels,
)

export const terminationsTotal = counter('apiserver_request_terminations_total', 'Requests that were refused because too many were under way, or given up because they took too long.', [...requestLabels, 'code'])

export const openConnections = gauge('shoal_api_connections', 'Connections to the API server that are open now.')

const megabytes = (bytes: number): string => `${bytes / 1024 / 1024} MiB`

export const refusedTotal = counter(
  'shoal_api_refused_total',
  `Requests, connections and data that were refused because a limit of this peer was reached. One user may have at once: ${maxReadsInFlight} reads, ${maxWritesInFlight} writes, ${maxWatches} watches and streams (watches), ${maxConnections} connections, ${megabytes(maxBodyBytesWaiting)} of request bodies (bodies), ${megabytes(maxAnswerBytesWaiting)} of long answers that wait for the client (answers). One address may have ${maxStrangers} connections without a known user (strangers). The service accounts of a namespace count as one user. Administrators and nodes have room of their own.`,
  ['limit'],
)

export const clientCertificateSeconds = histogram(
  'apiserver_client_certificate_expiration_seconds', 'How long the certificate by which a client is known was still valid, for each request.',
  [0, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400, 172_800, 345_600, 604_800, 2_592_000, 7_776_000, 15_552_000, 31_104_000],
)

export const inFlight = gauge('apiserver_current_inflight_requests', 'Requests being handled now; request_kind is readOnly or mutating.', ['request_kind'])

export const longRunning = gauge('apiserver_longrunning_requests', 'Watches and streams that are open now.')

export const unavailableServices = gauge('aggregator_unavailable_apiservice', '1 for an API service whose server does not answer, 0 for the others.', ['name'])

export const clientRequests = counter('rest_client_requests_total', "Requests of the daemon's own parts to the API, by method and answer. They stay within the process.", ['method', 'code', 'host'])

export const clientSeconds = histogram('rest_client_request_duration_seconds', 'Time that the API took to answer requests of the daemon\'s own parts.', [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60], ['verb', 'host'])

export const nominalSeats = gauge(
  'apiserver_flowcontrol_nominal_limit_seats',
  'Requests that a limited priority level may run at once.',
  ['priority_level'],
)
