// The order in which discovery lists groups of the API. Clients take it as a priority: if two groups have a kind of the
// same name, `kubectl get roles` means that of the group that comes first. So the groups that every cluster has stand
// before those of users.
// Source: the APIServices of a Kubernetes 1.34 server, groupPriorityMinimum.

/** A group of another server, with what its APIService states. */
interface Stated {
  readonly group: string
  readonly priority: number
}

const priorities: { readonly [group: string]: number } = {
  'apiregistration.k8s.io': 20_000,
  apps: 17_800,
  'events.k8s.io': 17_750,
  'authentication.k8s.io': 17_700,
  'authorization.k8s.io': 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  'certificates.k8s.io': 17_300,
  'networking.k8s.io': 17_200,
  policy: 17_100,
  'rbac.authorization.k8s.io': 17_000,
  'storage.k8s.io': 16_800,
  'apiextensions.k8s.io': 16_700,
  'admissionregistration.k8s.io': 16_700,
  'scheduling.k8s.io': 16_600,
  'coordination.k8s.io': 16_500,
  'node.k8s.io': 16_300,
  'discovery.k8s.io': 16_200,
  'resource.k8s.io': 16_200,
  'flowcontrol.apiserver.k8s.io': 16_100,
  'metrics.k8s.io': 100,
}
/** Of groups that a CustomResourceDefinition or Shoal itself adds. */
const addedPriority = 1_000

/**
 * The groups, the most important first, then by name. Groups of other servers have the priority that their APIServices
 * state.
 */
export function inOrderOfPriority(groups: Iterable<string>, remotes: readonly Stated[]): readonly string[] {
  const stated = new Map(
    remotes.toSorted((a, b) => a.priority - b.priority).map(({ group, priority }) => [group, priority]),
  )
  const priorityOf = (group: string): number => priorities[group] ?? stated.get(group) ?? addedPriority
  return [...groups].sort((a, b) => priorityOf(b) - priorityOf(a) || (a < b ? -1 : 1))
}
