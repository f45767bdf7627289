// Finds the names of images in the stored text of objects. Pure.
import { completeImageName } from '../../objects/images/names.ts'
import { uploadedPattern } from '../../objects/images/reference.ts'

const onlyTelling = ['/registry/core/nodes/', '/registry/core/events/']

const uploadedNames = new RegExp(uploadedPattern, 'g')
/** That of a container is a name; that of a volume has the name as its `reference`. */
const imageFields = /"image":(?:\{(?:"pullPolicy":"\w*",)?"reference":)?"([^"\\]+)"/g

/** The complete names in a JSON text: those of fields `image`, and of uploaded images wherever they stand. Pure. */
export function imagesIn(text: string): readonly string[] {
  const inFields = [...text.matchAll(imageFields)].map(([, name = '']) => completeImageName(name))
  return [...inFields, ...(text.match(uploadedNames) ?? [])]
}

/** Whether the object under this key uses the images that it names. Nodes and Events only report on them. */
export const usesImages = (key: string): boolean => !onlyTelling.some((prefix) => key.startsWith(prefix))
