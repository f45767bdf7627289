// The link from a rule of an Ingress or a route to its Service, and what peers have reported of serving either. Pure.
import { broken, note } from '../base/findings/finding.ts'
import type { IngressServiceBackend } from '../objects/generated/networking-v1.ts'
import { portOf } from '../objects/services/ingress-class.ts'
import { hasLasted, isWell, leadingTo } from './answer.ts'
import type { Cause } from './answer.ts'
import { kinds } from './kinds.ts'
import type { Item } from './kinds.ts'
import { recentEventMs } from './limits.ts'
import { takenPortCauses } from './network/ports.ts'
import { whyService } from './service.ts'
import { listed } from './words.ts'
import type { World } from './world.ts'

/** A port of a Service that a rule names. */
export interface Backend extends IngressServiceBackend {
  readonly namespace: string
  /** Which requests go there, for people: `shop.example.org/api`. */
  readonly requests: string
  /** Tells apart ports of one number, as those of a name server. */
  readonly protocol?: string
}

const portText = ({ port }: Backend): string => String(port?.name || port?.number)

function causesOf(backend: Backend, requests: string, world: World): readonly Cause[] {
  const { namespace, name } = backend
  const service = world.get(kinds.services, namespace, name)
  const leads = `Requests for ${requests} go to the Service ${name}`
  if (service === 'hidden') return [note('not-permitted', `${leads}, which you may not read`)]
  if (service === 'missing') {
    const others = (world.list(kinds.services, namespace) ?? []).map(({ metadata }) => metadata.name ?? '')
    const figures = others.length === 0 ? [] : [`The namespace ${namespace} has ${listed(others)}.`]
    return [
      { ...broken('backend-missing', `${leads}, which does not exist`, 'Create it, or correct the name.'), figures },
    ]
  }
  const ofProtocol = service.spec?.ports?.find(
    ({ port, protocol = 'TCP' }) => port === backend.port?.number && protocol === backend.protocol,
  )
  const port = ofProtocol ?? portOf(service, backend)
  if (port === undefined) {
    const ports = (service.spec?.ports ?? []).map((one) =>
      one.name === undefined ? one.port : `${one.port} (${one.name})`,
    )
    return [
      broken(
        'backend-port-missing',
        `${leads}, which has no port ${portText(backend)}`,
        `Name a port of the Service, not one of its Pods: it has ${listed(ports) || 'none'}.`,
      ),
    ]
  }
  const answer = whyService(service, world, port)
  return isWell(answer) ? [] : [leadingTo('backend-failing', `${leads}, port ${port.port}`, [answer])]
}

/** What is wrong behind the rules; each port of a Service is looked at once. */
export function backendCauses(backends: readonly Backend[], world: World): readonly Cause[] {
  const groups = Map.groupBy(backends, (backend) => `${backend.namespace}/${backend.name}:${portText(backend)}`)
  return [...groups.values()].flatMap(([first, ...more]) => {
    return first === undefined ? [] : causesOf(first, listed([first, ...more].map(({ requests }) => requests)), world)
  })
}

/** What only a peer finds out: a port that it cannot open, a key that does not fit its certificate. */
export function peerReports(owner: Item, world: World): readonly Cause[] {
  const reports = world
    .eventsOf(owner)
    .filter(({ reason }) => reason === 'PeerNotServing' || reason === 'CertificateBroken')
  const recent = reports.filter(({ lastTimestamp }) => !hasLasted(lastTimestamp, recentEventMs, world.nowMs))
  const notes = [...new Set(recent.map(({ message }) => message))].map((message) =>
    note('proxy-warning', `A node recently reported: ${message}`),
  )
  return [...takenPortCauses(owner, world), ...notes]
}
