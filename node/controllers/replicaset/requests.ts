// What `shoal stop`, `start` and `restart` ask of single containers of a shared Pod. It is written on the Deployment,
// whose annotations its newest ReplicaSet has too. From there it goes to the Pods, also to those that are made later.
// Pure.
import { requestAnnotations, sharedNetworkAnnotation } from '../../objects/docker/shared-network.ts'
import type { ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'

/** The annotations that the Pod lacks, or without a Pod all; undefined if there are none. */
export function requestsFor({ metadata, spec }: ReplicaSet, pod?: Pod): Readonly<Record<string, string>> | undefined {
  if (spec?.template?.metadata?.annotations?.[sharedNetworkAnnotation] === undefined) return undefined
  const entries = requestAnnotations
    .map((key) => [key, metadata.annotations?.[key] ?? ''] as const)
    .filter(([key, value]) => value !== (pod?.metadata.annotations?.[key] ?? ''))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}
