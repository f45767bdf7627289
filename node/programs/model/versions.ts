// The versions of a machine's programs: how they are read, compared, and stored on its Node. Pure.
import type { Node } from '../../objects/generated/core-v1.ts'

/** On a Node: `v1,NAME=VERSION,…`, for the packages that the machine has. */
export const programsAnnotation = 'shoal.dev/programs'
const format = 'v1'

/** By package: a number such as `1.6.20` or `0.2.2 (uutils)`, or one of `unnumbered`. */
export type Versions = { readonly [name: string]: string }

/** What stands in place of a version. BusyBox's programs lack options that Shoal uses. */
export const unnumbered = { installed: 'installed', failing: 'failing', busyBox: 'BusyBox' } as const

/** The version in the answer of a program that was asked for it. */
export function versionIn(output: string, status: number): string {
  if (output.includes('BusyBox')) return unnumbered.busyBox
  if (status !== 0) return unnumbered.failing
  const number = /(?:\sv?|-)(\d+(?:\.\d+)*)/.exec(output)?.[1]
  if (number === undefined) return unnumbered.installed
  return output.includes('uutils') ? `${number} (uutils)` : number
}

/** Whether a version is known to be older than another. */
export const isOlder = (version: string | undefined, than: string): boolean =>
  version !== undefined && /^\d/.test(version) && sortable(version) < sortable(than)

const sortable = (version: string): string => version.replace(/\d+/g, (part) => part.padStart(10, '0'))

/** The text of the annotation. */
export const versionsText = (versions: Versions): string =>
  [format, ...Object.entries(versions).map((pair) => pair.join('='))].join(',')

/** What a Node reports; undefined if its daemon is too old for that. A guest may write anything there. */
export function versionsOf({ metadata }: Node): Versions | undefined {
  const [first, ...pairs] = metadata.annotations?.[programsAnnotation]?.split(',') ?? []
  if (first !== format) return undefined
  return Object.fromEntries(pairs.filter((pair) => /^[\w-]+=[\w.() ]{1,40}$/.test(pair)).map((pair) => pair.split('=')))
}

/** Whether the Node's restic cannot open repositories in format 2. */
export const hasOldRestic = (node: Node): boolean => isOlder(versionsOf(node)?.['restic'], '0.14')

/** Whether it is known to open them. */
export const hasCompressingRestic = (node: Node): boolean =>
  /^\d/.test(versionsOf(node)?.['restic'] ?? '') && !hasOldRestic(node)
