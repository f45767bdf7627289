// Lays one compose file over another, or a service over the one that it extends (Compose Specification, "Merge and
// override"). Pure. What `!reset` removes stays in the tree with its mark, because it must also remove the same key
// from the files before.
import { identityOf } from './spellings.ts'
import type { Tree } from './tree.ts'

/** Below a service: values that are replaced as a whole, also by nothing. */
const replaced =
  /^(command|entrypoint|healthcheck\.test|(environment|labels|build\.args)\..*|x-shoal\.(host|path|allow))$/s

/** The items, of which the last of each identity stands at the place of the first. */
export function uniqueItems(list: string, items: readonly Tree[]): readonly Tree[] {
  const byIdentity = new Map(items.map((item, index) => [identityOf(list, item) ?? index, item]))
  return [...byIdentity.values()]
}

/** `path` leads from the top of the file to both trees. */
export function merge(base: Tree | undefined, over: Tree, path: readonly string[] = []): Tree {
  if (base === undefined || base.tag === 'reset' || over.tag !== undefined) return over
  const belowService = path[0] === 'services' ? path.slice(2).join('.') : ''
  if (replaced.test(belowService)) return over
  if (over.kind === 'null') return base
  if (base.kind === 'list' && over.kind === 'list')
    return { ...over, items: uniqueItems(belowService, [...base.items, ...over.items]) }
  if (base.kind !== 'mapping' || over.kind !== 'mapping') return over
  const entries = new Map(base.entries)
  for (const [key, value] of over.entries) entries.set(key, merge(entries.get(key), value, [...path, key]))
  return { ...base, tag: undefined, entries }
}
