// An address within the page: which page, the namespace whose objects are shown, and their state. All of it stands
// behind the `#`, so that an address can be sent to somebody else. Pure.

export interface Place {
  /** As in `/pods/default/web-1/log`. */
  readonly path: string
  /** Empty for all namespaces; undefined if the address does not say. */
  readonly namespace: string | undefined
  /** Only what is in this state is listed; empty for everything. */
  readonly state: string
  /** The column by which a list is sorted, after a minus if that is backwards. */
  readonly sort?: string | undefined
}

/** Reads what is behind the `#` of an address. */
export function placeIn(hash: string): Place {
  const [path = '', query = ''] = hash.replace(/^#/, '').split('?')
  const named = new URLSearchParams(query)
  const sort = named.get('sort')
  return {
    path: path === '' ? '/' : path,
    namespace: named.get('namespace') ?? undefined,
    state: named.get('state') ?? '',
    ...(sort === null ? {} : { sort }),
  }
}

/** What stands behind the `#` for a place. */
export function hashOf({ path, namespace, state, sort }: Place): string {
  const said = Object.entries({ namespace, state, sort }).flatMap(([key, value = '']): [string, string][] =>
    value === '' ? [] : [[key, value]],
  )
  const query = new URLSearchParams(said).toString()
  return `#${path}${query === '' ? '' : `?${query}`}`
}

/** The parts of a path, without their escapes. Somebody may have typed it: what is no escape stands for itself. */
export const partsOf = (path: string): readonly string[] =>
  path
    .split('/')
    .filter((part) => part !== '')
    .map((part) => {
      try {
        return decodeURIComponent(part)
      } catch {
        return part
      }
    })
