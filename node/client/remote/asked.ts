// What a read asks for, as a name under which its answer is kept, and which lists of more have the answer too. It knows
// the paths of the Kubernetes API and nothing of the kinds behind them.
import { splitKey } from '../object-cache.ts'
import type { ApiRequest } from '../types.ts'
import { outlinesParameter } from './outlines.ts'

/**
 * How an answer is wanted, and not which objects are in it. Outlines are among them, so that what an earlier version
 * has kept is found.
 */
const manners: readonly string[] = [
  'resourceVersion',
  'resourceVersionMatch',
  'limit',
  'continue',
  'watch',
  'allowWatchBookmarks',
  'timeoutSeconds',
  outlinesParameter,
]

/** The path, with the part of the query that chooses objects. */
export function askedOf({ path, query = {} }: ApiRequest): string {
  const chosen = Object.entries(query)
    .filter(([name, value]) => value !== '' && !manners.includes(name))
    .sort()
  return chosen.length === 0 ? path : `${path}?${new URLSearchParams(chosen).toString()}`
}

/** Whether what was asked belongs to no namespace. */
export const isClusterWide = (asked: string): boolean => !/\/namespaces\/[^/?]+\//.test(asked)

export interface Wider {
  readonly asked: string
  /** Which of its objects were asked for, by their keys. */
  readonly matches: (key: string) => boolean
  /** One object was asked for, and not a list. */
  readonly isOne: boolean
}

/**
 * The lists of a namespace and of all of them that have what is asked for; none if it is chosen by more than its name.
 */
export function widerThan(request: ApiRequest): readonly Wider[] {
  if (askedOf(request) !== request.path) return []
  const [, root = '', namespace, resource = '', name] =
    /^(\/api\/v1|\/apis\/[^/]+\/[^/]+)(?:\/namespaces\/([^/]+)(?=\/))?\/([^/]+)(?:\/([^/]+))?$/.exec(request.path) ?? []
  if (root === '') return []
  const matches = (key: string): boolean => {
    const found = splitKey(key)
    return (
      (namespace === undefined || found.namespace === decodeURIComponent(namespace)) &&
      (name === undefined || found.name === decodeURIComponent(name))
    )
  }
  const lists = [
    ...(namespace === undefined ? [] : [`${root}/namespaces/${namespace}/${resource}`]),
    `${root}/${resource}`,
  ]
  return lists.filter((asked) => asked !== request.path).map((asked) => ({ asked, matches, isOne: name !== undefined }))
}
