// What the kubelet notes on a container when it makes it, as annotations in the runtime, so that any later daemon knows
// what it was made of. Containers of earlier releases lack some of the notes: a missing one never means that something
// has changed. Pure.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { type Labels, mountedImagesAnnotation, type RuntimeMount } from '../runtime/types.ts'
import { specOf } from '../view.ts'
import { amountsText, withPodLimits } from './resources.ts'

/** The image as the spec named it. */
export const specImageAnnotation = 'shoal.dev/spec-image'
/** Requests and limits of processor and memory at its start. A resize in place does not change it. */
const specSizeAnnotation = 'shoal.dev/spec-size'
/** How often all containers of its Pod had been restarted together. */
const roundAnnotation = 'shoal.dev/round'

/** The notes of what may change in the spec of a container. */
export const specNotes = (pod: Pod, { image = '', resources }: Container): Labels => ({
  [specImageAnnotation]: image,
  [specSizeAnnotation]: amountsText(withPodLimits(resources, specOf(pod).resources)),
})

/** Equal for containers that were made of the same image, with the same size. */
export const madeOf = (notes: Labels): string => `${notes[specImageAnnotation]} ${notes[specSizeAnnotation]}`

/** Whether the container that has these notes was made of another image than the spec has now, or with another size. */
export const isMadeOfOther = (notes: Labels, pod: Pod, container: Container): boolean =>
  Object.entries(specNotes(pod, container)).some(([name, now]) => (notes[name] ?? now) !== now)

/** Whether it was made by a release that ran the commands of probes as they are written. */
export const hasLiteralProbes = (notes: Labels): boolean => notes[specSizeAnnotation] === undefined

/** The note of the round in which a container starts; the first has none. */
export const roundNote = (round: number): Labels => (round === 0 ? {} : { [roundAnnotation]: String(round) })

/** The round in which the container was started. */
export const roundOf = (notes: Labels): number => Number(notes[roundAnnotation] ?? 0)

/** The note that keeps mounted images from being removed as unused. */
export function mountedImagesNote(mounts: readonly RuntimeMount[]): Labels {
  const ids = mounts.flatMap(({ image }) => image?.image ?? [])
  return ids.length === 0 ? {} : { [mountedImagesAnnotation]: ids.join(' ') }
}
