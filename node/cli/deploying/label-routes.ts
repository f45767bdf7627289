// Decides which of the hosts in a project's proxy labels are served, and to whom. The labels do not say whether the old
// proxy was open to the Internet, so only the owner adds a host: by `--routes`, by answering, or by `--yes` for a new
// project. The choice is kept on the Ingresses of each host.
import { createInterface } from 'node:readline/promises'
import type { Client } from '../../client/client.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { namespaces, services } from '../../client/resource-types.ts'
import { allowText, parseAllowed } from '../../deploy/compose/service/allowed.ts'
import type { Allowed, Project } from '../../deploy/compose/types.ts'
import { traefikLabels } from '../../deploy/convert/labels/definitions.ts'
import { urlOf } from '../../deploy/convert/labels/sites.ts'
import { type OfferedRoute, routesAnnotation } from '../../deploy/convert/labels/types.ts'
import { plainHost } from '../../deploy/convert/network/host-names.ts'
import { type ConvertOptions, managerLabel, type ProjectObject } from '../../deploy/convert/types.ts'
import { hostsOf, isWorkload, manager, pathsOf } from '../../deploy/rollout/kinds.ts'
import { grantsOf } from '../../objects/team/grants.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import { isAttended } from './concerns.ts'
import type { DeployFlags } from './flags.ts'

type Routes = NonNullable<ConvertOptions['routes']>
type Choice = Allowed | undefined | 'none'

const remedy = '--routes site (only your LAN), --routes all (everyone) or --routes HOST=WHO'

function parseChoice(text: string, argument: string): Choice {
  const expected = 'all, site, none or address ranges, such as site,192.0.2.0/24'
  return text === 'none'
    ? text
    : parseAllowed(text.replace(/\blan\b/, 'site'), () => badArgument.make({ argument, expected }))
}

/** What `--routes` says of each host. A flag that names the host goes first. */
function flaggedChoices({ routes = [] }: DeployFlags, hosts: readonly string[]): ReadonlyMap<string, Choice> {
  const forAll = routes.filter((flag) => !flag.includes('='))
  if (forAll.length > 1) throw badArgument.make({ argument: '--routes', expected: 'one value without a host' })
  const choices = new Map<string, Choice>()
  for (const flag of [...forAll, ...routes.filter((one) => one.includes('='))]) {
    const argument = `--routes ${flag}`
    const [, host, text = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(flag) ?? []
    const choice = parseChoice(text, argument)
    if (host !== undefined && !hosts.includes(plainHost(host)))
      throw badArgument.make({ argument, expected: `a host in the labels of the project: ${hosts.join(', ')}` })
    for (const each of host === undefined ? hosts : [plainHost(host)]) choices.set(each, choice)
  }
  return choices
}

/** The choices of earlier deployments. If the Ingresses of a host differ, a limit counts. */
function keptChoices(live: readonly ProjectObject[]): ReadonlyMap<string, Choice> {
  const choices = new Map<string, Choice>()
  for (const object of live) {
    const text = object.metadata.annotations?.[routesAnnotation]
    if (text === undefined) continue
    const choice = parseChoice(text, `${routesAnnotation} of the Ingress ${object.metadata.name}`)
    for (const host of hostsOf(object)) choices.set(host, choices.get(host) ?? choice)
  }
  return choices
}

function audienceText(choice: Choice): string {
  if (choice === 'none') return 'not served'
  if (choice === undefined) return 'everyone who can reach a node, which may be the Internet'
  return `only ${allowText(choice).replace('site', 'your LAN').replaceAll(',', ', ')}`
}

function lineOf(route: OfferedRoute, choice: Choice): string {
  const { service, isClosed, guards, entryPoints } = route
  const behind = guards.length === 0 || choice === 'none' ? '' : `; guarded by ${guards.join(', ')}`
  const before = entryPoints.length === 0 ? '' : ` (it was only on the entry point ${entryPoints.join(', ')})`
  const audience = isClosed && choice !== 'none' ? 'closed' : audienceText(choice) + behind
  return `  ${route.schemes === 'https' ? 'https://' : ''}${urlOf(route)} -> ${service}: ${audience}${before}`
}

function list({ err }: CliContext, routes: readonly OfferedRoute[], choices: ReadonlyMap<string, Choice>): void {
  if (routes.length === 0) return
  err("The labels name these hosts. Shoal's Ingress can serve them, so the proxy's own container is no longer needed:")
  for (const route of routes) err(lineOf(route, choices.get(route.host)))
  err('What the old proxy added in its own configuration, such as a password for all hosts, does not apply.')
  if (routes.some(({ schemes }) => schemes === 'https'))
    err('A host with https:// answers only once it has a certificate; see --email and `shoal acme status`.')
}

async function ask(): Promise<Choice> {
  const terminal = createInterface({ input: process.stdin, output: process.stdout })
  try {
    const answer = await terminal.question('Who may reach them? Type lan, all, address ranges, or Enter for nobody: ')
    const text = answer.trim().toLowerCase()
    return parseChoice(text || 'none', text)
  } finally {
    terminal.close()
  }
}

const hostsIn = (offered: readonly OfferedRoute[]): readonly string[] => [...new Set(offered.map(({ host }) => host))]

function servedOf(choices: ReadonlyMap<string, Choice>): Routes {
  return new Map([...choices].flatMap(([host, choice]) => (choice === 'none' ? [] : [[host, choice] as const])))
}

/** For `--dry-run`, which changes nothing: all hosts, unless the flags say otherwise. */
export function previewRoutes(context: CliContext, flags: DeployFlags, offered: readonly OfferedRoute[]): Routes {
  const hosts = hostsIn(offered)
  const flagged = flaggedChoices(flags, hosts)
  list(context, offered, flagged)
  return servedOf(new Map(hosts.map((host) => [host, flagged.get(host)])))
}

/** `--yes` does not cover a host with an entry point such as `lan`: its name suggests that it was not for everyone. */
function choiceByYes(host: string, offered: readonly OfferedRoute[]): Choice {
  return offered.some((route) => route.host === host && route.entryPoints.length > 0) ? 'none' : undefined
}

/** The hosts to serve. It lists the routes that are new or whose audience is set anew, and asks at a terminal. */
export async function chooseRoutes(
  context: CliContext,
  flags: DeployFlags,
  offered: readonly OfferedRoute[],
  live: readonly ProjectObject[],
): Promise<Routes> {
  const hosts = hostsIn(offered)
  const kept = keptChoices(live)
  const flagged = flaggedChoices(flags, hosts)
  if (hosts.length === 0 && flags.routes !== undefined)
    context.err('warning: --routes has no effect, since no label of the project names a host')
  const choices = new Map([...kept, ...flagged])
  const undecided = hosts.filter((host) => !choices.has(host))
  const isLive = ({ host, path }: OfferedRoute): boolean =>
    live.some((object) => hostsOf(object).includes(host) && pathsOf(object).includes(path))
  const changing = offered.filter((route) => !isLive(route) || flagged.has(route.host))
  const isFirst = !live.some(isWorkload)
  const mayAdd = undecided.length > 0 && flags.routes === undefined && (isFirst || kept.size > 0)
  const isAnswered = flags.yes === true || flags.diff === true
  if (mayAdd && !isAnswered && isAttended(context)) {
    list(context, changing, choices)
    const answer = await ask()
    for (const host of undecided) choices.set(host, answer)
  } else {
    const isAgreed = mayAdd && isFirst && isAnswered
    for (const host of undecided) choices.set(host, isAgreed ? choiceByYes(host, offered) : 'none')
    const isNews = ({ host }: OfferedRoute): boolean => isFirst || !undecided.includes(host)
    list(context, changing.filter(isNews), choices)
  }
  const left = undecided.filter((host) => choices.get(host) === 'none')
  if (left.length > 0)
    context.err(`warning: these hosts in the labels are not served: ${left.join(', ')}. To serve them, use ${remedy}`)
  return servedOf(choices)
}

/** The Services of other projects, if labels may refer to them. The users of a confined project decide for no other. */
export async function readOtherServices(
  client: Client,
  project: Project,
  namespace: string,
): Promise<ConvertOptions['otherServices']> {
  const labels = project.services.flatMap((service) => Object.keys(traefikLabels(service)))
  if (!labels.some((key) => /\.middlewares$/i.test(key))) return undefined
  const selector = { labelSelector: `${managerLabel}=${manager}` }
  const lists = [client.resource(services).list(selector), client.resource(namespaces).list(selector)] as const
  const found = await Promise.all(lists).catch(ifOutOfReach(undefined))
  if (found === undefined) return undefined
  const trusted = found[1].items.filter((one) => grantsOf(one) === undefined).map(({ metadata }) => metadata.name)
  return found[0].items.filter(
    ({ metadata }) => metadata.namespace !== namespace && trusted.includes(metadata.namespace),
  )
}
