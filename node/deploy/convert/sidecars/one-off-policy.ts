// `shoal run` starts a Pod of its own, which cannot join the network of a sidecar. So that nothing goes round that
// sidecar, such a Pod reaches only the other services of its project. Pure.
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { objectName } from '../names.ts'
import { toNameServers } from '../network/policies.ts'
import { projectLabel, serviceLabel } from '../types.ts'

/** Adds that policy for a service in another one's network. No other Pod has such a service's label. */
export function addOneOffPolicy(service: Service, converting: Converting): void {
  if (service.sidecar === undefined || service.networkMode === 'host') return
  const name = objectName(service.name)
  converting.add(
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: converting.metadata(`${name}-one-off`, service),
      spec: {
        podSelector: { matchLabels: { [projectLabel]: converting.name, [serviceLabel]: name } },
        policyTypes: ['Ingress', 'Egress'],
        egress: [{ to: [{ podSelector: {} }] }, toNameServers],
      },
    },
    service.at(),
  )
}
