// Reads what the analysis of single points of failure needs. It reads the peer's own copy, and so needs no quorum.
import type { AvailabilityReport } from '../../base/availability.ts'
import type { PairStatus } from '../../base/control.ts'
import { availabilityOf } from '../availability/analysis.ts'
import { backendsByHost } from '../availability/dependencies.ts'
import { Layout, type Member } from '../availability/layout.ts'
import { routeKinds } from '../gateway.ts'
import { groupOf, type Item, type Kind, kinds } from '../kinds.ts'
import { World } from '../world.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { resourceType } from '../../client/resource-types.ts'

const kindsOfHosts = [kinds.ingresses, kinds.ingressClasses, kinds.gateways, kinds.listenerSets, ...routeKinds]
const kindsBehindHosts = [kinds.services, kinds.pods, kinds.claims, kinds.volumes, kinds.storageClasses]

async function listAll(client: Client, kind: Kind): Promise<readonly Item[]> {
  const version = kind.root.slice(kind.root.lastIndexOf('/') + 1)
  const resource = client.resource(resourceType<Item>(groupOf(kind), version, kind.resource, kind.kind, false))
  // A cluster of an earlier feature level does not serve every kind.
  const list = await resource.list({ resourceVersion: '0' }).catch(ifNotFound(undefined))
  return list?.items ?? []
}

/** The report for these machines and the paths between them. Rejects with the API's refusals. */
export async function readAvailability(
  client: Client,
  members: readonly Member[],
  pairs: readonly PairStatus[],
  nowMs: number,
): Promise<AvailabilityReport> {
  const lists = new Map<Kind, readonly Item[]>()
  const load = async (wanted: readonly Kind[]): Promise<void> => {
    for (const kind of wanted) lists.set(kind, await listAll(client, kind))
  }
  const world = new World({ read: ({ kind }) => lists.get(kind), kindOf: () => undefined }, nowMs, [''])
  await load([kinds.nodes, kinds.namespaces, ...kindsOfHosts])
  if (backendsByHost(world).size > 0) await load(kindsBehindHosts)
  return availabilityOf(new Layout(members, world.surveyed(kinds.nodes), pairs), world)
}
