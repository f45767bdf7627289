// What the kubelet notes on a container when it makes it, as annotations in the runtime, so that any later daemon knows what it was made
// of. Containers of earlier releases lack some of the notes: a missing one never means that something has changed. Pure.
import type { Container } from '../../objects/generated/core-v1.ts'
import { amountsOf } from '../../objects/pods/requests.ts'
import type { Labels } from '../runtime/types.ts'

/** The image as the spec named it. */
export const specImageAnnotation = 'shoal.dev/spec-image'
/** Requests and limits of processor and memory at its start. A resize in place does not change it. */
const specSizeAnnotation = 'shoal.dev/spec-size'

function sizeText({ resources }: Container): string {
  const amounts = [resources?.requests, resources?.limits].map(amountsOf)
  return amounts.flatMap((each) => [each.get('cpu') ?? 0, each.get('memory') ?? 0]).join(' ')
}

/** The notes of what may change in the spec of a container. */
export const specNotes = (container: Container): Labels => ({ [specImageAnnotation]: container.image ?? '', [specSizeAnnotation]: sizeText(container) })

/** Equal for containers that were made of the same image, with the same size. */
export const madeOf = (notes: Labels): string => `${notes[specImageAnnotation]} ${notes[specSizeAnnotation]}`

/** Whether the container that has these notes was made of another image than the spec has now, or with another size. */
export const isMadeOfOther = (notes: Labels, container: Container): boolean =>
  Object.entries(specNotes(container)).some(([name, now]) => (notes[name] ?? now) !== now)

/** Whether it was made by a release that ran the commands of probes as they are written. */
export const hasLiteralProbes = (notes: Labels): boolean => notes[specSizeAnnotation] === undefined
