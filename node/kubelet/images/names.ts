// Names of images as the registry's reference grammar completes them: `nginx` is `docker.io/library/nginx:latest`. Pure.
// Source: the grammar of the distribution project's references, which runtimes and kubelets share.
import { objectsIn, stringIn } from '../../objects/access.ts'
import { isUploaded } from '../../images/model/reference.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import type { RuntimeImage } from '../runtime/types.ts'

const defaultRegistry = 'docker.io'
const libraryFolder = 'library'

/** The complete name with registry, repository and tag or digest. */
export function completeImageName(name: string): string {
  const [first = '', ...rest] = name.split('/')
  const hasRegistry = rest.length > 0 && (first.includes('.') || first.includes(':') || first === 'localhost')
  const registry = !hasRegistry || first === 'index.docker.io' ? defaultRegistry : first
  const path = hasRegistry ? rest.join('/') : name
  // One word under the default registry is an official image.
  const isOfficial = registry === defaultRegistry && !path.includes('/')
  const full = `${registry}/${isOfficial ? `${libraryFolder}/` : ''}${path}`
  return full.includes('@') || /:[^/]*$/.test(path) ? full : `${full}:latest`
}

/** Whether a container of the Pod runs this image, whose name is complete, or a volume is made of it. */
export function namesImage(pod: JsonOf<Pod>, image: string): boolean {
  const containers = (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) => objectsIn(pod, 'spec', list))
  const ofVolumes = objectsIn(pod, 'spec', 'volumes').map((volume) => stringIn(volume, 'image', 'reference'))
  return [...containers.map((container) => stringIn(container, 'image')), ...ofVolumes].some((name) => completeImageName(name) === image)
}

/** Whether the Node's status has this image, whose name is complete. It lists the largest ones only. */
export const listsImage = (node: Node, image: string): boolean => node.status?.images?.some(({ names }) => names?.includes(image)) === true

/** Without the tag that a name may end with. */
export const withoutTag = (name: string): string => name.replace(/:[^/:]*$/, '')

/** A complete name without its tag and digest. */
export const repositoryOf = (name: string): string => withoutTag(name.replace(/@.*$/, ''))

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
