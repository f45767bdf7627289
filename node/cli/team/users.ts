// `shoal user`: personal kubeconfigs. The API server makes the token. Its role is bound, by ordinary bindings, to a
// group that only this token is in: so a binding that is left over, or that undo or a restore brings back, gives nobody
// anything.
import { durationMs } from '../../base/durations.ts'
import { ifNotFound } from '../../client/errors.ts'
import { clusterRoleBindings, clusterRoles, namespaces, roleBindings, roles } from '../../client/resource-types.ts'
import type { Client } from '../../client/client.ts'
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { ClusterRoleBinding, RoleBinding } from '../../objects/generated/rbac-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import {
  kubeconfigGroup,
  kubeconfigMostSeconds,
  kubeconfigUserAnnotation,
  teamPaths,
} from '../../objects/team/settings.ts'
import type { Connection } from '../deploying/connection.ts'
import { badArgument } from '../errors.ts'
import { table } from '../table.ts'
import type { CliContext, JsonFlag } from '../verb.ts'
import { noSuchKubeconfig } from './errors.ts'
import type { UserAddFlags } from './flags.ts'
import { addressFor, kubeconfigText } from './kubeconfig-text.ts'
import { askJson, askNewPath } from './settings.ts'

const rbac = 'rbac.authorization.k8s.io'
/** On a binding: the id of its kubeconfig. */
const idLabel = 'shoal.dev/kubeconfig'

type Binding = ClusterRoleBinding | RoleBinding

/** A role, in a namespace or everywhere. */
interface Grant {
  readonly kind: 'ClusterRole' | 'Role'
  readonly role: string
  readonly namespace: string | undefined
}

const idOf = ({ metadata }: Binding): string => metadata.labels?.[idLabel] ?? ''

async function listKubeconfigs({ transport }: Connection): Promise<readonly JsonObject[]> {
  return objectsIn(await askNewPath(transport, teamPaths.users, 'personal kubeconfigs'), 'items')
}

async function listBindings(client: Client): Promise<readonly Binding[]> {
  const wanted = { labelSelector: idLabel }
  const [everywhere, inNamespaces] = await Promise.all([
    client.resource(clusterRoleBindings).list(wanted),
    client.resource(roleBindings).list(wanted),
  ])
  return [...everywhere.items, ...inNamespaces.items]
}

/** Deletes the bindings of kubeconfigs that count no more. */
async function tidyBindings(connection: Connection): Promise<void> {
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
async function grantOf(client: Client, role: string, namespace: string | undefined): Promise<Grant> {
  if (namespace !== undefined) {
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

async function bind(client: Client, id: string, user: string, { kind, role, namespace }: Grant): Promise<void> {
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
  const [role = '', ...moreRoles] = flags.role ?? []
  if (role === '' || moreRoles.length > 0)
    throw badArgument.make({ argument: 'user add', expected: 'one --role, such as view, edit, admin or cluster-admin' })
  const places = [...new Set((flags.namespace ?? []).flatMap((names) => names.split(',')))]
  const body = { user, groups: flags.group ?? [], seconds: secondsOf(flags) }
  const server = addressFor(context, access, flags)
  await tidyBindings(connection)
  const grants = await Promise.all(
    (places.length === 0 ? [undefined] : places).map((namespace) => grantOf(client, role, namespace)),
  )
  const made = await askJson(transport, { method: 'POST', path: teamPaths.users, body })
  const id = stringIn(made, 'id')
  try {
    for (const grant of grants) await bind(client, id, user, grant)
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
}

/** Prints the kubeconfigs that count, with the roles that their bindings give now. */
export async function listUsers(context: CliContext, connection: Connection, flags: JsonFlag): Promise<void> {
  const [kubeconfigs, bindings] = await Promise.all([listKubeconfigs(connection), listBindings(connection.client)])
  const people = kubeconfigs
    .map((one) => {
      const own = bindings.filter((binding) => idOf(binding) === one['id'])
      const given = own.map(({ roleRef, metadata }) => ({ role: roleRef?.name ?? '', namespace: metadata.namespace }))
      const text = (field: string): string => stringIn(one, field)
      return {
        user: text('user'),
        id: text('id'),
        roles: given,
        groups: stringsIn(one, 'groups'),
        made: text('made'),
        by: text('by'),
        expires: text('expires'),
      }
    })
    .toSorted((a, b) => a.user.localeCompare(b.user) || a.made.localeCompare(b.made))
  if (flags.json === true) return context.out(JSON.stringify(people, null, 2))
  if (people.length === 0)
    return context.out('Nobody has a personal kubeconfig. `shoal user add NAME --role view` makes one.')
  const listed = (items: readonly string[]): string => [...new Set(items)].join(',') || '-'
  const rows = people.map(({ user, id, roles: given, groups, expires, by }) => [
    user,
    id,
    listed(given.map(({ role }) => role)),
    listed(given.map(({ namespace }) => namespace ?? '(all)')),
    listed(groups),
    expires,
    by,
  ])
  context.out(table([['NAME', 'ID', 'ROLE', 'NAMESPACES', 'GROUPS', 'EXPIRES', 'MADE BY'], ...rows]).join('\n'))
}

/** Takes back the kubeconfig with this id, or all of the person with this name. */
export async function revokeUser(context: CliContext, connection: Connection, name: string): Promise<void> {
  const found = (await listKubeconfigs(connection)).filter((one) => one['user'] === name || one['id'] === name)
  if (found.length === 0) throw noSuchKubeconfig.make({ name })
  // That which this command runs with goes last.
  const isOwn = (one: JsonObject): boolean => connection.access.token?.split('.')[1] === one['id']
  for (const one of found.toSorted((a, b) => Number(isOwn(a)) - Number(isOwn(b)))) {
    await revoke(connection, stringIn(one, 'id'))
    context.out(`The kubeconfig ${stringIn(one, 'id')} of ${stringIn(one, 'user')} is revoked.`)
  }
  if (!found.some(isOwn)) await tidyBindings(connection)
}
