// Asks the cluster where a project that was just deployed is reached, and waits a while for DNS records and
// certificates. Of what lies outside the project's namespace it uses as much as the user may read.
import { ifNotFound, ifOutOfReach } from '../../client/errors.ts'
import { nodes, pods, services } from '../../client/resource-types.ts'
import { objectName } from '../../deploy/convert/names.ts'
import { type Conversion, type ProjectObject, type PublishedPort, serviceLabel } from '../../deploy/convert/types.ts'
import { hostsOf, ingressFor, pathsOf, serviceOf } from '../../deploy/rollout/kinds.ts'
import { pause } from '../../deploy/rollout/session.ts'
import { accountName, acmeLabel, acmeNamespace } from '../../acme/model/account.ts'
import { whyLeftAlone } from '../../acme/model/wanted.ts'
import { podsOfServices } from '../../objects/docker/shared-network.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { outerAddress, readyAddresses } from '../../objects/node-address.ts'
import { isPodActive, isPodReady } from '../../objects/pods/lifecycle.ts'
import { allowsSite } from '../../objects/services/allowed-clients.ts'
import { type PortRefusal, portRefusals } from '../../objects/services/taken-ports.ts'
import { domainOf, scopeAnnotation } from '../../public-dns/model/status.ts'
import { ingressCertificate } from '../../why/ingress.ts'
import { type Item, kinds } from '../../why/kinds.ts'
import { takenPortCauses } from '../../why/network/ports.ts'
import { dnsStatusIn, recordCauses, recordCausesByEvents } from '../../why/network/public-dns.ts'
import { ifThere, type World } from '../../why/world.ts'
import { eventsOf } from '../pod-words.ts'
import { explained } from '../why/reading.ts'
import type { Entrances, OpenedPort, Site } from './addresses.ts'
import { audienceOf, hostAudienceOf, lanAddressOf, type Placement } from './audience.ts'
import type { Connection } from './connection.ts'

/** An order that takes longer goes on without the command. */
const certificateWaitMs = 60_000

type Sites = Pick<Entrances, 'sites' | 'hasAccount'>

function dnsOf(host: string, ingress: Item, world: World): Site['dns'] {
  const status = dnsStatusIn(world)
  if (status === undefined) return recordCausesByEvents(host, ingress, world)
  const isOptedOut = ingress.metadata.annotations?.[scopeAnnotation] === 'false'
  if (isOptedOut || domainOf(host, status.domains) === undefined) return undefined
  const { state = 'pending' } = status.hosts.find((entry) => entry.host === host) ?? {}
  const causes = recordCauses(host, world)
  return state === 'pending' && causes.length === 0 ? 'pending' : causes
}

/** The certificates are judged as `shoal why` judges them. */
function sitesIn(world: World, { namespace, hosts, objects }: Conversion, before: readonly ProjectObject[]): Sites {
  const hasAccount = world
    .marked(kinds.configMaps, acmeNamespace, acmeLabel)
    ?.some(({ metadata }) => metadata.name === accountName)
  const known = before.flatMap(hostsOf)
  const sites = hosts.flatMap(({ host, ingress: name }): readonly Site[] => {
    const ingress = ifThere(world.get(kinds.ingresses, namespace, name))
    if (ingress === undefined) return []
    const found = ingressCertificate(ingress, host, world)
    // For a moment the peer that orders has not seen the Ingress.
    const isAboutToBeOrdered =
      found.state === 'none' && hasAccount === true && whyLeftAlone(ingress.metadata) === undefined
    const paths = pathsOf(objects.find(({ kind, metadata }) => kind === 'Ingress' && metadata.name === name))
    return [
      {
        host,
        path: paths.includes('/') ? undefined : paths[0],
        dns: dnsOf(host, ingress, world),
        refusals: takenPortCauses(ingress, world).map(({ cause }) => cause),
        isNew: !known.includes(host),
        certificate: isAboutToBeOrdered ? { state: 'ordering', causes: [] } : found,
      },
    ]
  })
  return { sites, hasAccount }
}

async function awaitSites(
  { client, clock, say }: Connection,
  conversion: Conversion,
  before: readonly ProjectObject[],
  signal: AbortSignal,
): Promise<Sites> {
  const untilMs = clock.bootMs() + certificateWaitMs
  for (let isFirst = true; ; isFirst = false) {
    const askedMs = clock.bootMs()
    const found = await explained(client, (world) => sitesIn(world, conversion, before))
    const ordering = found.sites.filter(({ certificate }) => certificate.state === 'ordering')
    const isSettled = ordering.length === 0 && found.sites.every(({ dns }) => dns !== 'pending')
    if (isSettled || signal.aborted || clock.bootMs() >= untilMs) return found
    const names = [...new Set(ordering.map(({ host }) => host))]
    if (isFirst && names.length > 0) say(`getting a certificate for ${names.join(', ')}`)
    await pause({ clock, checkpoint: () => Promise.resolve() }, clock.bootMs() - askedMs)
  }
}

/** What the nodes say of those ports of a Service or Pod that something else has. */
export async function refusalsOf(
  { client, clock }: Connection,
  { namespace = '', uid = '' }: ObjectMeta,
): Promise<readonly PortRefusal[]> {
  // A service that was renamed had the port until the end of this deployment.
  const ifCurrent = async (refusal: PortRefusal): Promise<readonly PortRefusal[]> => {
    const [home, holder] = refusal.service.split('/')
    if (holder === undefined || home !== namespace) return [refusal]
    return client
      .resource(services)
      .get(holder, namespace)
      .then(() => [refusal], ifNotFound([]))
  }
  const refusals = portRefusals(await eventsOf(client, namespace, uid), clock.wallMs())
  return (await Promise.all(refusals.map(ifCurrent))).flat()
}

async function refusalOf(
  connection: Connection,
  owner: ObjectMeta,
  { port, protocol }: PublishedPort,
): Promise<string | undefined> {
  const refusals = await refusalsOf(connection, owner)
  return refusals.findLast((one) => one.port === `${port}/${protocol}`)?.message
}

/** Where a service runs, with its active Pods. */
type PlacementOf = (service: string) => Placement & { readonly pods: readonly Pod[] }

async function readPlacement(
  { client }: Connection,
  conversion: Conversion,
  all: readonly Node[],
): Promise<PlacementOf> {
  const { items } = await client.resource(pods).list({ namespace: conversion.namespace })
  return (service) => {
    const own = items
      .flatMap(podsOfServices)
      .filter((pod) => isPodActive(pod) && pod.metadata.labels?.[serviceLabel] === objectName(service))
    const running = all.filter(({ metadata }) => own.some(({ spec }) => spec?.nodeName === metadata.name))
    return { all, running, pods: own }
  }
}

function withAudience(site: Site, { objects }: Conversion, placementOf: PlacementOf): Site {
  const ingress = ingressFor(objects, site.host, site.path ?? '/')
  if (ingress === undefined) return site
  const placement = placementOf(serviceOf(ingress))
  const lanAddress = allowsSite(ingress.metadata) ? lanAddressOf(placement.running[0]) : undefined
  return { ...site, lanAddress, audience: hostAudienceOf(ingress.metadata, placement) }
}

async function locate(
  connection: Connection,
  { namespace }: Conversion,
  placement: ReturnType<PlacementOf>,
  published: PublishedPort,
): Promise<OpenedPort> {
  const { client } = connection
  const machines = placement.all
  if (published.through === undefined) {
    const pod = placement.pods.find(isPodReady)
    const refusal = pod && (await refusalOf(connection, pod.metadata, published))
    const machine = machines.find(({ metadata }) => metadata.name === pod?.spec?.nodeName)
    const audience = audienceOf(published, undefined, placement)
    return { ...published, address: published.address ?? outerAddress(machine), refusal, audience }
  }
  const service = await client.resource(services).get(published.through, namespace)
  const { metadata, spec, status } = service
  const opened = spec?.ports?.find(
    ({ port, protocol }) => port === published.target && protocol?.toLowerCase() === published.protocol,
  )
  const inLan = allowsSite(metadata) ? lanAddressOf(placement.running[0]) : undefined
  const address = status?.loadBalancer?.ingress?.[0]?.ip ?? inLan ?? readyAddresses(machines)[0]
  const refusal = await refusalOf(connection, metadata, published)
  return {
    ...published,
    address: published.address ?? address,
    port: published.port ?? opened?.nodePort,
    refusal,
    audience: audienceOf(published, service, placement),
  }
}

/** `before`: the project's objects before the deployment. `signal` ends the wait. */
export async function readEntrances(
  connection: Connection,
  conversion: Conversion,
  before: readonly ProjectObject[],
  signal: AbortSignal,
): Promise<Entrances> {
  const { client } = connection
  const { items: machines } = await client
    .resource(nodes)
    .list()
    .catch(ifOutOfReach({ items: [] }))
  const placementOf = await readPlacement(connection, conversion, machines)
  const ports = await Promise.all(
    conversion.ports.map((published) => locate(connection, conversion, placementOf(published.service), published)),
  )
  const found = await awaitSites(connection, conversion, before, signal)
  const sites = found.sites.map((site) => withAudience(site, conversion, placementOf))
  return { ...found, sites, peers: readyAddresses(machines), ports }
}
