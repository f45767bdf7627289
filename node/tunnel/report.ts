// Puts together what all machines say of their ends of the tunnel, and says what stands in the way and what to do about
// it: for `shoal status`, `shoal doctor` and the dashboard. Pure. What another machine says is read with care, for it
// may be a guest.
import { endpointText, isPublic } from '../../protocol/paths/endpoints.ts'
import { fullMeshMost, safeMtu } from '../../protocol/paths/limits.ts'
import { type Endpoint, type NatKind, natKinds, pathKinds } from '../../protocol/paths/types.ts'
import { fieldOf, type PairStatus, type PathsReport } from '../base/control.ts'
import { broken, type Observation, onNodes, type ReportedFinding, warning } from '../base/findings/finding.ts'
import { overheadBytes, viewMostBytes } from './limits.ts'
import type { PathView, TunnelView } from './types.ts'

/** A machine, and what it has said; no view if it has not answered. */
export interface Said {
  readonly name: string
  readonly endpoints: readonly Endpoint[]
  readonly view: TunnelView | undefined
}

const troubleMostChars = 300

const byWorse = (a: PathView, b: PathView): number => pathKinds.indexOf(b.kind) - pathKinds.indexOf(a.kind)

const numberIn = (value: unknown, field: string): number | undefined => {
  const number = fieldOf(value, field)
  return typeof number === 'number' && Number.isFinite(number) && number >= 0 ? number : undefined
}

function readPath(value: unknown, names: ReadonlySet<unknown>): readonly PathView[] {
  const [to, via] = [fieldOf(value, 'to'), fieldOf(value, 'via')]
  const kind = pathKinds.find((known) => known === fieldOf(value, 'kind'))
  const roundTripMs = numberIn(value, 'roundTripMs')
  if (typeof to !== 'string' || !names.has(to) || kind === undefined) return []
  return [
    {
      to,
      kind,
      mtu: numberIn(value, 'mtu') ?? safeMtu,
      ...(typeof via === 'string' && names.has(via) ? { via } : {}),
      ...(roundTripMs === undefined ? {} : { roundTripMs }),
    },
  ]
}

/** A view as another machine has sent it; undefined if it is none. It may name only these machines. */
export function readView(value: unknown, names: ReadonlySet<string>): TunnelView | undefined {
  const [paths, trouble] = [fieldOf(value, 'paths'), fieldOf(value, 'trouble')]
  const nat = natKinds.find((known) => known === fieldOf(value, 'nat'))
  if (nat === undefined || !Array.isArray(paths)) return undefined
  return {
    nat,
    isMapped: fieldOf(value, 'isMapped') === true,
    paths: paths.slice(0, names.size).flatMap((path: unknown) => readPath(path, names)),
    ...(typeof trouble === 'string' ? { trouble: trouble.slice(0, troubleMostChars).replaceAll(/\p{C}/gu, ' ') } : {}),
  }
}

/** A view that is short enough to be sent: of the many paths of a hub the worst. */
export function fitted(view: TunnelView): TunnelView {
  const short = view.trouble === undefined ? view : { ...view, trouble: view.trouble.slice(0, troubleMostChars) }
  if (JSON.stringify(short).length <= viewMostBytes) return short
  const worstFirst = view.paths.toSorted(byWorse)
  return fitted({ ...short, paths: worstFirst.slice(0, Math.floor(worstFirst.length * 0.8)) })
}

/**
 * Whom to ask about their paths. In a large cluster only some to which `self` has a path, the worst first: a question
 * would make one.
 */
export function worthAsking<Machine extends { readonly name: string }>(
  self: string,
  view: TunnelView | undefined,
  machines: readonly Machine[],
): readonly Machine[] {
  if (machines.length <= fullMeshMost) return machines
  const names = new Set([self, ...(view?.paths ?? []).toSorted(byWorse).map(({ to }) => to)].slice(0, fullMeshMost))
  return machines.filter(({ name }) => names.has(name))
}

/** Each pair once. Of what its two ends say the worse counts; a pair of which neither end has answered is left out. */
export function pathsReport(machines: readonly Said[]): PathsReport {
  const told = new Map(machines.map(({ name, view }) => [name, new Map(view?.paths.map((path) => [path.to, path]))]))
  const pairs = machines.flatMap((one, at) =>
    machines.slice(at + 1).flatMap((other): readonly PairStatus[] => {
      const ends = [told.get(one.name)?.get(other.name), told.get(other.name)?.get(one.name)].filter(
        (end) => end !== undefined,
      )
      const [worse] = ends.toSorted(byWorse)
      if (worse === undefined) return []
      const { to: _to, ...path } = worse
      return [{ between: [one.name, other.name], ...path, mtu: Math.min(...ends.map(({ mtu }) => mtu)) }]
    }),
  )
  return {
    pairs,
    machines: machines.flatMap(({ name, view }) =>
      view === undefined ? [] : [{ name, nat: view.nat, isMapped: view.isMapped }],
    ),
  }
}

/** Whether two machines have no path between them, although both have answered. */
export function lacksPathAmongAnswering(machines: readonly Said[]): boolean {
  const answering = machines.filter(({ view }) => view !== undefined)
  return pathsReport(answering).pairs.some(({ kind }) => kind === 'none')
}

/** If a pair has no direct path, a NAT that keeps ports is one that lets in only whom its machine has written to. */
const natWords: { readonly [kind in NatKind]: string } = {
  none: 'has no NAT, but a firewall drops UDP',
  'port-keeping': 'is behind a port-restricted NAT',
  'port-changing': 'is behind a NAT that changes ports, most likely a symmetric one',
  symmetric: 'is behind a symmetric NAT',
  'udp-blocked': 'is in a network that blocks outgoing UDP',
  unknown: 'is in a network that the other has no route to',
}

const portOf = ({ endpoints }: Said): string => String(endpoints[0]?.port ?? 'of --listen')

function overTcp(one: Said, other: Said, machines: readonly Said[]): Observation {
  const [client, server] = other.view?.nat === 'udp-blocked' || one.view?.nat === 'none' ? [other, one] : [one, other]
  const othersReachIt = machines.some(
    ({ view }) => view?.paths.some(({ to, kind }) => to === server.name && kind === 'direct') === true,
  )
  const blocked = `the network of ${client.name} blocks outgoing UDP`
  const reason = othersReachIt ? blocked : `UDP port ${portOf(server)} of ${server.name} is closed, or ${blocked}`
  const cause = `${client.name} reaches ${server.name} over TCP, which is slow, because ${reason}`
  return warning('path-over-tcp', cause, `Allow UDP to port ${portOf(server)}.`)
}

function relayed(one: Said, other: Said, via: string): Observation {
  const nats = [one, other].map(({ name, view }) => `${name} ${natWords[view?.nat ?? 'unknown']}`).join(', and ')
  const hasUdp = [one, other].every(({ view }) => view?.nat !== 'udp-blocked')
  const remedy = hasUdp
    ? `forward UDP port ${portOf(one)} at the router of one of them, or turn UPnP on there (the node needs the package miniupnpc)`
    : 'allow UDP'
  const cause = `${one.name} and ${other.name} are relayed through ${via}, and depend on it: ${nats}`
  return warning('path-relayed', cause, `For a direct path, ${remedy}.`)
}

function unreached(one: Said, other: Said): Observation {
  const open = [one, other].find(({ endpoints }) => endpoints.some(({ host }) => isPublic(host)))
  const where =
    open === undefined
      ? `neither has a public address, and no node can relay between them: forward port ${portOf(other)}, UDP or TCP, at one of their routers`
      : `port ${portOf(open)} of ${open.name} (${open.endpoints.map(endpointText).join(', ')}) is closed for UDP and for TCP: open one of them`
  return broken('path-missing', `there is no path between ${one.name} and ${other.name}`, `If both are on, ${where}.`)
}

function pairFindings(
  { between, kind, via = 'a relay', mtu }: PairStatus,
  machines: readonly Said[],
): readonly ReportedFinding[] {
  const [one, other] = between.map((name) => machines.find((machine) => machine.name === name))
  if (one === undefined || other === undefined) return []
  if (kind === 'none') return [onNodes(between, unreached(one, other))]
  if (kind === 'tcp') return [onNodes(between, overTcp(one, other, machines))]
  if (kind === 'relay' || kind === 'relay-tcp') return [onNodes(between, relayed(one, other, via))]
  if (mtu >= safeMtu) return []
  const narrow = `the path between ${one.name} and ${other.name} has an MTU below ${safeMtu + overheadBytes} bytes, and drops fragments`
  const cause = `${narrow}: IPv4 adapts to it, but large IPv6 packets of Pods are lost`
  return [onNodes(between, warning('path-mtu', cause, 'Raise the MTU, or allow fragments.'))]
}

/** What is wrong, or slower than it could be. Of a machine that does not answer only the path from `self` is told. */
export function tunnelFindings(self: string, machines: readonly Said[]): readonly ReportedFinding[] {
  const silent = new Set(machines.flatMap(({ name, view }) => (view === undefined ? [name] : [])))
  const pairs = pathsReport(machines).pairs.filter(
    ({ between }) => between.includes(self) || !between.some((name) => silent.has(name)),
  )
  const troubles = machines.flatMap(({ name, view }): readonly ReportedFinding[] =>
    view?.trouble === undefined
      ? []
      : [onNodes([name], broken('tunnel-down', `the tunnel of ${name} is not set up: ${view.trouble}`))],
  )
  return [...troubles, ...pairs.flatMap((pair) => pairFindings(pair, machines))]
}
