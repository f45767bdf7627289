// Why a Service does not answer: its address, its selector, its Pods, their ports, and the policies before them. Which
// endpoints it has is read from its EndpointSlices, as the proxies do. Pure.
import { broken, note, waiting } from '../base/findings/finding.ts'
import { unhonouredOn } from '../objects/foreign/annotations.ts'
import { foreignClassRemedy } from '../objects/foreign/balancers.ts'
import type { ContainerPort, Pod, PodTemplateSpec, Service, ServicePort } from '../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../objects/generated/discovery-v1.ts'
import { containsLabels } from '../objects/pods/label-match.ts'
import { isPodActive, isPodReady } from '../objects/pods/lifecycle.ts'
import { isOfProject } from '../objects/pods/projects.ts'
import { requestsOf } from '../objects/services/address-requests.ts'
import { endpointsIn, hasOtherProxy, serviceNameLabel } from '../objects/services/endpoints.ts'
import { servesEveryPort } from '../objects/services/every-port.ts'
import { addressesOf, isOwnBalancer, ownAddressesOf } from '../objects/services/load-balancer.ts'
import { isOnPeers, onPeersAdvice } from '../objects/services/on-peers.ts'
import { hasLasted, isWell, leadingTo, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'
import { longestSettlingMs } from './limits.ts'
import { missOf } from './near-labels.ts'
import { takenPortCauses } from './network/ports.ts'
import { whyPods } from './pod.ts'
import { policyCauses } from './policy.ts'
import { counted, firstLines, labelsText, listed } from './words.ts'
import { whyDaemonSet, whyDeployment, whyJob, whyStatefulSet } from './workload.ts'
import type { World } from './world.ts'

type Labels = { readonly [key: string]: string }

/** What makes Pods. */
interface Maker extends Item {
  readonly spec?: { readonly template: PodTemplateSpec } | undefined
}

/** What is asked of a Service. */
interface Asked {
  readonly service: Service
  /** Those of its ports that matter. */
  readonly ports: readonly ServicePort[]
  /** Through an Ingress or a Gateway. */
  readonly isProxied: boolean
  /** Undefined if they are hidden. */
  readonly slices: readonly EndpointSlice[] | undefined
}

/** How many endpoints take requests for a port, or for a Service that has none. */
function readyEndpoints(slices: readonly EndpointSlice[], port: ServicePort | undefined): number {
  const serving = slices.filter(
    ({ ports }) => port === undefined || (ports ?? []).some(({ name = '' }) => name === (port.name ?? '')),
  )
  const ready = serving.flatMap(endpointsIn).filter(({ conditions }) => conditions?.ready !== false)
  // A Pod of both families is in two slices.
  return new Set(ready.map(({ targetRef, addresses }) => targetRef?.name ?? addresses[0])).size
}

function addressCauses(service: Service, world: World): readonly Cause[] {
  const { metadata, spec, status } = service
  if (isOnPeers(service)) return takenPortCauses(service, world)
  const hasNone = (status?.loadBalancer?.ingress ?? []).length === 0
  const asked = requestsOf(service).find(({ address }) => !addressesOf(service).includes(address))
  const hasOther = asked !== undefined && ownAddressesOf(service).length > 0
  if (spec?.type !== 'LoadBalancer' || !(hasNone || hasOther)) return []
  const what = hasOther ? `It does not have the address ${asked.address}` : 'It has no external address'
  const said = world.warningOf(service)?.message
  if (said !== undefined) return [broken('address-missing', what, said)]
  const isLate = hasLasted(metadata.creationTimestamp, longestSettlingMs, world.nowMs)
  if (!isOwnBalancer(spec.type, spec.loadBalancerClass)) {
    const cause = `${what}: Shoal leaves its loadBalancerClass ${spec.loadBalancerClass} to another load balancer`
    return [(isLate ? broken : waiting)('address-missing', cause, `Check that it is running. ${foreignClassRemedy}`)]
  }
  if (!isLate) return [waiting('address-missing', `${what} yet`)]
  return [broken('address-missing', what, `Create an AddressPool with a free address. ${onPeersAdvice}.`)]
}

/** Routes that are closed are a fault of their Ingress or Gateway: another proxy may serve the Service. */
const annotationCauses = (service: Service): readonly Cause[] =>
  unhonouredOn('Service', service).map(({ text, closesAddress }) =>
    (closesAddress ? broken : note)('annotation-invalid', text),
  )

/** A selector that chooses nothing is misspelt, or the workload that it means has no Pods. */
function noPodCause(service: Service, selector: Labels, world: World): Cause {
  const { namespace = '' } = service.metadata
  const what = `No Pod has the labels ${labelsText(selector)}`
  const makers = <T extends Maker>(kind: Kind<T>, why: (workload: T, world: World) => Answer): readonly Answer[] =>
    (world.list(kind, namespace) ?? [])
      .filter(({ spec }) => containsLabels(selector, spec?.template.metadata?.labels))
      .map((one) => why(one, world))
  const lasting = [
    ...makers(kinds.deployments, whyDeployment),
    ...makers(kinds.statefulSets, whyStatefulSet),
    ...makers(kinds.daemonSets, whyDaemonSet),
  ]
  const behind = [...lasting, ...makers(kinds.jobs, whyJob)]
  if (!behind.every(isWell)) return leadingTo('service-no-pods', what, behind)
  if (lasting.length > 0) {
    const isStopped = lasting.some(({ causes }) => causes.some(({ code }) => code === 'workload-stopped'))
    return { ...broken('service-stopped', what, isStopped ? '' : 'Scale its workload up.'), behind }
  }
  if (behind.length > 0) return { ...note('service-no-pods', 'It has Pods only while its Job runs'), behind }
  if (isOfProject(service))
    return broken(
      'service-no-pods',
      what,
      'A deployment was interrupted, or the workload was deleted. Run `shoal deploy` again.',
    )
  const misses = (world.list(kinds.pods, namespace) ?? [])
    .filter(isPodActive)
    .flatMap(({ metadata: { name, labels = {} } }) => {
      const miss = missOf(selector, labels)
      return miss === undefined ? [] : [`Pod ${name} ${miss}`]
    })
  const remedy =
    misses.length > 0
      ? 'Correct the selector of the Service, or the labels in the template of those Pods.'
      : `Start Pods with these labels in the namespace ${namespace}, or correct the selector.`
  return { ...broken('service-no-pods', what, remedy), figures: firstLines(misses) }
}

function declaredPorts({ spec }: Pod): readonly ContainerPort[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...(spec?.containers ?? []), ...sidecars].flatMap(({ ports = [] }) => ports)
}

const targetOf = ({ targetPort, port }: ServicePort): number | string => targetPort ?? port

/** The declared port of the Pod that a port of the Service leads to. */
function declaredFor(port: ServicePort, pod: Pod): ContainerPort | undefined {
  const target = targetOf(port)
  return declaredPorts(pod).find(
    ({ name, containerPort, protocol = 'TCP' }) =>
      protocol === (port.protocol ?? 'TCP') && (name === target || containerPort === target),
  )
}

/** A probe that passes has found somebody listening. */
const isProbed = (target: number | string, pod: Pod): boolean =>
  (pod.spec?.containers ?? []).some(
    ({ readinessProbe: probe }) => (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port === target,
  )

function portCauses({ service, ports }: Asked, pods: readonly Pod[]): readonly Cause[] {
  const declared = pods.flatMap(declaredPorts)
  const texts = declared.map(
    ({ name, containerPort, protocol = 'TCP' }) =>
      `${containerPort}${protocol === 'TCP' ? '' : `/${protocol}`}${name === undefined ? '' : ` (${name})`}`,
  )
  const figures = [declared.length === 0 ? 'Its Pods declare no ports.' : `Its Pods declare ${listed(texts)}.`]
  const number = new Set(texts).size === 1 ? declared[0]?.containerPort : 'the port on which the program listens'
  const isMet = (port: ServicePort): boolean => pods.some((pod) => declaredFor(port, pod) !== undefined)
  return ports
    .filter((port) => !isMet(port))
    .flatMap((port): readonly Cause[] => {
      const target = targetOf(port)
      if (typeof target === 'string') {
        const remedy = `Set targetPort to ${number}, or give a port of the container the name ${target}.`
        return [
          {
            ...broken(
              'target-port-missing',
              `No Pod has a port named "${target}", to which its port ${port.port} leads`,
              remedy,
            ),
            figures,
          },
        ]
      }
      // Numbers need not be declared. But Pods that declare others, and none that the Service means, will hardly listen
      // there.
      if (declared.length === 0 || pods.some((pod) => isProbed(target, pod))) return []
      const found = (service.spec?.ports ?? []).some(isMet) ? note : broken
      const remedy = `Set targetPort to ${number}. If the program does listen on ${target}, add that to the ports of its container.`
      const what = `No Pod declares port ${target}, to which its port ${port.port} leads`
      return [{ ...found('target-port-missing', what, remedy), figures }]
    })
}

function policiesBefore({ ports, isProxied }: Asked, pod: Pod, world: World): readonly Cause[] {
  return ports.flatMap((port) => {
    const target = targetOf(port)
    const number = typeof target === 'number' ? target : declaredFor(port, pod)?.containerPort
    return number === undefined ? [] : policyCauses(pod, { number, protocol: port.protocol ?? 'TCP' }, isProxied, world)
  })
}

function podCauses({ ports, slices }: Asked, pods: readonly Pod[], world: World): readonly Cause[] {
  const failing = whyPods(pods, world)
  const failingCount = failing.reduce((sum, { alike = [] }) => sum + 1 + alike.length, 0)
  const all = pods.length === 1 ? 'Its only Pod is unhealthy' : `None of its ${pods.length} Pods is healthy`
  if (failing.length > 0 && (failingCount === pods.length || !pods.some(isPodReady)))
    return [leadingTo('pods-failing', all, failing)]
  const isEmpty = slices !== undefined && readyEndpoints(slices, ports[0]) === 0
  const some = {
    ...note(
      'pods-failing',
      `${failingCount} of its ${pods.length} Pods ${failingCount === 1 ? 'is' : 'are'} unhealthy, and the others get its requests`,
    ),
    behind: failing,
  }
  return [
    ...(isEmpty ? [waiting('service-no-endpoints', 'Its Pods are not yet among its endpoints')] : []),
    ...(failing.length === 0 ? [] : [some]),
  ]
}

function endpointCauses(asked: Asked, world: World): readonly Cause[] {
  const {
    service: {
      metadata: { namespace = '', name },
      spec,
    },
    ports,
    slices,
    isProxied,
  } = asked
  const { selector = {}, type } = spec ?? {}
  if (type === 'ExternalName') return []
  if (Object.keys(selector).length === 0) {
    if (hasOtherProxy(asked.service) && !isProxied) return []
    if (slices === undefined || readyEndpoints(slices, ports[0]) > 0) return []
    const remedy = `Give it a selector, or create an EndpointSlice with the label ${serviceNameLabel}=${name}.`
    return [(isProxied ? broken : note)('service-no-endpoints', 'It has no selector and no endpoints', remedy)]
  }
  const pods = world.labelled(kinds.pods, namespace, selector)?.filter(isPodActive)
  if (pods === undefined) return [note('not-permitted', 'You may not read its Pods')]
  const [first] = pods
  if (first === undefined) return [noPodCause(asked.service, selector, world)]
  const ofPorts = portCauses(asked, pods)
  const ofPods = podCauses(asked, pods, world)
  // Endpoints that lack for a port that no Pod has are not waited for.
  const told = isWell({ causes: ofPorts }) ? ofPods : ofPods.filter(({ behind }) => behind !== undefined)
  return [...ofPorts, ...policiesBefore(asked, first, world), ...told]
}

/** A Service. With `proxiedPort` only that port, for requests through an Ingress or a Gateway. */
export function whyService(service: Service, world: World, proxiedPort?: ServicePort): Answer {
  const {
    metadata: { namespace = '', name = '' },
    spec,
  } = service
  // One that serves every port has to list some all the same, and they need not mean anything.
  const listedPorts = servesEveryPort(service) ? [] : (spec?.ports ?? [])
  const ports = proxiedPort === undefined ? listedPorts : [proxiedPort]
  const slices = world.labelled(kinds.slices, namespace, { [serviceNameLabel]: name })
  const isProxied = proxiedPort !== undefined
  const causes = [
    ...finalizerCauses(kinds.services, service, world.nowMs),
    ...(isProxied ? [] : [...annotationCauses(service), ...addressCauses(service, world)]),
    ...endpointCauses({ service, ports, slices, isProxied }, world),
  ]
  const endpoints =
    slices === undefined || hasOtherProxy(service)
      ? 'Nothing is known to be wrong with it.'
      : `It has ${counted(readyEndpoints(slices, ports[0]), 'ready endpoint')}.`
  return {
    subject: subjectOf(kinds.services, service),
    causes,
    well: spec?.type === 'ExternalName' ? `It is another name for ${spec.externalName}.` : endpoints,
  }
}
