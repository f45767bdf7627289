// Decisions about images: who keeps one, and whether an offered one is there already. Pure.
import { hash } from 'node:crypto'
import type { HeldImage, Holdings } from '../kubelet/images/types.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { allowsNode } from '../objects/pods/node-match.ts'
import { prepulledCopies, unknownImageBytes } from './limits.ts'
import type { PinnedImage } from './model/pinned.ts'
import { isUploaded, repositoryOf } from '../objects/images/reference.ts'

/**
 * The order in which peers are asked for an image, and to keep it. All machines come to the same one, so the first peer
 * that is asked usually has the image. The versions of an image share their order, and so their layers; different
 * images spread over the peers.
 * Source: Thaler and Ravishankar, rendezvous hashing.
 */
export function keeperOrder(image: string, peers: readonly string[]): readonly string[] {
  const repository = isUploaded(image) ? repositoryOf(image) : image
  const ranked = peers.map((peer) => ({ peer, rank: hash('sha256', `${repository} ${peer}`) }))
  return ranked.toSorted((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ peer }) => peer)
}

/** Whether the image is among these. */
export const holds = ({ images }: Holdings, image: string): boolean => images.some(({ name }) => name === image)

/** Whether a peer can keep a copy: an image that was loaded by hand is passed on for one processor only. */
export const canKeep = (image: string, own: Holdings, other: Holdings): boolean =>
  isUploaded(image) || own.architecture === other.architecture

/**
 * The image that stands for an offered one: the first that a workload names, and that differs in time stamps only. The
 * sender says the fingerprint, so one counts only if somebody who may write workloads has chosen that image.
 */
export function sameContent(
  offered: string,
  fingerprint: string,
  held: readonly HeldImage[],
  inWorkloads: readonly string[],
): string | undefined {
  if (fingerprint === '') return undefined
  const alike = held.filter(
    (image) => image.fingerprint === fingerprint && repositoryOf(image.name) === repositoryOf(offered),
  )
  return inWorkloads.find((name) => alike.some((image) => image.name === name))
}

const hasDiskPressure = ({ status }: Node): boolean =>
  status?.conditions?.some((condition) => condition.type === 'DiskPressure' && condition.status === 'True') === true

/** Which of these nodes pull an image in advance. A pull brings the layers for one architecture only. */
export function prepullingNodes({ name, pod }: PinnedImage, nodes: readonly Node[]): readonly string[] {
  const suitable = nodes.filter((node) => allowsNode(pod, node) && !hasDiskPressure(node))
  return [...Map.groupBy(suitable, ({ status }) => status?.nodeInfo?.architecture).values()]
    .map((alike) => alike.map(({ metadata }) => metadata.name ?? ''))
    .flatMap((names) => keeperOrder(repositoryOf(name), names).slice(0, prepulledCopies))
}

/** An estimate of a pulled image's layers. Nodes report the compressed size, which is about half of that. */
export function unpackedBytes(name: string, nodes: readonly Node[]): number {
  const reported = nodes.flatMap(({ status }) => status?.images ?? []).find(({ names }) => names?.includes(name))
  return 2 * (reported?.sizeBytes ?? unknownImageBytes)
}
