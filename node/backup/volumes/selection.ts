// Which data a backup with volumes includes: what `--host-folders` and `--exclude` mean for each claim and folder. Pure.
import { excluding, literalPattern, patternsWithin } from '../../objects/volumes/exclusions.ts'
import { type HostFolder, segmentsOf } from '../../objects/volumes/host-folders.ts'
import { badExclusion } from '../errors.ts'
import { encloses } from '../folders/discovery.ts'

/** What the user has chosen. */
export interface Selection {
  readonly withFolders: boolean
  /** Each is `/host/path`, `namespace/claim` with an optional path, or a name without a slash. */
  readonly exclude: readonly string[]
  readonly acceptsLive: boolean
}

/** A selection as the Secret of a schedule has it. */
export type SelectionFields = { readonly [name: string]: string }

function checked(pattern: string): string {
  const segments = segmentsOf(pattern)
  if (pattern === '/') return '/*'
  const isRelative = /^[.~]\//.test(pattern) || segments.includes('..')
  const isUnsupported = /\*\*|[[\\\n]|^!/.test(pattern.replace(/\\./g, '_'))
  if (segments.length === 0 || isRelative || isUnsupported) throw badExclusion.make({ pattern })
  return (pattern.startsWith('/') ? '/' : '') + segments.join('/')
}

/** The selection in the fields of a schedule or request. Throws SHOAL_BAD_EXCLUSION. */
export function selectionIn(fields: SelectionFields = {}): Selection {
  const patterns = (fields['exclude'] ?? '').split('\n').filter((line) => line !== '')
  return {
    withFolders: fields['host-folders'] === 'true',
    exclude: patterns.map(checked),
    acceptsLive: fields['allow-live'] === 'true',
  }
}

/** The inverse; it has no fields for the defaults. Throws SHOAL_BAD_EXCLUSION. */
export function selectionFields({ withFolders, exclude, acceptsLive }: Selection): SelectionFields {
  return {
    ...(withFolders ? { 'host-folders': 'true' } : {}),
    ...(exclude.length > 0 ? { exclude: exclude.map(checked).join('\n') } : {}),
    ...(acceptsLive ? { 'allow-live': 'true' } : {}),
  }
}

/** Whether it is what every release does. */
export const isDefaultSelection = (selection: Selection): boolean =>
  Object.keys(selectionFields(selection)).length === 0

/** The patterns that apply within a claim (`namespace/name`) or a host path; undefined if all of it is left out. */
export function exclusionsIn(source: string, exclude: readonly string[]): readonly string[] | undefined {
  const names = exclude.filter((pattern) => !pattern.includes('/'))
  const paths = exclude
    .filter((pattern) => pattern.includes('/') && pattern.startsWith('/') === source.startsWith('/'))
    .map((pattern) => `/${segmentsOf(pattern).join('/')}`)
  return excluding(paths)(segmentsOf(source).join('/')) ? undefined : [...patternsWithin(paths, source), ...names]
}

/** Whether a backup with volumes has some of this claim or host path. */
export const isSelected = (source: string, { withFolders, exclude }: Selection): boolean =>
  (withFolders || !source.startsWith('/')) && exclusionsIn(source, exclude) !== undefined

/**
 * The selection of a single backup to the place of a policy. A restore takes the newest backup, so one that says
 * nothing about host folders treats them as the policy does.
 */
export function besidePolicy(fields: SelectionFields = {}, scheduled: Selection): Selection {
  const given = selectionIn(fields)
  if (fields['host-folders'] !== undefined) return given
  const ofFolders = scheduled.exclude.filter((pattern) => pattern.startsWith('/'))
  return {
    withFolders: scheduled.withFolders,
    exclude: [...given.exclude, ...ofFolders],
    acceptsLive: given.acceptsLive || (scheduled.withFolders && scheduled.acceptsLive),
  }
}

/** Patterns for the folders within this one. Each has its own copy, since it may be a link to another disk. */
export function nestedIn(folder: HostFolder, all: readonly HostFolder[]): readonly string[] {
  return all
    .filter((other) => other.path !== folder.path && encloses(folder, other))
    .map(({ path }) => literalPattern(path.slice(folder.path.length)))
}

/** What a backup without `--host-folders` says of these folders, if there are any. */
export function uncoveredText(folders: readonly HostFolder[]): string | undefined {
  if (folders.length === 0) return undefined
  const names = folders.map(({ node, path }) => `${node}:${path}`).join(', ')
  return `the host folders ${names}. Add --host-folders to include them, or --exclude PATH to leave one out`
}
