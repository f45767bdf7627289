// `shoal user add`: personal kubeconfigs. The API server makes the token. Its role is bound, by ordinary bindings, to a
// group that only this token is in: so a binding that is left over, or that undo or a restore brings back, gives nobody
// anything.
import { durationMs } from '../../base/durations.ts'
import { ifNotFound } from '../../client/errors.ts'
import { clusterRoleBindings, clusterRoles, namespaces, roleBindings, roles } from '../../client/resource-types.ts'
import type { Client } from '../../client/client.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { ClusterRoleBinding, RoleBinding } from '../../objects/generated/rbac-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { projectRole } from '../../objects/team/grants.ts'
import {
  kubeconfigGroup,
  kubeconfigMostSeconds,
  kubeconfigUserAnnotation,
  teamPaths,
} from '../../objects/team/settings.ts'
import type { Connection } from '../deploying/connection.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import type { UserAddFlags } from './flags.ts'
import { confineProject } from './grants.ts'
import { addressFor, kubeconfigText } from './kubeconfig-text.ts'
import { rootWarning, type ScopedRole, scopeOf } from './scope.ts'
import { askJson, askNewPath } from './settings.ts'

const rbac = 'rbac.authorization.k8s.io'
/** On a binding: the id of its kubeconfig. */
const idLabel = 'shoal.dev/kubeconfig'

type Binding = ClusterRoleBinding | RoleBinding

/** The ID of a binding's kubeconfig. */
export const idOf = ({ metadata }: Binding): string => metadata.labels?.[idLabel] ?? ''

async function listKubeconfigs({ transport }: Connection): Promise<readonly JsonObject[]> {
  return objectsIn(await askNewPath(transport, teamPaths.users, 'personal kubeconfigs'), 'items')
}

/** The bindings of all personal kubeconfigs. */
export async function listBindings(client: Client): Promise<readonly Binding[]> {
  const wanted = { labelSelector: idLabel }
  const [everywhere, inNamespaces] = await Promise.all([
    client.resource(clusterRoleBindings).list(wanted),
    client.resource(roleBindings).list(wanted),
  ])
  return [...everywhere.items, ...inNamespaces.items]
}

/** Deletes the bindings of kubeconfigs that count no more. */
export async function tidyBindings(connection: Connection): Promise<void> {
  const { client } = connection
  // In this order: a kubeconfig that somebody makes meanwhile is there before its bindings.
  const bindings = await listBindings(client)
  const ids = new Set((await listKubeconfigs(connection)).map((one) => stringIn(one, 'id')))
  for (const {
    metadata: { name = '', namespace },
  } of bindings.filter((binding) => !ids.has(idOf(binding)))) {
    await client
      .resource(namespace === undefined ? clusterRoleBindings : roleBindings)
      .delete(name, namespace)
      .catch(ifNotFound(undefined))
  }
}

/** In a namespace its own Role comes before a ClusterRole of that name. */
async function scopedRoleOf(client: Client, role: string, namespace: string | undefined): Promise<ScopedRole> {
  if (namespace !== undefined && role !== projectRole) {
    const place =
      namespace === ''
        ? undefined
        : await client.resource(namespaces).get(namespace, undefined).catch(ifNotFound(undefined))
    if (place === undefined)
      throw badArgument.make({ argument: `--namespace ${namespace}`, expected: 'a namespace that exists' })
    if ((await client.resource(roles).get(role, namespace).catch(ifNotFound(undefined))) !== undefined)
      return { kind: 'Role', role, namespace }
  }
  if ((await client.resource(clusterRoles).get(role, undefined).catch(ifNotFound(undefined))) !== undefined)
    return { kind: 'ClusterRole', role, namespace }
  throw badArgument.make({
    argument: `--role ${role}`,
    expected: 'a role that exists, such as view, edit, admin or cluster-admin',
  })
}

async function bind(client: Client, id: string, user: string, { kind, role, namespace }: ScopedRole): Promise<void> {
  const group = kubeconfigGroup(id)
  const metadata = {
    name: group,
    namespace,
    labels: { [idLabel]: id },
    annotations: { [kubeconfigUserAnnotation]: user },
  }
  const binding = {
    metadata,
    roleRef: { apiGroup: rbac, kind, name: role },
    subjects: [{ apiGroup: rbac, kind: 'Group', name: group }],
  }
  await client.resource(namespace === undefined ? clusterRoleBindings : roleBindings).create(binding)
}

function secondsOf(flags: UserAddFlags): number {
  const text = flags.for ?? '30d'
  const seconds = Math.floor((durationMs(text) ?? 0) / 1000)
  if (seconds < 1 || seconds > kubeconfigMostSeconds)
    throw badArgument.make({
      argument: `--for ${text}`,
      expected: 'a duration of at most a year, such as 8h, 30d or 12w',
    })
  return seconds
}

const revoke = ({ client }: Connection, id: string): Promise<unknown> =>
  client.transport.send({ method: 'DELETE', path: `${teamPaths.users}/${id}` }).catch(ifNotFound(undefined))

const placesText = (places: readonly string[]): string =>
  places.length === 0 ? 'in the whole cluster' : `in ${places.join(', ')}`

/** Prints a new kubeconfig for the person. */
export async function addUser(
  context: CliContext,
  connection: Connection,
  user: string,
  flags: UserAddFlags,
): Promise<void> {
  const { client, transport, access } = connection
  const { role, places } = scopeOf(flags)
  const body = { user, groups: flags.group ?? [], seconds: secondsOf(flags) }
  const server = addressFor(context, access, flags)
  await tidyBindings(connection)
  if (role === projectRole) for (const project of places) await confineProject(context, client, project)
  const scoped = await Promise.all(
    (places.length === 0 ? [undefined] : places).map((namespace) => scopedRoleOf(client, role, namespace)),
  )
  const warnings = await Promise.all(scoped.map((one) => rootWarning(client, user, one)))
  const made = await askJson(transport, { method: 'POST', path: teamPaths.users, body })
  const id = stringIn(made, 'id')
  try {
    for (const one of scoped) await bind(client, id, user, one)
  } catch (error) {
    await revoke(connection, id)
    throw error
  }
  context.out(
    kubeconfigText(access, server, {
      name: user,
      credentials: { token: stringIn(made, 'token') },
      namespace: places[0],
    }),
  )
  context.err(
    `${user} has the role ${role} ${placesText(places)} until ${stringIn(made, 'expires')}. \`shoal user revoke ${id}\` takes it back.`,
  )
  for (const warning of warnings) if (warning !== undefined) context.err(warning)
}
