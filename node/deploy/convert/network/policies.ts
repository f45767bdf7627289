// Networks as NetworkPolicies, one for each service. As in Docker, a service is reached by those that share a network
// with it, and by everybody at its published ports and its host. One whose networks are all internal reaches nothing
// but them.
import type {
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../objects/generated/networking-v1.ts'
import { sharedNetworkPrefix } from '../../../objects/pods/projects.ts'
import { excludePodsAnnotation } from '../../../objects/services/allowed-clients.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { objectName, unlessEmpty } from '../names.ts'
import { projectLabel, serviceLabel } from '../types.ts'
import { type Exposure, isCutOff, isLoopback, portNameOf, webPortName } from './exposure.ts'

/** Name servers are Pods in other clusters. */
export const toNameServers: NetworkPolicyEgressRule = {
  to: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } }],
  ports: [
    { protocol: 'UDP', port: 53 },
    { protocol: 'TCP', port: 53 },
  ],
}

/**
 * Labels for the networks that a service shares with other projects: external ones, and those with a name by which
 * others may join.
 */
export function networkLabels({ networks }: Service, { project }: Converting): Readonly<Record<string, string>> {
  return Object.fromEntries(
    networks.flatMap((key) => {
      const network = project.networks.get(key)
      const isShared = network !== undefined && (network.external || network.hasOwnName)
      return isShared ? [[sharedNetworkPrefix + objectName(network.name), 'member']] : []
    }),
  )
}

function neighboursOf(service: Service, converting: Converting): readonly NetworkPolicyPeer[] {
  const { services, inactiveServices } = converting.project
  const all = [...services, ...inactiveServices]
  const names = all
    .filter(({ networks }) => networks.some((key) => service.networks.includes(key)))
    .map(({ name }) => objectName(name))
  if (names.length === 0) return []
  const sharedNetworks = Object.entries(networkLabels(service, converting))
  const elsewhere = sharedNetworks.map(([key, value]) => ({
    namespaceSelector: {},
    podSelector: { matchLabels: { [key]: value } },
  }))
  // Where nothing is kept apart, a Pod that somebody starts in the namespace by hand is a neighbour too.
  const isOneNetwork = all.every(({ networks }) => networks.join() === 'default') && !isCutOff(service, converting)
  const byName = {
    matchLabels: { [projectLabel]: converting.name },
    matchExpressions: [{ key: serviceLabel, operator: 'In', values: names.sort() }],
  }
  return [{ podSelector: isOneNetwork ? {} : byName }, ...elsewhere]
}

/** The node at which a client enters checks `x-shoal.allow`. The policy only keeps other Pods from going around it. */
const anyAddress: readonly NetworkPolicyPeer[] = [{ ipBlock: { cidr: '0.0.0.0/0' } }, { ipBlock: { cidr: '::/0' } }]

/** The ports that clients outside reach with a limit, or without one. No selector names their addresses. */
function openPorts(service: Service, exposure: Exposure, kind: 'limited' | 'unlimited'): readonly NetworkPolicyPort[] {
  const isOfKind = ({ allow }: Pick<Service, 'allow'>): boolean => (allow !== undefined) === (kind === 'limited')
  const { site } = exposure
  const hasHost = site !== undefined && (site.isGuarded ? kind === 'limited' : isOfKind(service))
  const published = [...exposure.onPeers, ...exposure.picked, ...exposure.onMachine.filter((port) => !isLoopback(port))]
  const names = published.filter(isOfKind).map((port) => portNameOf(port, exposure))
  const isOpen = exposure.known.filter((port) => {
    const name = portNameOf(port, exposure)
    const isRouted = name === webPortName || (port.protocol === 'tcp' && site?.otherPorts?.includes(port.target))
    return (hasHost && isRouted) || names.includes(name)
  })
  // The Pods of an earlier revision may have the port behind the host under another number, or under another name.
  const byName = hasHost && service.sidecar === undefined ? [{ protocol: 'TCP', port: webPortName }] : []
  return [...byName, ...isOpen.map(({ protocol, target }) => ({ protocol: protocol.toUpperCase(), port: target }))]
}

/** Adds the policy of a service. Without a compose file nobody has asked for one. */
export function addPolicy(service: Service, exposure: Exposure, converting: Converting): void {
  if (converting.project.source !== 'compose' || service.networkMode === 'host') return
  const neighbours = neighboursOf(service, converting)
  const ports = openPorts(service, exposure, 'unlimited')
  const limited = openPorts(service, exposure, 'limited')
  // A rule with an empty list would let everybody in.
  const ingress: readonly NetworkPolicyIngressRule[] = [
    ...(neighbours.length > 0 ? [{ from: neighbours }] : []),
    ...(ports.length > 0 ? [{ ports }] : []),
    ...(limited.length > 0 ? [{ from: anyAddress, ports: limited }] : []),
  ]
  const isClosed = isCutOff(service, converting)
  converting.add(
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: converting.metadata(
        objectName(service.name),
        service,
        limited.length > 0 ? { [excludePodsAnnotation]: 'true' } : {},
      ),
      spec: {
        podSelector: { matchLabels: converting.selector(service) },
        policyTypes: isClosed ? ['Ingress', 'Egress'] : ['Ingress'],
        ingress: unlessEmpty(ingress),
        egress: isClosed && neighbours.length > 0 ? [{ to: neighbours }, toNameServers] : undefined,
      },
    },
    service.at(),
  )
}
