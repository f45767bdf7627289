// The paths of a volume that have changed since a reader began, as a tree. Paths begin with the volume's name, and are
// bytes, held as Latin-1. Pure.
import { excluding } from '../../../../objects/volumes/exclusions.ts'

/** The entry counts as changed with all that is in it. It may be gone. */
export const whole = 'whole'

/** By name. Of a directory that is not `whole`, only its own attributes and the listed entries may have changed. */
export type Changes = Map<string, Changes | typeof whole>

/** Changes as the tracker writes them for the other programs of one instant. */
export interface ChangeList {
  /** As for `addChange`. */
  readonly paths: readonly string[]
  readonly exclude: readonly string[]
}

/** A path that ends with a slash stands for a directory's own attributes. Answers whether the path is new. */
export function addChange(changes: Changes, path: string): boolean {
  const names = path.split('/')
  const last = names.pop() ?? ''
  let directory = changes
  for (const name of names) {
    const below = directory.get(name) ?? new Map()
    if (below === whole) return false
    directory.set(name, below)
    directory = below
  }
  if (last === '' || directory.get(last) === whole) return false
  directory.set(last, whole)
  return true
}

/** The inverse of `pathsOf`. */
export function changesOf(paths: readonly string[]): Changes {
  const changes: Changes = new Map()
  for (const path of paths) addChange(changes, path)
  return changes
}

/** All paths, each directory before its entries. */
export function* pathsOf(changes: Changes, prefix = ''): Generator<string> {
  for (const [name, below] of changes) {
    if (below === whole) {
      yield prefix + name
      continue
    }
    yield `${prefix}${name}/`
    yield* pathsOf(below, `${prefix}${name}/`)
  }
}

/** Whether the path, or a directory above it, has changed as a whole. */
export function isReplaced(changes: Changes, path: string): boolean {
  let directory: Changes | undefined = changes
  for (const name of path.split('/')) {
    const below: Changes | typeof whole | undefined = directory?.get(name)
    if (below === whole) return true
    directory = below
  }
  return false
}

/** Like `excluding`, for paths of this kind. */
export function excludingPaths(patterns: readonly string[]): (path: string) => boolean {
  if (patterns.length === 0) return () => false
  const isExcluded = excluding(patterns)
  return (path) => {
    const within = path.replace(/^[^/]*\/?/, '').replace(/\/$/, '')
    return within !== '' && isExcluded(Buffer.from(within, 'latin1').toString())
  }
}
