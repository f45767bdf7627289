// Counts and times requests under the labels of the reference. Only names of kinds that are served become labels: each
// set of labels takes memory for good, and anybody may ask for anything.
import type { Counter, Histogram, LabelValues, Metrics } from '../../base/metrics.ts'
import {
  clientCertificateSeconds,
  requestSeconds,
  requestSliSeconds,
  requestsTotal,
  terminationsTotal,
} from '../metrics.ts'
import type { RequestLabel } from '../metrics.ts'
import type { RequestInfo } from '../request-info.ts'

/** As the reference names them here: by method, but for lists, watches and deletions of many. */
const verbs: ReadonlyMap<string, string> = new Map([
  ['get', 'GET'],
  ['list', 'LIST'],
  ['watch', 'WATCH'],
  ['create', 'POST'],
  ['update', 'PUT'],
  ['patch', 'PATCH'],
  ['delete', 'DELETE'],
  ['deletecollection', 'DELETECOLLECTION'],
])

function scopeOf(info: RequestInfo): string {
  if (info.kind === 'path') return ''
  if (info.name !== '' || info.verb === 'create') return 'resource'
  return info.namespace === '' ? 'cluster' : 'namespace'
}

/** The labels of a request. Pure. */
export function labelsOf(info: RequestInfo, isServed: boolean): LabelValues<RequestLabel> {
  const place = info.kind === 'resource' && isServed ? info : { group: '', version: '', resource: '', subresource: '' }
  return {
    verb: verbs.get(info.verb) ?? 'other',
    group: place.group,
    version: place.version,
    resource: place.resource,
    subresource: place.subresource,
    scope: scopeOf(info),
    component: 'apiserver',
  }
}

export class RequestMetrics {
  readonly #requests: Counter<RequestLabel | 'code'>
  readonly #terminations: Counter<RequestLabel | 'code'>
  readonly #seconds: readonly Histogram<RequestLabel>[]
  readonly #certificates: Histogram<never>

  constructor(metrics: Metrics) {
    this.#requests = metrics.counter(requestsTotal)
    this.#terminations = metrics.counter(terminationsTotal)
    this.#seconds = [metrics.histogram(requestSeconds), metrics.histogram(requestSliSeconds)]
    this.#certificates = metrics.histogram(clientCertificateSeconds)
  }

  /** A client showed a certificate that is valid for so long. */
  known(certificateLeftMs: number): void {
    this.#certificates.observe({}, certificateLeftMs / 1000)
  }

  /** A request was answered; `tookMs` is undefined for those that last as long as the client wants. */
  answered(labels: LabelValues<RequestLabel>, code: number, tookMs: number | undefined): void {
    const withCode = { ...labels, code: String(code) }
    this.#requests.add(withCode)
    // An eviction is refused with 429 for the sake of a budget.
    if (code === 504 || (code === 429 && labels.subresource !== 'eviction')) this.#terminations.add(withCode)
    if (tookMs !== undefined) for (const histogram of this.#seconds) histogram.observe(labels, tookMs / 1000)
  }
}
