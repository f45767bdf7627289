// Networks as NetworkPolicies, one for each service. As in Docker, a service is reached by those that share a network
// with it, and by everybody at its published ports and its host. One whose networks are all internal reaches nothing
// but them.
import type {
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicyPort,
} from '../../../objects/generated/networking-v1.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { objectName, unlessEmpty } from '../names.ts'
import { projectLabel, serviceLabel } from '../types.ts'
import { type Exposure, isCutOff, isLoopback, portNameOf, webPortName } from './exposure.ts'

/** Name servers are Pods in other clusters. */
const toNameServers: NetworkPolicyEgressRule = {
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
      return isShared ? [[`network.shoal.dev/${objectName(network.name)}`, 'member']] : []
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

/** Requests through Ingress and Services come from the addresses of machines, which no selector names. */
function openPorts(exposure: Exposure): readonly NetworkPolicyPort[] {
  const published = [...exposure.onPeers, ...exposure.picked, ...exposure.onMachine.filter((port) => !isLoopback(port))]
  const isOpen = exposure.known.filter((port) => {
    const name = portNameOf(port, exposure)
    return name === webPortName || published.some((other) => portNameOf(other, exposure) === name)
  })
  // The Pods of an earlier revision may have the port behind the host under another number, or under another name.
  const byName = exposure.site === undefined ? [] : [{ protocol: 'TCP', port: webPortName }]
  return [...byName, ...isOpen.map(({ protocol, target }) => ({ protocol: protocol.toUpperCase(), port: target }))]
}

/** Adds the policy of a service. Without a compose file nobody has asked for one. */
export function addPolicy(service: Service, exposure: Exposure, converting: Converting): void {
  if (converting.project.source !== 'compose' || service.networkMode === 'host') return
  for (const key of service.networks) {
    const network = converting.project.networks.get(key)
    if (network?.external === true) {
      converting.findings.warn(
        network.at('external'),
        'services of other projects in this network are found as SERVICE.NAMESPACE',
      )
    }
  }
  const neighbours = neighboursOf(service, converting)
  const ports = openPorts(exposure)
  // A rule with an empty list would let everybody in.
  const ingress: readonly NetworkPolicyIngressRule[] = [
    ...(neighbours.length > 0 ? [{ from: neighbours }] : []),
    ...(ports.length > 0 ? [{ ports }] : []),
  ]
  const isClosed = isCutOff(service, converting)
  converting.add(
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: converting.metadata(objectName(service.name), service),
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
