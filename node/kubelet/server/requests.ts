// What callers ask of the kubelet's server: paths and queries as Kubernetes' API servers send them. Pure.
import type { PulledImageRequest } from '../images/types.ts'
import type { LogOptions } from '../logs/reader.ts'
import type { ExecStreams } from '../runtime/types.ts'

type PlainKind = 'healthz' | 'metrics' | 'containerMetrics' | 'healthMetrics' | 'probeMetrics' | 'resourceMetrics' | 'pods' | 'runningPods' | 'statsSummary' | 'statsPast'

export type KubeletRequest =
  /** A brief summary has only what was measured already: the use of processor and memory. */
  | { readonly kind: PlainKind; readonly isBrief?: true }
  | { readonly kind: 'containerLogs'; readonly namespace: string; readonly pod: string; readonly container: string; readonly previous: boolean; readonly options: LogOptions }
  | { readonly kind: 'logHistory'; readonly query: URLSearchParams }
  | { readonly kind: 'exec'; readonly namespace: string; readonly pod: string; readonly container: string; readonly command: readonly string[]; readonly streams: ExecStreams }
  | { readonly kind: 'attach'; readonly namespace: string; readonly pod: string; readonly container: string; readonly streams: ExecStreams }
  | { readonly kind: 'portForward'; readonly namespace: string; readonly pod: string; readonly ports: readonly number[] }
  | { readonly kind: 'endpointOut'; readonly address: string }
  | { readonly kind: 'loadImage' }
  | { readonly kind: 'sendImage'; readonly image: string; readonly pulled?: PulledImageRequest }
  | { readonly kind: 'sendImagePart'; readonly image: string; readonly layer: string | undefined }
  | { readonly kind: 'heldImages' }
  | { readonly kind: 'ingressTraffic'; readonly query: URLSearchParams }
  | { readonly kind: 'keepImage'; readonly image: string; readonly from: string | undefined }
  | { readonly kind: 'sendPackage'; readonly hash: string }
  | { readonly kind: 'volumeContent'; readonly volume: string; readonly revertSteps?: number }
  /** What Docker has of a project, or the measure of one folder. */
  | { readonly kind: 'dockerData'; readonly query: URLSearchParams }
  | { readonly kind: 'volumeCopies'; readonly holder: string; readonly path: string }
  /** What a follower's control socket was asked: path and query. */
  | { readonly kind: 'command'; readonly target: string }

/** Paths that say all that there is to say. */
const plainPaths: ReadonlyMap<string, PlainKind> = new Map([
  ['/healthz', 'healthz'], ['/pods', 'pods'], ['/stats/summary', 'statsSummary'], ['/stats/past', 'statsPast'], ['/metrics', 'metrics'], ['/metrics/cadvisor', 'containerMetrics'],
  ['/metrics/probes', 'probeMetrics'], ['/metrics/resource', 'resourceMetrics'], ['/metrics/slis', 'healthMetrics'],
  ['/runningpods', 'runningPods'], ['/runningpods/', 'runningPods'],
])

const isTrue = (text: string | null): boolean => text === '1' || text === 'true'

function wholeNumber(text: string | null): number | undefined {
  return text !== null && /^\d+$/.test(text) ? Number(text) : undefined
}

function streamsOf(query: URLSearchParams): ExecStreams {
  const given = (...names: readonly string[]): boolean => names.some((name) => isTrue(query.get(name)))
  const tty = given('tty')
  // With a terminal both outputs are one stream.
  return { stdin: given('input', 'stdin'), stdout: given('output', 'stdout'), stderr: given('error', 'stderr') && !tty, tty }
}

function logOptions(query: URLSearchParams, nowMs: number): LogOptions {
  const seconds = wholeNumber(query.get('sinceSeconds'))
  const time = Date.parse(query.get('sinceTime') ?? '')
  return {
    follow: isTrue(query.get('follow')),
    tailLines: wholeNumber(query.get('tailLines')),
    sinceMs: seconds !== undefined ? nowMs - seconds * 1000 : Number.isNaN(time) ? undefined : time,
    timestamps: isTrue(query.get('timestamps')),
    limitBytes: wholeNumber(query.get('limitBytes')),
  }
}

function imageRequest(query: URLSearchParams): KubeletRequest {
  const request = { kind: 'sendImage', image: query.get('name') ?? '' } as const
  const architecture = query.get('architecture')
  return architecture === null ? request : { ...request, pulled: { architecture, proofs: query.getAll('proof') } }
}

/** The parts of a path; none if one is not what a client may encode. */
function partsOf(pathname: string): readonly string[] {
  try {
    return pathname.slice(1).split('/').map(decodeURIComponent)
  } catch (error) {
    if (!(error instanceof URIError)) throw error
    return []
  }
}

/** The request that a URL makes; undefined for unknown paths. */
export function parseRequest(url: string, nowMs: number): KubeletRequest | undefined {
  const parsed = URL.parse(url, 'https://kubelet')
  if (parsed === null) return undefined
  const { pathname, searchParams: query } = parsed
  const [first, ...rest] = partsOf(pathname)
  const [namespace, pod, container] = rest
  const plain = plainPaths.get(pathname)
  if (plain === 'statsSummary' && isTrue(query.get('only_cpu_and_memory'))) return { kind: plain, isBrief: true }
  if (plain !== undefined) return { kind: plain }
  if (pathname === '/shoal/endpoint-out') return { kind: 'endpointOut', address: query.get('ip') ?? '' }
  if (pathname === '/shoal/traffic') return { kind: 'ingressTraffic', query }
  if (pathname === '/shoal/log-history') return { kind: 'logHistory', query }
  if (pathname === '/shoal/images') return { kind: 'loadImage' }
  if (pathname === '/shoal/image') return imageRequest(query)
  if (pathname === '/shoal/image-part') return { kind: 'sendImagePart', image: query.get('name') ?? '', layer: query.get('layer') ?? undefined }
  if (pathname === '/shoal/held-images') return { kind: 'heldImages' }
  if (pathname === '/shoal/image-copy') return { kind: 'keepImage', image: query.get('name') ?? '', from: query.get('from') ?? undefined }
  if (pathname === '/shoal/volume') return { kind: 'volumeContent', volume: query.get('name') ?? '' }
  if (pathname === '/shoal/volume-revert') return { kind: 'volumeContent', volume: query.get('name') ?? '', revertSteps: wholeNumber(query.get('steps')) ?? 0 }
  if (pathname === '/shoal/docker') return { kind: 'dockerData', query }
  if (pathname === '/shoal/package') return { kind: 'sendPackage', hash: query.get('hash') ?? '' }
  if (first === 'shoal' && rest[0] === 'copies' && rest[1] !== undefined) return { kind: 'volumeCopies', holder: rest[1], path: rest.slice(2).join('/') }
  if (pathname === '/shoal/command') return { kind: 'command', target: query.get('target') ?? '/' }
  if (namespace === undefined || pod === undefined) return undefined
  if (first === 'portForward') {
    const ports = query.getAll('port').concat(query.getAll('ports')).flatMap((text) => text.split(',')).map(Number).filter((port) => port > 0 && port < 65_536)
    return { kind: 'portForward', namespace, pod, ports }
  }
  if (container === undefined) return undefined
  switch (first) {
    case 'containerLogs': return { kind: 'containerLogs', namespace, pod, container, previous: isTrue(query.get('previous')), options: logOptions(query, nowMs) }
    case 'exec': return { kind: 'exec', namespace, pod, container, command: query.getAll('command'), streams: streamsOf(query) }
    case 'attach': return { kind: 'attach', namespace, pod, container, streams: streamsOf(query) }
    default: return undefined
  }
}
