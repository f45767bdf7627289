// Has every image that no registry holds built and sent to the cluster, and answers what the conversion needs to know
// of them.
import type { Conversion, ConvertOptions, WantedBuild } from '../../deploy/convert/types.ts'
import type { BuildSecret, ImageBuild, ImageSender, SentImage } from '../../deploy/images/types.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'

type Environment = CliContext['environment']

/** `neverPulled`: the images with `pull_policy: never`, which are sent wherever they came from. */
type Wanted = Pick<Conversion, 'builds' | 'images'> & { readonly neverPulled: readonly string[] }

function secretOf({ id, file, variable = '' }: WantedBuild['secrets'][number], environment: Environment): BuildSecret {
  if (file !== undefined) return { id, file }
  const value = environment[variable]
  if (value === undefined)
    throw badArgument.make({ argument: `the build secret ${id}`, expected: `the variable ${variable} to be set` })
  return { id, value }
}

const basesOf = ({ additionalContexts }: WantedBuild): readonly string[] =>
  Object.values(additionalContexts).flatMap((context) => /^service:(.+)$/.exec(context)?.[1] ?? [])

/**
 * Each after the builds of the services that it builds on. Where they form a circle, the builder names what it lacks.
 * Pure.
 */
function inBuildOrder(builds: readonly WantedBuild[]): readonly WantedBuild[] {
  const isFree = (build: WantedBuild): boolean =>
    !builds.some(({ services }) => basesOf(build).some((base) => services.includes(base)))
  const first = builds.filter(isFree)
  return first.length === 0 ? builds : [...first, ...inBuildOrder(builds.filter((build) => !isFree(build)))]
}

/** The sender knows a build by its first service. */
function imageBuildOf(build: WantedBuild, all: readonly WantedBuild[], environment: Environment): ImageBuild {
  const { services: _, platform, secrets, additionalContexts, ...rest } = build
  const asSenderKnowsIt = (context: string): string => {
    const base = all.find(({ services }) => services.some((service) => context === `service:${service}`))
    return base === undefined ? context : `service:${base.services[0]}`
  }
  return {
    ...rest,
    platforms: platform === undefined ? build.platforms : [platform],
    secrets: secrets.map((secret) => secretOf(secret, environment)),
    additionalContexts: Object.fromEntries(
      Object.entries(additionalContexts).map(([name, context]) => [name, asSenderKnowsIt(context)]),
    ),
  }
}

/** One after another: builders use all processors, and their lines would mix. */
export async function sendImages(
  sender: ImageSender,
  { builds, images, neverPulled }: Wanted,
  environment: Environment,
): Promise<ConvertOptions> {
  const sent: (readonly [service: string, image: SentImage])[] = []
  for (const build of inBuildOrder(builds)) {
    const image = await sender.build(build.services[0] ?? '', imageBuildOf(build, builds, environment))
    sent.push(...build.services.map((service) => [service, image] as const))
  }
  for (const { image: name, services } of images) {
    const image = await sender.sendLocal(services[0] ?? '', name, neverPulled.includes(name))
    if (image !== undefined) sent.push(...services.map((service) => [service, image] as const))
  }
  return {
    images: new Map(sent.map(([service, { reference }]) => [service, reference])),
    imageConfigs: new Map(sent.flatMap(([service, { config }]) => (config === undefined ? [] : [[service, config]]))),
    architectures: new Map(sent.map(([service, { architectures }]) => [service, architectures])),
  }
}
