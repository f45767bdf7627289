// What suggests that a deployment is a mistake: it comes from another application of the same name, or lacks the flags
// of last time. At a terminal the command asks. A script gets a warning, and is stopped only before it replaces another
// application.
import type { Project } from '../../deploy/compose/types.ts'
import { servicesIn } from '../../deploy/convert/selection.ts'
import { byService } from '../../deploy/convert/sidecars/views.ts'
import type { Conversion, ProjectObject } from '../../deploy/convert/types.ts'
import { isSameOrigin, isSamePath, settingChanges } from '../../deploy/history/sources.ts'
import { importLeftovers } from '../../deploy/rollout/importing.ts'
import { hostsOf, isVolume, isWorkload, keyOf, serviceOf } from '../../deploy/rollout/kinds.ts'
import { originText, type ProjectOrigin, type ProjectSource } from '../../objects/pods/project-record.ts'
import { confirmed } from '../confirming.ts'
import type { CliContext } from '../verb.ts'
import type { DeployFlags } from './flags.ts'

/** Something to tell before a project is changed. */
export interface Concern {
  readonly lines: readonly string[]
  /** Who must confirm. A script does so with --yes. */
  readonly asks: 'nobody' | 'people' | 'everybody'
}

/** A deployment, and what it meets in the cluster. */
export interface Comparison {
  readonly flags: DeployFlags
  readonly project: Project
  /** The conversion without remembered hosts. */
  readonly draft: Conversion
  readonly conversion: Conversion
  readonly live: readonly ProjectObject[]
  readonly last: ProjectSource | undefined
  readonly source: ProjectSource
}

const ownNameAdvice = 'If that is another application, give this one a name of its own with --project-name.'

/** One concern if the project was last deployed from somewhere else. */
export function originConcern(
  project: Project,
  last: ProjectOrigin | undefined,
  now: ProjectOrigin,
  flags: DeployFlags,
): readonly Concern[] {
  if (last === undefined || isSameOrigin(last, now)) return []
  const line = `warning: the project ${project.name} was deployed from ${originText(last)}, and this is ${originText(now)}`
  const isIdentified = flags.projectName !== undefined || project.isNamed === true || isSamePath(last, now)
  return [{ lines: [line], asks: isIdentified ? 'people' : 'everybody' }]
}

function takeoverConcern({ project, flags, draft, conversion, live, last, source }: Comparison): readonly Concern[] {
  const [concern] = originConcern(project, last?.origin, source.origin, flags)
  if (concern === undefined) return []
  const wanted = new Set(conversion.objects.map(keyOf))
  const volumes = live
    .filter((object) => isVolume(object) && wanted.has(keyOf(object)))
    .map(({ metadata }) => metadata.name)
  const effect = `This one would replace it${volumes.length === 0 ? '' : `, and get its volumes: ${volumes.join(', ')}`}.`
  // Whoever names a host that the project serves means this project.
  const namesItsHost = draft.hosts.some(({ host }) => live.flatMap(hostsOf).includes(host))
  return [{ lines: [...concern.lines, effect, ownNameAdvice], asks: namesItsHost ? 'people' : concern.asks }]
}

function servicesConcern({ conversion, live }: Comparison): readonly Concern[] {
  const leftovers = importLeftovers(live)
  const services = live.filter((object) => isWorkload(object) && !leftovers.includes(object))
  const running = new Set(services.flatMap(byService).map(serviceOf))
  if (running.size === 0 || !running.isDisjointFrom(servicesIn(conversion))) return []
  const { namespace } = conversion
  const line = `The cluster has a project ${namespace} with other services, which would all be removed: ${[...running].join(', ')}.`
  return [{ lines: [line, ownNameAdvice], asks: 'everybody' }]
}

/** One warning for each host that is served now, and would not be after the conversion is deployed. */
export function lostHostWarnings({ hosts, inactive }: Conversion, live: readonly ProjectObject[]): readonly string[] {
  const served = live.filter((object) => !inactive.includes(serviceOf(object))).flatMap(hostsOf)
  const lost = new Set(served).difference(new Set(hosts.map(({ host }) => host)))
  return [...lost].map((host) => `warning: ${host} will no longer be served`)
}

function hostsConcern({ conversion, live, last }: Comparison): readonly Concern[] {
  const lines = lostHostWarnings(conversion, live)
  // Where no origin is recorded, other hosts are the only sign of another application.
  const isSuspect = last === undefined && conversion.hosts.length > 0
  return lines.length === 0 ? [] : [{ lines, asks: isSuspect ? 'people' : 'nobody' }]
}

function settingsConcern({ last, source }: Comparison): readonly Concern[] {
  const changes = last === undefined ? [] : settingChanges(last.settings, source.settings)
  if (changes.length === 0) return []
  const title = 'warning: the flags differ from those of the last deployment; --diff shows the effect'
  return [{ lines: [title, ...changes.map((change) => `  ${change}`)], asks: 'people' }]
}

/** All concerns about a deployment. Pure. */
export function concernsOf(comparison: Comparison): readonly Concern[] {
  if (comparison.live.length === 0) return []
  return [settingsConcern, hostsConcern, takeoverConcern, servicesConcern].flatMap((find) => find(comparison))
}

/**
 * Whether a person can be asked. Some CI systems give their jobs a terminal, and a script that captures the output
 * would hide the question.
 */
export const isAttended = ({ environment }: CliContext): boolean =>
  process.stdin.isTTY && process.stdout.isTTY && (environment['CI'] ?? '') === ''

/** Prints the concerns, and asks if one calls for that. Throws where it must ask and cannot. */
export async function mayGoOn(
  context: CliContext,
  flags: DeployFlags,
  concerns: readonly Concern[],
  command: string,
  namespace: string,
): Promise<boolean> {
  for (const line of new Set(concerns.flatMap(({ lines }) => lines))) context.err(line)
  const mustAsk = concerns.some(({ asks }) => asks === 'everybody' || (asks === 'people' && isAttended(context)))
  return !mustAsk || flags.diff === true || confirmed(flags, command, namespace)
}
