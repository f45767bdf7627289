// In which namespaces a user may read something. Kubernetes has no question for it: whoever has rights in one namespace
// may not list namespaces, and so has to be told which one. Pure.
import { authorize, grantedRules } from './rbac.ts'
import type { PolicyRule, RbacSource } from './rbac.ts'
import type { User } from './users.ts'

export interface ReadableNamespaces {
  /** Whether lists over all namespaces are allowed, as far as Pods show it. */
  readonly everywhere: boolean
  /** Those in which the user may list some kind, in the order given. */
  readonly names: readonly string[]
}

const reads = ({ verbs, resources }: PolicyRule): boolean =>
  resources.length > 0 && (verbs.includes('*') || verbs.includes('list'))

/** Chooses from the names of all namespaces. */
export function readableNamespaces(user: User, all: readonly string[], source: RbacSource): ReadableNamespaces {
  const asked = {
    kind: 'resource',
    verb: 'list',
    group: '',
    resource: 'pods',
    subresource: '',
    namespace: '',
    name: '',
  } as const
  if (authorize(user, asked, source).allowed) return { everywhere: true, names: all }
  return {
    everywhere: false,
    names: all.filter((namespace) => [...grantedRules(user, namespace, source)].some(({ rules }) => rules.some(reads))),
  }
}
