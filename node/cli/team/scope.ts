// Which role `shoal user add` binds where, and a warning if that reaches further than it seems to.
import type { Client } from '../../client/client.ts'
import { clusterRoles, namespaces, roles } from '../../client/resource-types.ts'
import { amountsToRoot, rootWords } from '../../identity/reach.ts'
import { projectRole } from '../../objects/team/grants.ts'
import { badArgument } from '../errors.ts'
import type { UserAddFlags } from './flags.ts'

/** A role, in a namespace or everywhere. */
export interface ScopedRole {
  readonly kind: 'ClusterRole' | 'Role'
  readonly role: string
  readonly namespace: string | undefined
}

/** The role that the flags ask for, and its namespaces; none stands for all. */
export function scopeOf(flags: UserAddFlags): { readonly role: string; readonly places: readonly string[] } {
  const placesIn = (lists: readonly string[] = []): readonly string[] => [
    ...new Set(lists.flatMap((list) => list.split(','))),
  ]
  const [role = '', ...moreRoles] = flags.role ?? []
  const [places, projects] = [placesIn(flags.namespace), placesIn(flags.project)]
  if (projects.length > 0 && (role !== '' || places.length > 0))
    throw badArgument.make({ argument: '--project', expected: 'no --role or --namespace beside it' })
  if (projects.length > 0) return { role: projectRole, places: projects }
  if (role === '' || role === projectRole || moreRoles.length > 0) {
    const expected = '--project, or one --role, such as view, edit, admin or cluster-admin'
    throw badArgument.make({ argument: 'user add', expected })
  }
  return { role, places }
}

/** Undefined if the role does not amount to root, or if its name says so. */
export async function rootWarning(client: Client, user: string, scoped: ScopedRole): Promise<string | undefined> {
  const { kind, role, namespace } = scoped
  if (role === 'cluster-admin' && namespace === undefined) return undefined
  const stored = await client.resource(kind === 'Role' ? roles : clusterRoles).get(role, namespace)
  const place = namespace === undefined ? undefined : await client.resource(namespaces).get(namespace)
  if (!amountsToRoot(stored, place)) return undefined
  const remedy = 'To limit a user to one project, use --project instead of --role.'
  return `warning: in ${namespace ?? 'any namespace'}, ${user} ${rootWords}. ${remedy}`
}
