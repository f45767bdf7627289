// The objects that a Pod, or the PersistentVolume behind one of its claims, refers to by name: what the Pod's node may
// therefore read. Pure. Source: Kubernetes documentation, "Using Node Authorization"; API reference, Volume and
// PersistentVolumeSpec.
import { has, objectIn, objectsIn, stringIn } from '../access.ts'
import type { Container, PersistentVolume, Pod, Volume } from '../generated/core-v1.ts'
import type { JsonOf } from '../typed-json.ts'

/** On a Pod that a kubelet runs by itself and only shows to the API. */
export const mirrorAnnotation = 'kubernetes.io/config.mirror'

/** Whether a kubelet made the Pod up: it refers to nothing. */
export const isMirrorPod = (pod: JsonOf<Pod>): boolean => has(pod, 'metadata', 'annotations', mirrorAnnotation)

/** Names of objects in the Pod's own namespace. */
export interface PodReferences {
  readonly secrets: ReadonlySet<string>
  readonly configMaps: ReadonlySet<string>
  readonly claims: ReadonlySet<string>
}

const containerLists = ['initContainers', 'containers', 'ephemeralContainers'] as const

/** Everything that the Pod refers to. */
export function podReferences(pod: JsonOf<Pod>): PodReferences {
  const containers = containerLists.flatMap((list) => objectsIn(pod, 'spec', list))
  const volumes = objectsIn(pod, 'spec', 'volumes')
  const secrets = [
    ...objectsIn(pod, 'spec', 'imagePullSecrets').map((one) => stringIn(one, 'name')),
    ...containers.flatMap(secretsOfContainer),
    ...volumes.flatMap(secretsOfVolume),
  ]
  const configMaps = [...containers.flatMap(configMapsOfContainer), ...volumes.flatMap(configMapsOfVolume)]
  const claims = volumes.map((volume) => claimOfVolume(volume, stringIn(pod, 'metadata', 'name')))
  return { secrets: named(secrets), configMaps: named(configMaps), claims: named(claims) }
}

const named = (names: readonly string[]): ReadonlySet<string> => new Set(names.filter((name) => name !== ''))

const secretsOfContainer = (container: JsonOf<Container>): readonly string[] => [
  ...objectsIn(container, 'env').map((variable) => stringIn(variable, 'valueFrom', 'secretKeyRef', 'name')),
  ...objectsIn(container, 'envFrom').map((source) => stringIn(source, 'secretRef', 'name')),
]

const configMapsOfContainer = (container: JsonOf<Container>): readonly string[] => [
  ...objectsIn(container, 'env').map((variable) => stringIn(variable, 'valueFrom', 'configMapKeyRef', 'name')),
  ...objectsIn(container, 'envFrom').map((source) => stringIn(source, 'configMapRef', 'name')),
]

const secretsOfVolume = (volume: JsonOf<Volume>): readonly string[] => [
  stringIn(volume, 'secret', 'secretName'),
  stringIn(volume, 'azureFile', 'secretName'),
  stringIn(volume, 'csi', 'nodePublishSecretRef', 'name'),
  stringIn(volume, 'cephfs', 'secretRef', 'name'),
  stringIn(volume, 'cinder', 'secretRef', 'name'),
  stringIn(volume, 'flexVolume', 'secretRef', 'name'),
  stringIn(volume, 'iscsi', 'secretRef', 'name'),
  stringIn(volume, 'rbd', 'secretRef', 'name'),
  stringIn(volume, 'scaleIO', 'secretRef', 'name'),
  stringIn(volume, 'storageos', 'secretRef', 'name'),
  ...objectsIn(volume, 'projected', 'sources').map((source) => stringIn(source, 'secret', 'name')),
]

const configMapsOfVolume = (volume: JsonOf<Volume>): readonly string[] => [
  stringIn(volume, 'configMap', 'name'),
  ...objectsIn(volume, 'projected', 'sources').map((source) => stringIn(source, 'configMap', 'name')),
]

/** The claim of an ephemeral volume has the names of both. */
const claimOfVolume = (volume: JsonOf<Volume>, pod: string): string =>
  has(volume, 'ephemeral')
    ? `${pod}-${stringIn(volume, 'name')}`
    : stringIn(volume, 'persistentVolumeClaim', 'claimName')

/** Kinds of volumes whose secret may lie in any namespace. */
const secretHolders = ['cephfs', 'cinder', 'flexVolume', 'iscsi', 'rbd', 'scaleIO', 'storageos'] as const

/**
 * `namespace/name` of the Secrets that a node needs for a volume. Without a namespace a Secret lies in that of the
 * claim. What only controllers need is not among them.
 */
export function volumeSecrets(volume: JsonOf<PersistentVolume>): readonly string[] {
  const spec = objectIn(volume, 'spec')
  const claimed = stringIn(spec, 'claimRef', 'namespace')
  const references = [
    { name: stringIn(spec, 'azureFile', 'secretName'), namespace: stringIn(spec, 'azureFile', 'secretNamespace') },
    ...secretHolders
      .map((holder) => objectIn(spec, holder, 'secretRef'))
      .map((one) => ({ name: stringIn(one, 'name'), namespace: stringIn(one, 'namespace') })),
    ...(['nodePublishSecretRef', 'nodeStageSecretRef', 'nodeExpandSecretRef'] as const)
      .map((field) => objectIn(spec, 'csi', field))
      .map((one) => ({ name: stringIn(one, 'name'), namespace: stringIn(one, 'namespace') })),
  ]
  return references
    .filter(({ name }) => name !== '')
    .map(({ name, namespace }) => `${namespace === '' ? claimed : namespace}/${name}`)
}
