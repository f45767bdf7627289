// The informers that the controllers of persistent volumes read.
import type { Informer } from '../../client/informer.ts'
import { nodes, persistentVolumeClaims, persistentVolumes, pods, storageClasses } from '../../client/resource-types.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import type { ControllerDeps } from '../controller.ts'

/** Claims, their volumes and classes, and the Nodes and Pods that use them. */
export interface StorageInformers {
  readonly claims: Informer<PersistentVolumeClaim>
  readonly volumes: Informer<PersistentVolume>
  readonly classes: Informer<StorageClass>
  readonly nodes: Informer<Node>
  readonly pods: Informer<Pod>
}

/** Takes them from the informers that all controllers share. */
export function storageInformers({ informers }: ControllerDeps): StorageInformers {
  return {
    claims: informers.of(persistentVolumeClaims),
    volumes: informers.of(persistentVolumes),
    classes: informers.of(storageClasses),
    nodes: informers.of(nodes),
    pods: informers.of(pods),
  }
}
