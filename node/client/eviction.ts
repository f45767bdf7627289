// Evicts a Pod through the API, which unlike a deletion honours its disruption budget.
import type { Pod } from '../objects/generated/core-v1.ts'
import type { Client } from './client.ts'
import { pods } from './resource-types.ts'

/** Rejects with status 429 while a disruption budget forbids it. A newer Pod of the same name is left alone. */
export async function evictPod(client: Client, pod: Pod): Promise<void> {
  const { name = '', namespace, uid } = pod.metadata
  const deleteOptions = { preconditions: { uid } }
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace }, deleteOptions }
  await client.resource(pods).post(name, namespace, 'eviction', eviction)
}
