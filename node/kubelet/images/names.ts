// What the kubelet reads from the names of images: whether they are valid, who uses them, and their pull policy. Pure.
import { objectsIn, stringIn } from '../../objects/access.ts'
import { completeImageName, digestName } from '../../objects/images/names.ts'
import { isUploaded } from '../../objects/images/reference.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { RuntimeImage } from '../runtime/types.ts'

export { completeImageName, repositoryOf, withoutTag } from '../../objects/images/names.ts'

/** Whether a container of the Pod runs this image, whose name is complete, or a volume is made of it. */
export function namesImage(pod: JsonOf<Pod>, image: string): boolean {
  const containers = (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) => objectsIn(pod, 'spec', list))
  const ofVolumes = objectsIn(pod, 'spec', 'volumes').map((volume) => stringIn(volume, 'image', 'reference'))
  return [...containers.map((container) => stringIn(container, 'image')), ...ofVolumes].some((name) => completeImageName(name) === image)
}

/** Whether the Node's status has this image, whose name is complete. It lists the largest ones only. */
export const listsImage = (node: Node, image: string): boolean => node.status?.images?.some(({ names }) => names?.includes(digestName(image) ?? image)) === true

const host = /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*|\[[a-fA-F0-9:]+\])(?::\d+)?$/
const repository = /^[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*(?:\/[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*)*$/
const end = /^(?::[\w][\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,})?$/

/** What is wrong with a name, in the words that every runtime has for it; undefined for a good one. */
export function imageNameError(name: string): string | undefined {
  const [, registry = '', path = '', rest = ''] = /^([^/]*)\/([^:@]*)(.*)$/s.exec(completeImageName(name)) ?? []
  if (!host.test(registry) || !end.test(rest)) return 'invalid reference format'
  if (repository.test(path)) return undefined
  return repository.test(path.toLowerCase()) ? `invalid reference format: repository name (${path}) must be lowercase` : 'invalid reference format'
}

/** Always for `latest` and untagged names, IfNotPresent otherwise: what the API's defaulting does. */
export function pullPolicy(image: string, policy: string | undefined): string {
  if (policy !== undefined && policy !== '') return policy
  const complete = completeImageName(image)
  return !complete.includes('@') && complete.endsWith(':latest') ? 'Always' : 'IfNotPresent'
}

/** Whether an image was loaded by hand: a registry would have given it a digest. */
export const isLoaded = (image: RuntimeImage): boolean => image.digests.length === 0

/** Whether no registry could give the image again: it was loaded by hand, or uploaded. */
export const isIrreplaceable = (image: RuntimeImage): boolean => isLoaded(image) || image.digests.some(isUploaded)
