// Replication controllers are kept like ReplicaSets: only their selector is written otherwise, as a plain map. Each is shown to
// the ReplicaSet controller as the ReplicaSet that it amounts to.
import { replicationControllers } from '../../client/resource-types.ts'
import type { ReplicaSet } from '../../objects/generated/apps-v1.ts'
import type { ReplicationController } from '../../objects/generated/core-v1.ts'
import type { Controller, ControllerDeps } from '../controller.ts'
import { ReplicaSetController } from './controller.ts'

const shown = new WeakMap<ReplicationController, ReplicaSet>()

/** The ReplicaSet that does the same; one for each object, since selectors are remembered by identity. */
export function asReplicaSet(object: ReplicationController): ReplicaSet {
  const known = shown.get(object)
  if (known !== undefined) return known
  const { metadata, spec, status } = object
  // The API refuses an empty selector, which would take everything.
  const set: ReplicaSet = { metadata, spec: { ...spec, selector: { matchLabels: spec?.selector } }, status }
  shown.set(object, set)
  return set
}

/** The controller of replication controllers. */
export function replicationController(deps: ControllerDeps): Controller {
  return new ReplicaSetController(deps, { type: replicationControllers, name: 'replication', asSet: asReplicaSet, countsTerminating: false })
}
