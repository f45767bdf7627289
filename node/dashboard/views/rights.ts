// What a role allows, and who has it: its rules as sentences, and the bindings that give it.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useCollection } from '../collection.ts'
import type { Item } from '../objects.ts'
import { absence, card, empty, link } from '../parts/pieces.ts'

interface Rule {
  readonly verbs: readonly string[]
  readonly apiGroups?: readonly string[]
  readonly resources?: readonly string[]
  readonly resourceNames?: readonly string[]
  readonly nonResourceURLs?: readonly string[]
}

interface Binding extends Item {
  readonly roleRef: { readonly kind: string; readonly name: string }
  readonly subjects?: readonly { readonly kind: string; readonly name: string; readonly namespace?: string }[]
}

const root = '/apis/rbac.authorization.k8s.io/v1'

const listed = (words: readonly string[] = []): string =>
  words.map((word) => (word === '*' ? 'everything' : word)).join(', ')

/** `get, list of pods, services in apps`. */
export function sentenceOf({
  verbs,
  apiGroups = [],
  resources = [],
  resourceNames = [],
  nonResourceURLs = [],
}: Rule): string {
  const may = verbs.includes('*') ? 'everything' : verbs.join(', ')
  if (nonResourceURLs.length > 0) return `${may} at ${nonResourceURLs.join(', ')}`
  const groups = apiGroups.filter((group) => group !== '')
  return `${may} with ${listed(resources)}${resourceNames.length === 0 ? '' : ` named ${resourceNames.join(', ')}`}${groups.length === 0 ? '' : ` of ${groups.includes('*') ? 'all groups' : groups.join(', ')}`}`
}

export function Rights({ item, rules }: { readonly item: Item; readonly rules: readonly Rule[] | null }): JSX.Element {
  const { name, namespace = '' } = item.metadata
  const kind = namespace === '' ? 'ClusterRole' : 'Role'
  const everywhere = useCollection<Binding>(`${root}/clusterrolebindings`)
  const within = useCollection<Binding>(
    namespace === '' ? `${root}/rolebindings` : `${root}/namespaces/${encodeURIComponent(namespace)}/rolebindings`,
  )
  const bindings = [...(namespace === '' ? everywhere.items : []), ...within.items].filter(
    ({ roleRef }) => roleRef.kind === kind && roleRef.name === name,
  )
  return h(
    'div',
    { class: 'stack' },
    card(
      'Allows',
      (rules ?? []).length === 0
        ? empty('It allows nothing.')
        : h(
            'ul',
            { class: 'lines' },
            (rules ?? []).map((rule, i) => h('li', { key: i }, sentenceOf(rule))),
          ),
    ),
    card(
      'Who has it',
      absence(within, 'role bindings') ??
        (bindings.length === 0
          ? empty('Nobody has it.')
          : h(
              'ul',
              { class: 'lines' },
              bindings.map(({ metadata, subjects = [] }) => {
                const place = metadata.namespace ?? ''
                const resource = place === '' ? 'clusterrolebindings' : 'rolebindings'
                return h(
                  'li',
                  { key: metadata.uid },
                  h(
                    'span',
                    null,
                    subjects
                      .map(
                        (subject) =>
                          `${subject.kind} ${subject.namespace === undefined ? '' : `${subject.namespace}/`}${subject.name}`,
                      )
                      .join(', ') || 'nobody',
                    h('small', null, place === '' ? 'everywhere' : `in ${place}`),
                  ),
                  link(
                    `/kinds/rbac.authorization.k8s.io/${resource}/${place === '' ? '-' : encodeURIComponent(place)}/${encodeURIComponent(metadata.name)}`,
                    metadata.name,
                  ),
                )
              }),
            )),
    ),
  )
}
