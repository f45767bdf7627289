// `shoal grant`, and the step of `shoal user add --project` that confines the project.
import { someOf } from '../../base/many.ts'
import type { Client } from '../../client/client.ts'
import { ApiError, ifNotFound, ifOutOfReach } from '../../client/errors.ts'
import { clusterRoleBindings, namespaces, resourceType, roleBindings } from '../../client/resource-types.ts'
import { asJson } from '../../deploy/rollout/plan.ts'
import { projectRisks } from '../../identity/reach.ts'
import { stringIn } from '../../objects/access.ts'
import type { Namespace } from '../../objects/generated/core-v1.ts'
import { dnsLabel } from '../../objects/names.ts'
import { isOfProject, managerLabel, projectLabel } from '../../objects/pods/projects.ts'
import { grantsAnnotation, grantsOf, isGrant, missingGrants } from '../../objects/team/grants.ts'
import { grantedResources } from '../../objects/team/needs.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import { clusterTooOld, grantInUse } from './errors.ts'
import { allowWordsOf, changeAllow, checkAllowWords, fixAllow, isAllowWord } from '../deploying/fixed-allow.ts'

/** An object, such as `deployments/web`, with the grants that it needs. */
interface Use {
  readonly object: string
  readonly needs: readonly string[]
}

async function readUses(client: Client, namespace: string): Promise<readonly Use[]> {
  const lists = grantedResources.map(async ({ group, resource, needsOf }) => {
    const { items } = await client.resource(resourceType(group, 'v1', resource, '', true)).list({ namespace })
    return items
      .map(asJson)
      .filter((item) => !['Succeeded', 'Failed'].includes(stringIn(item, 'status', 'phase')))
      .map((item) => ({ object: `${resource}/${stringIn(item, 'metadata', 'name')}`, needs: needsOf(item) }))
  })
  return (await Promise.all(lists)).flat()
}

/** Undefined if there is no such namespace. */
async function readProject(client: Client, project: string): Promise<Namespace | undefined> {
  if (dnsLabel(project).length > 0)
    throw badArgument.make({ argument: project, expected: "the name of a project's namespace" })
  const namespace = await client.resource(namespaces).get(project).catch(ifNotFound(undefined))
  if (namespace === undefined || isOfProject(namespace)) return namespace
  const expected = `a project: a namespace with the labels ${projectLabel}=${project} and ${managerLabel}=shoal`
  throw badArgument.make({ argument: project, expected })
}

/** An older node would store the grants and enforce nothing. It shows itself by accepting a wrong one. */
async function requireEnforcement(client: Client): Promise<void> {
  const path = client.resource(namespaces).path(undefined)
  const body = { metadata: { generateName: 'shoal-check-', annotations: { [grantsAnnotation]: '?' } } }
  try {
    await client.transport.send({ method: 'POST', path, query: { dryRun: 'All' }, body })
  } catch (error) {
    if (error instanceof ApiError && error.code === 400 && error.message.includes(grantsAnnotation)) return
    throw error
  }
  throw clusterTooOld.make({ what: 'confined projects' })
}

interface Change {
  readonly added?: readonly string[]
  readonly revoked?: readonly string[]
}

/** Returns the new grants. A project that was not confined starts with those that it needs now. */
async function changeGrants(
  { err }: CliContext,
  client: Client,
  namespace: Namespace,
  { added = [], revoked = [] }: Change,
): Promise<readonly string[]> {
  const { name = '', resourceVersion } = namespace.metadata
  const uses = await readUses(client, name)
  const stored = grantsOf(namespace)
  const needs = uses.flatMap((use) => use.needs)
  const before = stored ?? missingGrants(needs, [])
  // An object's own text must not add lines to the annotation.
  const wrong = [...before, ...added].find((grant) => !isGrant(grant))
  if (wrong !== undefined)
    throw badArgument.make({
      argument: JSON.stringify(wrong),
      expected: 'a grant, such as folder=/srv/media:ro or port=53/udp',
    })
  const absent = revoked.find((grant) => !before.includes(grant))
  if (absent !== undefined) throw badArgument.make({ argument: absent, expected: `a grant that ${name} has` })
  const grants = [...new Set([...before, ...added]).difference(new Set(revoked))].toSorted()
  const users = uses.filter((use) => missingGrants(use.needs, grants).length > missingGrants(use.needs, before).length)
  if (users.length > 0) throw grantInUse.make({ objects: someOf(users.map(({ object }) => object)) })
  const metadata = { resourceVersion, annotations: { [grantsAnnotation]: grants.join('\n') } }
  await client.resource(namespaces).patch(name, undefined, { metadata })
  if (stored === undefined)
    err(`${name} is now confined, whoever deploys it. \`shoal grant ${name} GRANT\` allows more.`)
  if (stored === undefined && uses.some(({ object }) => object.startsWith('pods/')))
    err(`Its running Pods keep raw sockets until \`shoal restart -p ${name}\`. Then ping may need capability=NET_RAW.`)
  return grants
}

async function warnOfRisks(
  { err }: CliContext,
  client: Client,
  project: string,
  grants: readonly string[],
): Promise<void> {
  // The project's own users may list its grants, but not the bindings.
  const lists = await Promise.all([
    client.resource(clusterRoleBindings).list(),
    client.resource(roleBindings).list(),
  ]).catch(ifOutOfReach([]))
  const bindings = lists.flatMap(({ items }) => items)
  for (const risk of projectRisks(project, grants, bindings)) err(`warning: in ${project}, ${risk}`)
}

/** Confines the project and says what it may use. A project that is not deployed yet gets its namespace. */
export async function confineProject(context: CliContext, client: Client, project: string): Promise<void> {
  const found = await readProject(client, project)
  await requireEnforcement(client)
  const metadata = { name: project, labels: { [managerLabel]: 'shoal', [projectLabel]: project } }
  const namespace = found ?? (await client.resource(namespaces).create({ metadata }))
  if (found === undefined) context.err(`${project} is not deployed yet, so its namespace was created.`)
  const grants = await changeGrants(context, client, namespace, {})
  context.err(`Grants of ${project}: ${grants.join(', ') || 'none'}`)
  if (allowWordsOf(namespace).length === 0) await fixAllow(context, client, project)
  await warnOfRisks(context, client, project, grants)
}

/** Adds or revokes the given grants, if any, and prints those that the project has then. */
export async function runGrant(
  context: CliContext,
  client: Client,
  [project, ...given]: readonly [string, ...(readonly string[])],
  flags: { readonly revoke?: true | undefined; readonly confine?: true | undefined },
): Promise<void> {
  if (flags.revoke === true && given.length === 0)
    throw badArgument.make({ argument: '--revoke', expected: 'the grants to revoke' })
  const namespace = await readProject(client, project)
  if (namespace === undefined) throw badArgument.make({ argument: project, expected: 'a project that exists' })
  const isChange = given.length > 0 || flags.confine === true
  if (isChange) await requireEnforcement(client)
  const revokes = flags.revoke === true
  checkAllowWords(namespace, given, revokes)
  const others = given.filter((word) => !isAllowWord(word))
  const change = revokes ? { revoked: others } : { added: others }
  const grants = isChange ? await changeGrants(context, client, namespace, change) : grantsOf(namespace)
  if (grants === undefined)
    return context.err(`${project} has no list of grants. --confine creates one from what it uses now.`)
  if (flags.confine === true || grantsOf(namespace) === undefined) await fixAllow(context, client, project)
  if (given.length > 0) await changeAllow(context, client, project, given, revokes)
  const changed = isChange ? await client.resource(namespaces).get(project) : namespace
  if (grants.length === 0) context.err(`${project} is confined, and has no grants.`)
  for (const grant of [...grants, ...allowWordsOf(changed)]) context.out(grant)
  await warnOfRisks(context, client, project, grants)
}
