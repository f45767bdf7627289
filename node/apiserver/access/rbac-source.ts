// The RBAC objects as this peer's copy of the state has them; asked for anew for each decision, so that a change holds at once.
// Bindings are found by their subjects: a cluster with some charts has hundreds, and a user few of them.
import { type RbacSource, subjectNames } from '../../identity/rbac.ts'
import type { User } from '../../identity/users.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { StoredValue } from '../../store/types.ts'
import { findObject } from '../rest.ts'
import type { Rest } from '../rest.ts'

const group = 'rbac.authorization.k8s.io'

/** For each name of a user or group, the places of the bindings that name it. */
type Index = ReadonlyMap<string, readonly number[]>

/** The store answers the same list as long as no binding changes. */
const indexes = new WeakMap<readonly StoredValue[], Index>()

function indexOf(bindings: readonly JsonObject[], namespace: string): Index {
  const index = new Map<string, number[]>()
  for (const [at, binding] of bindings.entries()) {
    for (const name of subjectNames(binding, namespace)) {
      const places = index.get(name)
      if (places === undefined) index.set(name, [at])
      else places.push(at)
    }
  }
  return index
}

function bindingsOf({ storage, kinds }: Pick<Rest, 'storage' | 'kinds'>, resource: string, namespace: string, user: User): readonly JsonObject[] {
  const kind = kinds.stored(group, resource)
  if (kind === undefined) return []
  const { items } = storage.store.range(storage.prefix(kind, namespace))
  const index = indexes.get(items) ?? indexOf(items.map((stored) => storage.decode(kind, stored)), namespace)
  indexes.set(items, index)
  const places = new Set([user.name, ...user.groups].flatMap((name) => index.get(name) ?? []))
  return [...places].sort((a, b) => a - b).flatMap((at) => items[at] ?? []).map((stored) => storage.decode(kind, stored))
}

/** RBAC's objects as this peer's own copy has them. */
export function storedRbac(rest: Pick<Rest, 'storage' | 'kinds'>): RbacSource {
  return {
    clusterRole: (name) => findObject(rest, group, 'clusterroles', '', name),
    role: (namespace, name) => findObject(rest, group, 'roles', namespace, name),
    clusterRoleBindings: (user) => bindingsOf(rest, 'clusterrolebindings', '', user),
    roleBindings: (namespace, user) => bindingsOf(rest, 'rolebindings', namespace, user),
  }
}
