// All kinds that the cluster serves, custom ones too, from the API's own discovery: asked for once, and again when a
// list of kinds is opened, since definitions come and go.
import { useEffect, useState } from 'preact/hooks'
import { read } from './api.ts'
import type { ServedKind } from './objects.ts'
import { wordsOf } from './parts/pieces.ts'

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string }
    readonly versions: readonly {
      readonly version: string
      readonly resources?: readonly {
        readonly resource: string
        readonly responseKind?: { readonly kind: string }
        readonly scope: string
        readonly verbs: readonly string[]
        readonly shortNames?: readonly string[]
      }[]
    }[]
  }[]
}

const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

/** The kinds of an answer that can be listed, each in the version that its group prefers. */
export function kindsIn({ items }: Discovery): readonly ServedKind[] {
  return items.flatMap(({ metadata: { name: group = '' }, versions }) => {
    const found = new Map<string, ServedKind>()
    for (const { version, resources = [] } of versions) {
      for (const { resource, responseKind, scope, verbs, shortNames = [] } of resources) {
        if (!verbs.includes('list') || found.has(resource)) continue
        found.set(resource, {
          kind: responseKind?.kind ?? resource,
          group,
          resource,
          root: group === '' ? `/api/${version}` : `/apis/${group}/${version}`,
          isNamespaced: scope === 'Namespaced',
          verbs,
          shortNames,
        })
      }
    }
    return [...found.values()]
  })
}

const byName = (a: ServedKind, b: ServedKind): number => a.kind.localeCompare(b.kind) || a.group.localeCompare(b.group)

let known: readonly ServedKind[] = []

export interface KindsFound {
  readonly kinds: readonly ServedKind[]
  readonly trouble: string
}

/** Asks for the kinds. */
export async function readKinds(): Promise<readonly ServedKind[]> {
  const answers = await Promise.all(['/api', '/apis'].map((path) => read<Discovery>(path, undefined, accept)))
  return (known = answers.flatMap(kindsIn).sort(byName))
}

/** The kinds by name; what was known before at once, and what is new a moment later. */
export function useKinds(): KindsFound {
  const [found, set] = useState<KindsFound>({ kinds: known, trouble: '' })
  useEffect(() => {
    readKinds().then(
      (kinds) => set({ kinds, trouble: '' }),
      (error: unknown) => set((old) => ({ ...old, trouble: wordsOf(error) })),
    )
  }, [])
  return found
}
