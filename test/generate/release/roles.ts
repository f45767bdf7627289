// Asks a server for the roles and bindings that it begins with. It runs without controllers, so the roles that gather
// others are filled in here.
import type { ClusterRole, PolicyRule } from '../../../node/objects/generated/rbac-v1.ts'
import type { Server } from './server.ts'

const root = '/apis/rbac.authorization.k8s.io/v1'
const kinds = ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding']

const claimBinding: PolicyRule = {
  apiGroups: ['resource.k8s.io'],
  resources: ['resourceclaims/binding'],
  verbs: ['patch', 'update'],
}

/**
 * Rules of 1.36 that an older server lacks, by cluster role. They go from here once the server of the tests has them.
 */
const newerRules: { readonly [role: string]: readonly PolicyRule[] } = {
  'system:kube-scheduler': [claimBinding],
  'system:controller:resource-claim-controller': [claimBinding],
}

const distinct = (rules: readonly PolicyRule[]): readonly PolicyRule[] => [
  ...new Map(rules.map((rule) => [JSON.stringify(rule, Object.keys(rule).sort()), rule])).values(),
]

function rulesOf(role: ClusterRole, all: readonly ClusterRole[]): readonly PolicyRule[] {
  const selectors = role.aggregationRule?.clusterRoleSelectors
  if (selectors === undefined) return distinct([...(role.rules ?? []), ...(newerRules[role.metadata.name ?? ''] ?? [])])
  const labels = selectors.flatMap(({ matchLabels = {} }) => Object.keys(matchLabels))
  const gathered = all.filter(({ metadata }) => labels.some((label) => metadata.labels?.[label] === 'true'))
  return distinct(gathered.flatMap((other) => rulesOf(other, all)))
}

/** In an order in which they can be created. */
export async function askRoles(server: Server): Promise<readonly ClusterRole[]> {
  const objects: ClusterRole[] = []
  for (const kind of kinds) {
    const items =
      (await server.get<{ readonly items: readonly ClusterRole[] }>(`${root}/${kind.toLowerCase()}s`))?.items ?? []
    for (const item of items) {
      const { name, namespace, labels, annotations } = item.metadata
      const rules = kind === 'ClusterRole' ? { rules: rulesOf(item, items) } : {}
      objects.push({
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind,
        ...item,
        metadata: { name, namespace, labels, annotations },
        ...rules,
      })
    }
  }
  return objects
}
