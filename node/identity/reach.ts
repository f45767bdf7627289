// How far a role in one namespace really reaches, for `shoal user add`, `shoal grant` and `shoal doctor`.
import type { Namespace } from '../objects/generated/core-v1.ts'
import type { Role, RoleBinding } from '../objects/generated/rbac-v1.ts'
import { grantsAnnotation } from '../objects/team/grants.ts'
import { grantRisks } from '../objects/team/risks.ts'

const podSources = ['pods', 'deployments', 'daemonsets', 'statefulsets', 'replicasets', 'jobs', 'cronjobs']

const namesAny = (listed: readonly string[] | undefined, wanted: readonly string[]): boolean =>
  listed?.some((name) => name === '*' || wanted.includes(name)) === true

const mayWrite = (role: Role | undefined, resources: readonly string[]): boolean =>
  (role?.rules ?? [])
    .filter(({ apiGroups }) => namesAny(apiGroups, ['', 'apps', 'batch']))
    .some((rule) => namesAny(rule.verbs, ['create', 'update', 'patch']) && namesAny(rule.resources, resources))

/** What `amountsToRoot` means, for people. */
export const rootWords = 'can run privileged Pods and mount any host folder, which amounts to root on every node'

/** Whether the role can run any Pod in the namespace. Undefined stands for all namespaces. */
export function amountsToRoot(role: Role | undefined, namespace: Namespace | undefined): boolean {
  const { labels = {}, annotations = {} } = namespace?.metadata ?? {}
  const level = labels['pod-security.kubernetes.io/enforce'] ?? 'privileged'
  const isLimited = level !== 'privileged' || grantsAnnotation in annotations
  // Whoever can write the Namespace can lift its limits.
  return mayWrite(role, podSources) && (!isLimited || mayWrite(role, ['namespaces']))
}

/** What leads out of a confined project, a phrase each. `bindings` are those of the whole cluster. */
export function projectRisks(
  project: string,
  grants: readonly string[],
  bindings: readonly RoleBinding[],
): readonly string[] {
  const isUsable = (account: string): boolean => account === 'default' || grants.includes(`service-account=${account}`)
  const accountRisks = bindings.flatMap(({ metadata, roleRef, subjects = [] }) => {
    const usable = subjects.filter(({ kind, name, namespace = metadata.namespace }) =>
      kind === 'ServiceAccount'
        ? namespace === project && isUsable(name)
        : name === `system:serviceaccounts:${project}`,
    )
    const place = metadata.namespace ?? 'the whole cluster'
    return usable.map(({ name }) => `the service account ${name} gives its Pods the role ${roleRef.name} in ${place}`)
  })
  return [...grantRisks(grants), ...accountRisks]
}
