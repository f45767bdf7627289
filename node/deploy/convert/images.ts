// Which images a project needs, and which one each container runs. Two things that a Pod cannot say are built into
// images: a user whose number only the image knows, and bound files that are too large for a ConfigMap.
import { basename, dirname, join } from 'node:path'
import type { Build, Project, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { hashOf, objectName } from './names.ts'
import { userNumbers } from './security.ts'
import type { LargeBacking } from './storage/types.ts'
import type { WantedBuild, WantedImage } from './types.ts'

const imageName = /^\w([\w.:/-]*\w)?(@\w+:\w+)?$/
const userName = /^\w[\w.-]*(:\w[\w.-]*)?$/

/** Has a shell and `cp`, in a megabyte or two, for every processor. */
const carrierBase = 'docker.io/library/busybox:1.37'

function inlineBuild(context: string, dockerfileInline: string): Build {
  const nothing = {
    target: undefined,
    args: {},
    labels: {},
    additionalContexts: {},
    secrets: [],
    network: undefined,
    extraHosts: [],
    ssh: [],
  }
  return { context, dockerfile: join(context, 'Dockerfile'), dockerfileInline, ...nothing, noCache: false, pull: false }
}

/** The service whose build makes the image: itself, or another that gives its result the name that this one uses. */
function builderOf(service: Service, { services }: Project): Service | undefined {
  if (service.build !== undefined) return service
  const untagged = (image: string | undefined): string | undefined => image?.replace(/:latest$/, '')
  return services.find((other) => other.build !== undefined && untagged(other.image) === untagged(service.image))
}

/** How the image of a service is made, if it is. */
function buildOf(service: Service, project: Project): Build | undefined {
  const builder = builderOf(service, project)
  if (userNumbers(service) !== undefined) return builder?.build
  const user = `USER ${service.user}\n`
  if (builder?.build === undefined) return inlineBuild(project.folder, `FROM ${service.image}\n${user}`)
  const { build, dockerfile } = builder
  const lastStage = build.target === undefined ? '' : `FROM ${build.target}\n`
  return { ...build, target: undefined, dockerfileInline: `${dockerfile}\n${lastStage}${user}` }
}

/** Before a build, an image has a name that no registry answers for (RFC 2606). */
function builtImage(key: string, { options, namespace }: Converting): string {
  return options.images?.get(key) ?? `to-be-built.invalid/${namespace}/${objectName(key)}`
}

function checkUser(service: Service, builder: Service | undefined, { findings }: Converting): void {
  if (userNumbers(service) !== undefined) return
  const origin = service.at('user')
  if (!userName.test(service.user ?? '')) findings.refuse(origin, 'must be USER or USER:GROUP, each a name or a number')
  else if (builder === undefined)
    findings.warn(
      origin,
      'Kubernetes takes users by number, so an image with this user is built and sent; a number spares that',
    )
  else if (builder.dockerfile === undefined)
    findings.refuse(origin, 'Kubernetes takes users by number; write the number, or say USER in the Dockerfile')
}

const periodicPolicy = /^(daily|weekly|refresh|every_.+)$/
const plainPolicy = /^(always|never|missing|if_not_present|build)$/

/** When a deployment asks the registry what the service's tag stands for. `pullsAll` is `--pull`. */
export function pullPolicyOf({ pullPolicy = '' }: Service, pullsAll = false): 'always' | 'missing' | 'never' {
  if (pullPolicy === 'never') return 'never'
  return pullsAll || pullPolicy === 'always' || periodicPolicy.test(pullPolicy) ? 'always' : 'missing'
}

/** The container's `imagePullPolicy`. What a resolved tag stands for never changes, so no node asks twice. */
export function imagePullPolicyOf(service: Service, { options, findings }: Converting): string {
  const { name, image, pullPolicy = 'missing' } = service
  const origin = service.at('pull_policy')
  if (periodicPolicy.test(pullPolicy))
    findings.warn(origin, 'every deployment checks for a newer image, as with always')
  else if (!plainPolicy.test(pullPolicy)) findings.warn(origin, 'has no effect; use always, missing or never')
  const isResolved = options.images?.get(name)?.startsWith(`${image}@`) === true
  return pullPolicy === 'always' && !isResolved ? 'Always' : 'IfNotPresent'
}

/** The Pod's `imagePullSecrets`. */
export function pullSecretsOf(
  service: Service,
  { options }: Converting,
): readonly { readonly name: string }[] | undefined {
  const name = options.pullSecrets?.get(service.name)
  return name === undefined ? undefined : [{ name }]
}

/** The reference in the service's container. */
export function imageOf(service: Service, converting: Converting): string {
  const { project, options, findings } = converting
  const builder = builderOf(service, project)
  const written = service.image ?? ''
  if (builder === undefined && !imageName.test(written))
    findings.refuse(service.at('image'), `"${written}" is not the name of an image`)
  checkUser(service, builder, converting)
  return buildOf(service, project) === undefined
    ? (options.images?.get(service.name) ?? written)
    : builtImage(service.name, converting)
}

/** The reference of an image that has the large file or folder in /files. Notes that it is to be built. */
export function carrierImage({ path, name }: LargeBacking, isFile: boolean, converting: Converting): string {
  const key = `files-${hashOf(name)}`
  const source = isFile ? basename(path) : '.'
  const dockerfile = `FROM ${carrierBase}\nCOPY ${JSON.stringify([source, '/files/'])}\n`
  converting.carriers.set(key, {
    ...inlineBuild(isFile ? dirname(path) : path, dockerfile),
    services: [key],
    platform: undefined,
  })
  return builtImage(key, converting)
}

/** What is to be built for the services, each build once. */
export function buildsOf(project: Project): readonly WantedBuild[] {
  const built = project.services.flatMap((service) => {
    const build = buildOf(service, project)
    const { platform } = builderOf(service, project) ?? service
    return build === undefined ? [] : [{ name: service.name, build: { ...build, platform } }]
  })
  const alike = Map.groupBy(built, ({ build }) => JSON.stringify(build))
  return [...alike.values()].flatMap((group) =>
    group.slice(0, 1).map(({ build }) => ({ ...build, services: group.map(({ name }) => name) })),
  )
}

/** The images that are not built, each once. */
export function imagesOf(project: Project): readonly WantedImage[] {
  const plain = project.services.filter((service) => buildOf(service, project) === undefined)
  return [...Map.groupBy(plain, ({ image = '' }) => image)].map(([image, services]) => ({
    image,
    services: services.map(({ name }) => name),
  }))
}
