// Decisions about images that no registry has: who keeps one, and whether an offered one is there already. Pure.
import { hash } from 'node:crypto'
import type { HeldImage, Holdings } from '../kubelet/images/types.ts'
import { isUploaded, repositoryOf } from './model/reference.ts'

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
