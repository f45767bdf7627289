// What of an object people read: not which manager wrote which field, nor the whole object once more as kubectl applied
// it. Both are longer than all the rest. Nor the values of a Secret, until somebody asks. Pure.
import type { Item, Kind } from './objects.ts'

/** Whether an annotation is for programs alone. */
export const isForMachines = (key: string): boolean => key === 'kubectl.kubernetes.io/last-applied-configuration'

/** The API's YAML without either. */
export const readable = (yaml: string): string =>
  yaml
    .replace(/^( *)managedFields:\n(?:\1[ -].*\n)+/m, '')
    .replace(/^( *)kubectl\.kubernetes\.io\/last-applied-configuration:.*\n(?:\1 .*\n)*/m, '')
    .replace(/^ {2}annotations:\n(?! {3})/m, '')

/** Whether objects of the kind are Secrets. */
export const isSecret = ({ root, resource }: Kind): boolean => root === '/api/v1' && resource === 'secrets'

/** What stands in place of a value. */
const hidden = '(hidden)'
/** Shorter values, such as `1`, are found in annotations by chance. */
const shortestTelling = 4

interface WithData extends Item {
  readonly data?: { readonly [key: string]: string } | null
}

/**
 * A Secret without its values, and without the annotations in which tools keep copies of them or of the whole Secret.
 */
export function withoutValues(secret: WithData): WithData {
  const { metadata, data } = secret
  const values = Object.values(data ?? {})
    .flatMap((encoded) => [encoded, atob(encoded)])
    .filter((value) => value.length >= shortestTelling)
  const isCopy = (key: string, text: string): boolean =>
    /applied|original/.test(key) || /"(data|stringData)"\s*:/.test(text) || values.some((value) => text.includes(value))
  const annotations = Object.entries(metadata.annotations ?? {}).map(([key, text]) => [
    key,
    isCopy(key, text) ? hidden : text,
  ])
  return {
    ...secret,
    ...(annotations.length === 0 ? {} : { metadata: { ...metadata, annotations: Object.fromEntries(annotations) } }),
    ...(data == null ? {} : { data: Object.fromEntries(Object.keys(data).map((key) => [key, hidden])) }),
  }
}
