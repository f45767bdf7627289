// The Services and the Ingress of a service. Each of its names is a headless Service, which leads to every port of its
// Pods in any Kubernetes. On Shoal those names answer with the cluster IP of one more Service, so that programs which
// look a name up only once, such as nginx, keep working when Pods are replaced.
import { required } from '../../../../protocol/base/assert.ts'
import type { ServicePort, ServiceSpec } from '../../../objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../../objects/generated/meta-v1.ts'
import { addressOfAnnotation, otherNamesAnnotation, serviceNameOf } from '../../../objects/services/dns-names.ts'
import { everyPortLabel } from '../../../objects/services/every-port.ts'
import { onPeersAnnotation } from '../../../objects/services/on-peers.ts'
import type { ExposedPort, Port, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { definitionAnnotations } from '../labels/definitions.ts'
import { addLabelIngresses } from '../labels/ingresses.ts'
import { generatedNames, mentionedWords } from '../mentions.ts'
import { objectName } from '../names.ts'
import { hostOf, sharesPod } from '../sidecars/groups.ts'
import { managerLabel, type PublishedPort, type ServedHost } from '../types.ts'
import { siteAnnotations, sourceRanges } from './allow.ts'
import { type Exposure, webPortName } from './exposure.ts'
import { networkLabels } from './policies.ts'
import { addSiteIngress, addWwwRedirects, backendName } from './ingresses.ts'
import type { WebSite } from './sites.ts'

/** A Service with a cluster IP must list a port. This is that of the discard protocol. */
const placeholderPort: ServicePort = { name: 'none', protocol: 'TCP', port: 9, targetPort: 9 }

/** Where a service is reached from outside. */
export interface Entrances {
  readonly hosts: readonly ServedHost[]
  readonly ports: readonly PublishedPort[]
}

/** By number, since the Pods of an earlier revision may have another name for it. */
function servicePort({ protocol, target }: ExposedPort, port = target): ServicePort {
  return { name: `${protocol}-${port}`, protocol: protocol.toUpperCase(), port, targetPort: target }
}

function addService(
  name: string,
  service: Service,
  marks: Pick<ObjectMeta, 'labels' | 'annotations'>,
  spec: ServiceSpec,
  converting: Converting,
): void {
  const metadata = {
    ...converting.metadata(name, service, marks.annotations),
    labels: { ...converting.labels(service), ...marks.labels },
  }
  // One unhealthy service must not cut off the others in its Pod.
  const publishNotReadyAddresses = sharesPod(service, converting) || undefined
  // Then only this label keeps requests away from a container of `shoal run`, which is never ready.
  const managed = publishNotReadyAddresses && { [managerLabel]: 'shoal' }
  const common = { selector: { ...converting.selector(service), ...managed }, publishNotReadyAddresses }
  converting.add({ apiVersion: 'v1', kind: 'Service', metadata, spec: { ...common, ...spec } }, service.at())
}

/**
 * The names of each service, in lower case. A name can lead to one service only; their own names come before aliases.
 */
export function planNames(
  services: readonly Service[],
  { findings, project }: Converting,
): ReadonlyMap<string, readonly string[]> {
  const mentioned = mentionedWords(project)
  const owners = new Map(services.map(({ name }) => [serviceNameOf(name), name]))
  return new Map(
    services.map((service) => {
      // Each name costs a Service, so only those are made that the project uses.
      const generated = generatedNames(service, project).filter(
        (name) => mentioned.has(name) && !owners.has(serviceNameOf(name)),
      )
      const aliases = [...service.aliases, ...generated].filter((alias) => {
        const owner = owners.getOrInsert(serviceNameOf(alias), service.name)
        const isSamePod = project.services.some((other) => other.name === owner && hostOf(other) === hostOf(service))
        if (!isSamePod) findings.warn(service.at(), `its name ${alias} leads to ${owner} alone`)
        return owner === service.name
      })
      return [service.name, [...new Set([service.name, ...aliases].map((name) => name.toLowerCase()))]]
    }),
  )
}

function addNames(
  service: Service,
  names: readonly string[],
  addressOf: string | undefined,
  converting: Converting,
): void {
  for (const [name, spellings] of Map.groupBy(names, serviceNameOf)) {
    const others = spellings.filter((spelling) => spelling !== name)
    const annotations = {
      ...(addressOf === undefined ? {} : { [addressOfAnnotation]: addressOf }),
      ...(others.length === 0 ? {} : { [otherNamesAnnotation]: others.join(',') }),
    }
    addService(
      name,
      service,
      { labels: networkLabels(service, converting), annotations },
      { clusterIP: 'None' },
      converting,
    )
  }
}

/** The Ingresses have a Service of their own, which finds the port of each Pod by its name. */
function addIngresses(service: Service, site: WebSite, converting: Converting): readonly ServedHost[] {
  const others = (site.otherPorts ?? []).map((target) => servicePort({ protocol: 'tcp', target }))
  // In a shared Pod that name is the sidecar's.
  const targetPort = service.sidecar === undefined ? webPortName : site.port
  const ports = [{ name: webPortName, protocol: 'TCP', port: site.port, targetPort }, ...others]
  addService(backendName(service), service, {}, { ports }, converting)
  return [
    ...(site.routes === undefined ? addSiteIngress(service, site, converting) : addLabelIngresses(site, converting)),
    ...addWwwRedirects(service, site, converting),
  ]
}

/** Adds one Service for each limit, and returns the ports of each by its name. */
function addOnPeers(
  service: Service,
  all: readonly Port[],
  converting: Converting,
): ReadonlyMap<string, readonly Port[]> {
  const added = new Map<string, readonly Port[]>()
  for (const ports of Map.groupBy(all, ({ allow }) => JSON.stringify(allow)).values()) {
    const { allow, protocol, published } = required(ports[0], 'a port of the group')
    const name = `${objectName(service.name)}-published${added.size === 0 ? '' : `-${protocol}-${published}`}`
    // Node ports would open each of them a second time, at a number that no firewall rule of the author knows.
    const spec = {
      type: 'LoadBalancer',
      allocateLoadBalancerNodePorts: false,
      ipFamilyPolicy: 'PreferDualStack',
      ports: ports.map((port) => servicePort(port, port.published)),
      ...(allow === undefined ? {} : { loadBalancerSourceRanges: sourceRanges(allow) }),
    }
    const annotations = { [onPeersAnnotation]: 'true', ...siteAnnotations(allow) }
    addService(name, service, { annotations }, spec, converting)
    added.set(name, ports)
  }
  return added
}

function addPublished(service: Service, exposure: Exposure, converting: Converting): readonly PublishedPort[] {
  const { picked, onMachine } = exposure
  const onPeers = [...addOnPeers(service, exposure.onPeers, converting)]
  const nodePorts = `${objectName(service.name)}-node-ports`
  if (picked.length > 0)
    addService(nodePorts, service, {}, { type: 'NodePort', ports: picked.map((port) => servicePort(port)) }, converting)
  const described = (ports: readonly Port[], through: string | undefined): readonly PublishedPort[] =>
    ports.map(({ protocol, target, published: port, hostIp }) => ({
      service: service.name,
      protocol,
      target,
      port,
      through,
      address: hostIp,
    }))
  return [
    ...onPeers.flatMap(([name, ports]) => described(ports, name)),
    ...described(picked, nodePorts),
    ...described(onMachine, undefined),
  ]
}

/** Adds the Services and the Ingress of a service that keeps running. */
export function addServices(
  service: Service,
  names: readonly string[],
  exposure: Exposure,
  converting: Converting,
): Entrances {
  const { site, known } = exposure
  const withAddress = `${objectName(service.name)}-ip`
  const hasAddress = service.deploy.endpointMode === 'vip'
  addNames(service, names, hasAddress ? withAddress : undefined, converting)
  if (hasAddress) {
    const ports = known.length > 0 ? known.map((port) => servicePort(port)) : [placeholderPort]
    const marks = { labels: { [everyPortLabel]: 'true' }, annotations: definitionAnnotations(service) }
    addService(withAddress, service, marks, { ports }, converting)
  }
  return {
    hosts: site === undefined ? [] : addIngresses(service, site, converting),
    ports: addPublished(service, exposure, converting),
  }
}
