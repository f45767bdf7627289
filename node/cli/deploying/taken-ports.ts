// Tells the user of a rollback which published ports the nodes have refused, as a deployment does.
import { pods, services } from '../../client/resource-types.ts'
import { serviceOf } from '../../deploy/rollout/kinds.ts'
import { hostPorts } from '../../objects/pods/host-ports.ts'
import { isPodActive } from '../../objects/pods/lifecycle.ts'
import { isOnPeers } from '../../objects/services/on-peers.ts'
import type { Connection } from './connection.ts'
import { refusalsOf } from './entrances.ts'

/** One warning for each port of the namespace that something else has. */
export async function takenPortWarnings(connection: Connection, namespace: string): Promise<readonly string[]> {
  const { client } = connection
  const [allServices, allPods] = await Promise.all([
    client.resource(services).list({ namespace }),
    client.resource(pods).list({ namespace }),
  ])
  const publishing = [
    ...allServices.items.filter(isOnPeers),
    ...allPods.items.filter((pod) => isPodActive(pod) && hostPorts(pod).length > 0),
  ]
  const warnings = publishing.map(async (object) => {
    const refusals = await refusalsOf(connection, object.metadata)
    return refusals.map(({ message }) => `warning: ${serviceOf(object)}: ${message}`)
  })
  return [...new Set((await Promise.all(warnings)).flat())]
}
