// Fixes the `allow` of a confined project on its Namespace: when it is confined, when an administrator deploys it, and
// by `shoal grant`. The API server then enforces it (objects/team/fixed-allow.ts).
import type { Client } from '../../client/client.ts'
import { ApiError, ifOutOfReach } from '../../client/errors.ts'
import { namespaces, resourceType } from '../../client/resource-types.ts'
import { asJson } from '../../deploy/rollout/plan.ts'
import type { Namespace } from '../../objects/generated/core-v1.ts'
import {
  accepting,
  allowPrefix,
  type Entrance,
  entrancesOf,
  entrancesOfGrant,
  excessOf,
  isAllowLine,
  isLimited,
  lineOf,
  linesFor,
  linesIn,
  parseEntrance,
} from '../../objects/team/fixed-allow.ts'
import { fixedAllowAnnotation, grantsOf } from '../../objects/team/grants.ts'
import { grantedResources } from '../../objects/team/needs.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'

const storedLines = ({ metadata }: Namespace): readonly string[] =>
  linesIn(metadata.annotations?.[fixedAllowAnnotation])

/** Pods are left out, because those of the previous revision may still be ending. */
async function readEntrances(client: Client, namespace: string): Promise<readonly Entrance[]> {
  const kinds = grantedResources.filter(
    ({ resource }) => !['pods', 'secrets', 'persistentvolumeclaims'].includes(resource),
  )
  const lists = kinds.map(async (kind) => {
    const { items } = await client.resource(resourceType(kind.group, 'v1', kind.resource, '', true)).list({ namespace })
    return items.flatMap((item) => entrancesOf(kind, asJson(item)))
  })
  return (await Promise.all(lists)).flat()
}

/** Only a cluster in which every node enforces the lines refuses a wrong one. */
async function isEnforced(client: Client): Promise<boolean> {
  const path = client.resource(namespaces).path(undefined)
  const body = { metadata: { generateName: 'shoal-check-', annotations: { [fixedAllowAnnotation]: '?' } } }
  try {
    await client.transport.send({ method: 'POST', path, query: { dryRun: 'All' }, body })
    return false
  } catch (error) {
    if (error instanceof ApiError && error.code === 400 && error.message.includes(fixedAllowAnnotation)) return true
    throw error
  }
}

async function store(
  { err }: CliContext,
  client: Client,
  namespace: Namespace,
  lines: readonly string[],
  entrances: readonly Entrance[],
): Promise<void> {
  const { name = '', resourceVersion } = namespace.metadata
  if (lines.join() === storedLines(namespace).join()) return
  const annotations = { [fixedAllowAnnotation]: lines.length === 0 ? null : lines.join('\n') }
  await client.resource(namespaces).patch(name, undefined, { metadata: { resourceVersion, annotations } })
  const fixed = lines.map(parseEntrance)
  if (fixed.length === 0) return err(`${name} has no fixed allow any more.`)
  err(`The users of ${name} cannot widen its allow: ${fixed.filter(isLimited).map(lineOf).join(' ')}`)
  if (!(await isEnforced(client))) err('warning: that holds only once all nodes run this release (`shoal upgrade`)')
  for (const { entrance } of excessOf(entrances, fixed))
    err(`warning: ${entrance.name} stays open to ${entrance.clients.join(', ')} until it is deployed with that limit`)
  const open = new Set(entrances.filter((one) => !isLimited(one)).map((one) => one.name))
  if (open.size > 0) err(`They can serve any of its services through what is open to all: ${[...open].join(' ')}`)
}

/** Fixes what the project admits now, if it is confined and the user is an administrator. */
export async function fixAllow(context: CliContext, client: Client, project: string): Promise<void> {
  const namespace = await client.resource(namespaces).get(project).catch(ifOutOfReach(undefined))
  if (namespace === undefined || grantsOf(namespace) === undefined) return
  const entrances = await readEntrances(client, project)
  const lines = linesFor(accepting(storedLines(namespace).map(parseEntrance), entrances))
  await store(context, client, namespace, lines, entrances).catch(ifOutOfReach(undefined))
}

/** Whether an argument of `shoal grant` is about the fixed `allow`. */
export const isAllowWord = (word: string): boolean => word.startsWith(allowPrefix)

/** The fixed `allow`, as arguments of `shoal grant`. */
export const allowWordsOf = (namespace: Namespace): readonly string[] =>
  storedLines(namespace).map((line) => allowPrefix + line)

/** Throws SHOAL_BAD_ARGUMENT if a word cannot be set, or is not there to be revoked. */
export function checkAllowWords(namespace: Namespace, words: readonly string[], revokes: boolean): void {
  const isRight = (word: string): boolean =>
    revokes ? allowWordsOf(namespace).includes(word) : isAllowLine(word.slice(allowPrefix.length))
  const wrong = words.find((word) => isAllowWord(word) && !isRight(word))
  if (wrong === undefined) return
  const expected = revokes
    ? `a line that \`shoal grant ${namespace.metadata.name}\` prints`
    : 'a port or a host with its clients, such as allow=5432=site,192.0.2.0/24 or allow=shop.example.org/=all'
  throw badArgument.make({ argument: JSON.stringify(wrong), expected })
}

/**
 * Applies the arguments of `shoal grant`. A granted port is open unless it has a line. With the first limit, the other
 * entrances stay as they are.
 */
export async function changeAllow(
  context: CliContext,
  client: Client,
  project: string,
  words: readonly string[],
  revokes: boolean,
): Promise<void> {
  const namespace = await client.resource(namespaces).get(project)
  const given = words.filter(isAllowWord).map((word) => word.slice(allowPrefix.length))
  const present = await readEntrances(client, project)
  const stored = storedLines(namespace)
  if (stored.length === 0 && given.length === 0) return
  const kept = stored.filter((line) => !given.includes(line)).map(parseEntrance)
  const before = stored.length > 0 ? kept : accepting([], present)
  const fixed = revokes ? kept : [...words.flatMap(entrancesOfGrant), ...before, ...given.map(parseEntrance)]
  await store(context, client, namespace, linesFor(fixed), present)
}
