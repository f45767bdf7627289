// Which port numbers the rule of a network policy means, for the peers that enforce it and for `shoal why`. Pure.
// Source: Kubernetes API reference, NetworkPolicyPort.
import type { Pod } from '../generated/core-v1.ts'
import type { NetworkPolicyPort } from '../generated/networking-v1.ts'

/** Ports of one protocol, first and last. */
export interface PortRange {
  readonly protocol: 'tcp' | 'udp' | 'sctp'
  readonly first: number
  readonly last: number
}

/**
 * The numbers of ports; a name is looked up in the Pods, and means nothing where there is none. Undefined for all
 * ports.
 */
export function rangesOf(ports: readonly NetworkPolicyPort[], pods: readonly Pod[]): readonly PortRange[] | undefined {
  if (ports.length === 0) return undefined
  return ports.flatMap(({ port, endPort, protocol: name = 'TCP' }): readonly PortRange[] => {
    const protocol = name === 'UDP' ? 'udp' : name === 'SCTP' ? 'sctp' : 'tcp'
    if (port === undefined) return [{ protocol, first: 0, last: 65_535 }]
    if (typeof port === 'number') return [{ protocol, first: port, last: endPort ?? port }]
    const named = pods.flatMap((pod) =>
      [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].flatMap(
        (container) => container.ports ?? [],
      ),
    )
    return named
      .filter((one) => one.name === port && (one.protocol ?? 'TCP') === name)
      .map(({ containerPort }) => ({ protocol, first: containerPort, last: containerPort }))
  })
}
