// The step of `shoal deploy` that gets the images: it builds and sends the project's own, resolves the others, and asks
// before it stores a login or gives a running service a new volume.
import type { Project } from '../../deploy/compose/types.ts'
import { pullPolicyOf } from '../../deploy/convert/images.ts'
import type { Conversion, ConvertOptions } from '../../deploy/convert/types.ts'
import type { Builders } from '../../deploy/images/builder.ts'
import { imageSender } from '../../deploy/images/sender.ts'
import { Logins } from '../../deploy/registries/logins.ts'
import { type NewVolume, pinImages, type Pinned } from '../../deploy/registries/pinning.ts'
import { resolveImage } from '../../deploy/registries/resolver.ts'
import { deployInterrupted } from '../../deploy/rollout/errors.ts'
import { ensureNamespace } from '../../deploy/rollout/ownership.ts'
import { sessionOf } from '../../deploy/rollout/session.ts'
import { confirmed } from '../confirming.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import { sendImages } from './building.ts'
import { type Concern, isAttended, mayGoOn } from './concerns.ts'
import type { Connection } from './connection.ts'
import type { DeployFlags } from './flags.ts'

/** A deployment that needs its images. */
export interface ImagesOrder {
  readonly context: CliContext
  readonly flags: DeployFlags
  readonly project: Project
  readonly converting: ConvertOptions
  /** Names the images to build or send. */
  readonly wanted: Conversion
  readonly connection: Connection
  readonly builders?: Promise<Builders> | undefined
  readonly signal: AbortSignal
}

/** Refuses Docker Compose's `--pull always`, which here would deploy an image called `always`. */
export function checkPullFlag(flags: DeployFlags, args: readonly string[]): void {
  const value = args.find((word) => ['always', 'missing', 'never'].includes(word))
  if (flags.pull === true && value !== undefined)
    throw badArgument.make({
      argument: `--pull ${value}`,
      expected: '--pull without a value, or pull_policy in the file',
    })
}

function send({ context, flags, project, wanted, connection, builders, signal }: ImagesOrder): Promise<ConvertOptions> {
  const { environment, err } = context
  const { transport, say } = connection
  const builderOutput = flags.verbose === true ? err : undefined
  const warn = (line: string): void => err(`warning: ${line}`)
  const deps = { transport, environment, progress: say, builderOutput, warn, signal }
  const sender = imageSender(deps, wanted.namespace, builders)
  const neverPulled = project.services
    .filter((service) => pullPolicyOf(service) === 'never')
    .flatMap(({ image }) => image ?? [])
  // For a user with a name, an image is built on top of the one that the service names.
  const pullsBase = ({ services, dockerfileInline }: Conversion['builds'][number]): boolean =>
    project.services
      .filter(({ name, image }) => services.includes(name) && dockerfileInline?.startsWith(`FROM ${image}\n`) === true)
      .some((service) => pullPolicyOf(service, flags.pull === true) === 'always')
  const builds = wanted.builds.map((build) => (pullsBase(build) ? { ...build, pull: true } : build))
  return sendImages(sender, { ...wanted, builds, neverPulled }, environment)
}

/** `--yes` is no consent: scripts pass it for other reasons. */
async function consents({ context, flags, wanted }: ImagesOrder, registry: string, username: string): Promise<boolean> {
  if (flags.withRegistryAuth === true) return true
  if (flags.yes === true || !isAttended(context)) return false
  context.err(`${registry} needs a login. Store yours (${username}) in the cluster, so that the nodes can pull?`)
  context.err(`Everyone who can read Secrets or run containers in ${wanted.namespace} can then use it.`)
  return confirmed({}, 'deploy', 'yes')
}

function pin(order: ImagesOrder, options: ConvertOptions): Promise<Pinned> {
  const { context, flags, project, wanted, connection, signal } = order
  const session = sessionOf(wanted.namespace, connection)
  const warned = new Set<string>()
  const warn = (line: string): void => {
    if (!warned.has(line)) context.err(`warning: ${line}`)
    warned.add(line)
  }
  const logins = new Logins({
    ...session,
    warn,
    environment: context.environment,
    consents: (registry, username) => consents(order, registry, username),
    ensureNamespace: () => ensureNamespace(session, wanted),
  })
  const renewsLogins = flags.withRegistryAuth === true
  const resolver = { ...session, transport: connection.client.transport, logins, renewsLogins, warn, signal }
  return pinImages(
    { session, warn, resolve: (query) => resolveImage(resolver, query) },
    { project, options, renewsLogins, pullsAll: flags.pull === true, isPreview: flags.diff === true },
  )
}

function concernOf({ service, target, isAdded }: NewVolume): Concern {
  const copy = `\`shoal cp ${service}:${target} .\``
  if (isAdded) {
    const effect = `warning: ${service} gets a new volume at ${target}, which its image declares`
    return {
      lines: [effect, `  The files that it has there now are not carried over; ${copy} saves them.`],
      asks: 'people',
    }
  }
  const risk = `warning: ${service} has no volume at ${target}, which its image declares; a restart loses the files there`
  const remedy = `  Save them with ${copy}. Its next change, or \`shoal deploy ${service} --pull\`, adds the volume.`
  return { lines: [risk, remedy], asks: 'nobody' }
}

/** The options for the final conversion; undefined if the user does not want to go on. */
export async function obtainImages(order: ImagesOrder): Promise<ConvertOptions | undefined> {
  const { context, flags, converting, wanted, signal } = order
  try {
    const { options, newVolumes } = await pin(order, { ...converting, ...(await send(order)) })
    return (await mayGoOn(context, flags, newVolumes.map(concernOf), 'deploy', wanted.namespace)) ? options : undefined
  } catch (error) {
    throw signal.aborted ? deployInterrupted.make({ aftermath: 'nothing was changed' }, error) : error
  }
}
