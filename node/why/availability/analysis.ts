// Which single machine or line would take down each host and each site of the cluster, and the remedy. Pure.
import type { AvailabilityReport, Exposure } from '../../base/availability.ts'
import { fewMachines } from '../../base/many.ts'
import { isPodReady } from '../../objects/pods/lifecycle.ts'
import type { World } from '../world.ts'
import { backendsByHost, type Dependency, dependenciesOf, type ServiceName } from './dependencies.ts'
import type { Failure, Layout, Machine } from './layout.ts'
import { changesStop, failsOver, joined, type Outcome, risksOf, stops } from './outcome.ts'
import { machineOf, serviceOutcomes } from './service-outcome.ts'

const remedies = {
  publicMachine: 'Add a public node at another site, and run `shoal dns setup`.',
  machine: 'Add a node.',
  addresses: 'Have DNS list the addresses of several nodes, or on a LAN use a load balancer address.',
  otherSite: 'Run what must stay up at another site too.',
}

/** What the failure does to the visitors' way in, and to changes that are made there. */
function entranceOutcomes(layout: Layout, failure: Failure): readonly Outcome[] {
  const { entrances, hasPublicMachine } = layout
  const isLost = ({ name }: Machine): boolean => failure.lost.has(name)
  if (entrances.every(isLost)) {
    return [
      stops(
        'risk-entry-point',
        'visitors have no other way in',
        hasPublicMachine ? remedies.publicMachine : remedies.machine,
      ),
    ]
  }
  const hasQuorum =
    layout.leavesMajority(failure) &&
    entrances.some((machine) => !isLost(machine) && layout.hasQuorum(machine.name, failure))
  // Of very many entrances DNS lists only some, and which ones is not known here.
  const losesAddress = entrances.length <= fewMachines && entrances.some(isLost)
  return [
    ...(losesAddress
      ? [{ ...failsOver('risk-entry-point', 'visitors need another address'), remedy: remedies.addresses }]
      : []),
    ...(hasQuorum ? [] : [changesStop(layout, failure)]),
  ]
}

/** With the Pods that serve now; while none is Ready, with those that are about to. */
function serving(dependency: Dependency, layout: Layout): Dependency {
  const placed = dependency.pods.filter((pod) => layout.machines.has(machineOf(pod)))
  return { ...dependency, pods: placed.some(isPodReady) ? placed.filter(isPodReady) : placed }
}

function hostExposure(backends: readonly ServiceName[], layout: Layout, world: World): Omit<Exposure, 'names'> {
  if (layout.entrances.length === 0) return { risks: [], unknown: ['no public node is alive'] }
  const needed = dependenciesOf(backends, world)
    .filter(({ isBackend, pods }) => isBackend || pods.length > 0)
    .map((dependency) => serving(dependency, layout))
  const absent = needed.filter(({ pods }) => pods.length === 0)
  const machines = [
    ...layout.entrances.slice(0, layout.entrances.length <= fewMachines ? undefined : 1).map(({ name }) => name),
    ...needed.flatMap(({ pods }) => pods.map(machineOf)),
  ]
  const risks = risksOf(layout.failuresAround(machines), (failure) => [
    ...entranceOutcomes(layout, failure),
    ...needed.flatMap((dependency) => serviceOutcomes(dependency, { world, layout, failure })),
  ])
  const unknown = new Set(absent.map(({ namespace, name }) => `${namespace}/${name} has no running Pod`))
  return { risks, unknown: [...unknown] }
}

function siteOutcomes(machines: readonly Machine[], layout: Layout, failure: Failure): readonly Outcome[] {
  const isLeft = ({ name }: Machine): boolean => !failure.lost.has(name)
  const hasQuorum = machines.some(({ name }) => layout.hasQuorum(name, failure))
  if (machines.some(isLeft)) return hasQuorum ? [] : [changesStop(layout, failure)]
  if (failure.kind === 'machine') return [stops('risk-site', "it is the site's only node", remedies.otherSite)]
  return [
    stops(
      'risk-site',
      `it serves only its own network, ${hasQuorum ? 'with' : 'without'} a quorum`,
      remedies.otherSite,
    ),
  ]
}

function siteExposure(site: string, machines: readonly Machine[], layout: Layout): Exposure {
  const failures = layout.failuresAround(machines.map(({ name }) => name))
  return { names: [site], risks: risksOf(failures, (failure) => siteOutcomes(machines, layout, failure)), unknown: [] }
}

/** `world` surveys all namespaces. Sites of witnesses alone serve nothing, and are left out. */
export function availabilityOf(layout: Layout, world: World): AvailabilityReport {
  // Many hosts may lead to one large Service, which is then examined once.
  const alike = Map.groupBy(backendsByHost(world), ([, backends]) => JSON.stringify(backends))
  const hosts = [...alike.values()].map((group) => {
    const [, backends = []] = group[0] ?? []
    return { names: group.map(([host]) => host), ...hostExposure(backends, layout, world) }
  })
  const sites = [...layout.sites].flatMap(([site, machines]) => {
    const workers = machines.filter(({ node }) => node !== undefined)
    return workers.length === 0 ? [] : [siteExposure(site, workers, layout)]
  })
  return { hosts: joined(hosts), sites: joined(sites) }
}
