// The kinds of which a delete answers with the object as it was last; all others answer with a Status. Generated
// clients rely on it.
// Source: the answers of the delete operations in Kubernetes' OpenAPI documents.
import type { ResourceNames } from '../../resources/types.ts'

const byGroup: ReadonlyMap<string, readonly string[]> = new Map([
  [
    '',
    ['PersistentVolume', 'PersistentVolumeClaim', 'Pod', 'PodTemplate', 'ResourceQuota', 'Service', 'ServiceAccount'],
  ],
  ['resource.k8s.io', ['DeviceClass', 'ResourceClaim', 'ResourceClaimTemplate', 'ResourceSlice']],
  ['storage.k8s.io', ['CSIDriver', 'CSINode', 'StorageClass', 'VolumeAttachment', 'VolumeAttributesClass']],
])

/** Whether the kind is one of them. */
export const answersWithObject = ({ group, kind }: Pick<ResourceNames, 'group' | 'kind'>): boolean =>
  byGroup.get(group)?.includes(kind) === true
