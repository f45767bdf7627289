// Nodes that have the Pod's images already start it sooner; larger images count more, and images on few nodes less,
// lest all Pods of an image gather where it happened to be first.
// Source: Kubernetes reference, scheduling plugins, ImageLocality (from 23 MB a container to 1,000 MB).
import type { Node } from '../../objects/generated/core-v1.ts'
import type { Plugin } from '../types.ts'

const leastBytes = 23 * 1024 * 1024
const mostBytes = 1000 * 1024 * 1024

export const imageLocality: Plugin = {
  name: 'ImageLocality', weight: 1,
  prepare: (pod) => {
    const images = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].map((container) => normalized(container.image ?? ''))
    return {
      score: (all, sample) => {
        const nodes = sample ?? all
        const spread = new Map(images.map((image) => [image, nodes.filter(({ node }) => imageBytes(node, image) > 0).length / nodes.length]))
        const limitBytes = mostBytes * images.length
        return ({ node }) => {
          const sumBytes = images.reduce((sum, image) => sum + imageBytes(node, image) * (spread.get(image) ?? 0), 0)
          const bytes = Math.min(Math.max(sumBytes, leastBytes), limitBytes)
          return (100 * (bytes - leastBytes)) / (limitBytes - leastBytes)
        }
      },
    }
  },
}

/** The sizes of each Node's images by their names: a Node changes seldom, and many decisions ask it. */
const sizes = new WeakMap<Node, ReadonlyMap<string, number>>()

function imageBytes(node: Node, image: string): number {
  const known = sizes.get(node)
  if (known !== undefined) return known.get(image) ?? 0
  // Of two with one name the first counts.
  const images = (node.status?.images ?? []).toReversed()
  const named = images.flatMap(({ names, sizeBytes = 0 }) => (names ?? []).map((name) => ({ name, sizeBytes })))
  sizes.set(node, new Map(named.map(({ name, sizeBytes }) => [normalized(name), sizeBytes])))
  return imageBytes(node, image)
}

/** `nginx` is `docker.io/library/nginx:latest`. */
function normalized(image: string): string {
  const first = image.split('/')[0] ?? ''
  const hasRegistry = image.includes('/') && (first.includes('.') || first.includes(':') || first === 'localhost')
  const full = hasRegistry ? image : `docker.io/${image.includes('/') ? '' : 'library/'}${image}`
  const last = full.slice(full.lastIndexOf('/') + 1)
  return last.includes(':') || last.includes('@') ? full : `${full}:latest`
}
