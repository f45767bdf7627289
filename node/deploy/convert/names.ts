// Names of objects, and the shape in which every object leaves the conversion. A name follows from what the author
// wrote or from content, never from order or chance: so deploying again finds the same objects.
import { createHash } from 'node:crypto'
import { dnsLabel } from '../../objects/names.ts'
import { serviceNameOf } from '../../objects/services/dns-names.ts'

/** Leaves room for what is added to a name, such as a hash, within the 63 characters of a label. */
const maxNameLength = 47

/** Ten hexadecimal digits that change with the value. */
export const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 10)

/** A short DNS label for a name of the project. */
export function objectName(name: string): string {
  const label = serviceNameOf(name)
  return label.length <= maxNameLength ? label : `${label.slice(0, maxNameLength - 11)}-${hashOf(name)}`
}

/** The namespace of a project. */
export const namespaceOf = (projectName: string): string =>
  dnsLabel(projectName).length === 0 ? projectName : objectName(projectName)

/** The list, or nothing in place of an empty one. */
export const unlessEmpty = <T>(list: readonly T[]): readonly T[] | undefined => (list.length > 0 ? list : undefined)

/** The record or struct, or nothing in place of one without values. */
export function unlessBlank<T extends object>(record: T): T | undefined {
  return Object.values(record).some((value) => value !== undefined) ? record : undefined
}

/** A size as a quantity, in the largest unit that leaves no rest: the form in which the API stores it. */
export function quantityOf(bytes: number): string {
  const units = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi']
  const power = bytes === 0 ? 0 : units.findLastIndex((_, index) => bytes % 1024 ** index === 0)
  return `${bytes / 1024 ** power}${units[power]}`
}
