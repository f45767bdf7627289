// The hosts of Ingresses and routes, and the Services that each needs. Objects do not say who calls whom, so a Service
// counts if it is a backend, belongs to the project of one that counts, or is named by the Pods of one. Pure.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import type { Pod, Service } from '../../objects/generated/core-v1.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { projectLabel } from '../../objects/pods/projects.ts'
import { entrancesOf, hostRouteKinds, routeKinds } from '../gateway.ts'
import { rulesOf } from '../ingress.ts'
import { type Kind, kinds, type Route } from '../kinds.ts'
import { ifThere, type World } from '../world.ts'

/** A Service by its name. */
export interface ServiceName {
  readonly namespace: string
  readonly name: string
}

/** A Service that a host needs. */
export interface Dependency extends ServiceName {
  /** Whether the host's rules name it. */
  readonly isBackend: boolean
  readonly pods: readonly Pod[]
}

/** A host with the backends of one of its rules. */
interface HostRule {
  readonly host: string
  readonly backends: readonly ServiceName[]
}

function rulesOfRoute(kind: Kind<Route>, route: Route, world: World): readonly HostRule[] {
  const backends = (route.spec.rules ?? [])
    .flatMap(({ backendRefs }) => backendRefs ?? [])
    .filter((backend) => (backend.kind ?? 'Service') === 'Service' && backend.weight !== 0)
    .map(({ name, namespace }) => ({ name, namespace: namespace ?? route.metadata.namespace ?? '' }))
  return entrancesOf(route, world).map(({ host, listener: { port, protocol } }) => ({
    host: hostRouteKinds.includes(kind) ? host : `*:${port}/${protocol}`,
    backends,
  }))
}

/** The backends of each host, in the order of the names. `*` stands for rules that take any host. */
export function backendsByHost(world: World): ReadonlyMap<string, readonly ServiceName[]> {
  const ofIngresses = world.surveyed(kinds.ingresses).flatMap((ingress) => {
    const { namespace = '' } = ingress.metadata
    return rulesOf(ingress, world).map(({ host, backend: { service } }): HostRule => ({
      host,
      backends: service === undefined ? [] : [{ namespace, name: service.name }],
    }))
  })
  const ofRoutes = routeKinds.flatMap((kind) => world.surveyed(kind).flatMap((one) => rulesOfRoute(kind, one, world)))
  const rules = [...ofIngresses, ...ofRoutes].sort((a, b) => compareTexts(a.host, b.host))
  const byHost = Map.groupBy(rules, ({ host }) => host || '*')
  return new Map([...byHost].map(([host, own]) => [host, own.flatMap(({ backends }) => backends)]))
}

function podsBehind({ metadata, spec }: Service, world: World): readonly Pod[] {
  const selector = spec?.selector ?? {}
  if (Object.keys(selector).length === 0) return []
  const selected = world.labelled(kinds.pods, metadata.namespace ?? '', selector) ?? []
  return selected.filter((pod) => isPodActive(pod) && controllerOf(pod.metadata)?.kind !== 'Job')
}

/** What may be names of Services in a Pod's variables and arguments: `db`, `db.shop`, `db-0.db.shop.svc`. */
function namesIn({ metadata: { namespace = '' }, spec }: Pod): readonly ServiceName[] {
  const texts = (spec?.containers ?? []).flatMap(({ env, command, args }) => [
    ...(env ?? []).map(({ value }) => value ?? ''),
    ...(command ?? []).slice(1),
    ...(args ?? []),
  ])
  // Of a URL only the host counts: its scheme and its user are often called like a database.
  const text = texts.join(' ').replaceAll(/\w{1,20}:\/\/(?:[^\s/@]*@)?([^\s/]*)\S*/g, '$1')
  return text.split(/[^\w.-]+/).flatMap((word) => {
    const [last = '', before] = word
      .replace(/\.svc(\..*)?$/, '')
      .split('.')
      .toReversed()
    return [{ namespace, name: last }, ...(before === undefined ? [] : [{ namespace: last, name: before }])]
  })
}

function sameProject({ metadata: { namespace = '', labels } }: Service, world: World): readonly Service[] {
  const project = labels?.[projectLabel]
  return project === undefined ? [] : (world.labelled(kinds.services, namespace, { [projectLabel]: project }) ?? [])
}

/** The backends, missing ones too, and all Services behind them. */
export function dependenciesOf(backends: readonly ServiceName[], world: World): readonly Dependency[] {
  const find = ({ namespace, name }: ServiceName) => ifThere(world.get(kinds.services, namespace, name))
  const missing = backends.filter((backend) => find(backend) === undefined)
  const dependencies: Dependency[] = missing.map((backend) => ({ ...backend, isBackend: true, pods: [] }))
  const direct = new Set(backends.flatMap((backend) => find(backend) ?? []))
  const services = new Set(direct)
  // The loop also visits what it adds.
  for (const service of services) {
    const { namespace = '', name = '' } = service.metadata
    const pods = podsBehind(service, world)
    dependencies.push({ namespace, name, isBackend: direct.has(service), pods })
    const named = pods
      .slice(0, 1)
      .flatMap(namesIn)
      .flatMap((one) => find(one) ?? [])
    for (const next of [...sameProject(service, world), ...named]) services.add(next)
  }
  return dependencies
}
