// What the arguments of `shoal deploy` name: a project, some of its services, or an image; and where that comes from.
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { ifOutOfReach } from '../../client/errors.ts'
import { deployments } from '../../client/resource-types.ts'
import { invalidProject } from '../../deploy/compose/errors.ts'
import { composeNames, imageProject, outlineProject } from '../../deploy/compose/project.ts'
import type { Project } from '../../deploy/compose/types.ts'
import { namespaceOf, objectName } from '../../deploy/convert/names.ts'
import { withPodMates } from '../../deploy/convert/selection.ts'
import { onThisMachine, readCheckout } from '../../deploy/history/checkout.ts'
import type { Remarks } from '../../deploy/history/recording.ts'
import { readRecord } from '../../deploy/history/store.ts'
import { projectOf } from '../../deploy/rollout/kinds.ts'
import type { ProjectOrigin, ProjectSource } from '../../objects/pods/project-record.ts'
import { badArgument } from '../errors.ts'
import type { CliContext } from '../verb.ts'
import type { Connection } from './connection.ts'
import type { DeployFlags } from './flags.ts'
import { isPath, requestedProject } from './request.ts'

/** What is to be deployed. */
export interface Subject {
  readonly project: Project
  /** Where the paths of `-f` and `--env-file` begin. */
  readonly folder: string
  /** Undefined: all. */
  readonly services?: readonly string[] | undefined
  /** The project that the argument would mean as the name of an image, if it could be that too. */
  readonly asImage?: Project | undefined
}

function checkServices({ services, inactiveServices }: Project, named: readonly string[]): void {
  const known = services.map(({ name }) => name)
  const argument = named.find((name) => !known.includes(name))
  if (argument === undefined) return
  const isInactive = inactiveServices.some(({ name }) => name === argument)
  const expected = isInactive ? 'its profile, with --profile' : `a service of the project: ${known.join(', ')}`
  throw badArgument.make({ argument, expected })
}

/**
 * Whether the compose project of the current folder has the service. A broken project does not stand in the way of an
 * image.
 */
function isServiceHere(word: string, { environment, err }: CliContext, flags: DeployFlags): boolean {
  if (!/^[\w.-]+$/.test(word)) return false
  try {
    const options = { folder: process.cwd(), environment, envFiles: flags.envFile, name: word }
    const outline = outlineProject(options)
    if (outline === undefined) return false
    if (outline.services.includes(word)) return true
    // Included files may have further services.
    const { source, services, inactiveServices } = requestedProject(environment, undefined, flags)
    if (source !== 'compose') return false
    if ([...services, ...inactiveServices].some(({ name }) => name === word)) return true
    err(`${word} is not a service of this folder's project, so it is taken for an image`)
  } catch (error) {
    if (!invalidProject.is(error)) throw error
    err(`warning: ${word} is taken for an image, since this folder's project cannot be read: ${error.message}`)
  }
  return false
}

/**
 * Refuses the name of an image that is also a path here: anybody may own `apps/shop` on Docker Hub. One word is an
 * official or local image, and a folder such as `nginx` often just has its files; that counts only with a compose file.
 */
function checkIsNoPath(argument: string): void {
  const paths = argument.includes('/') ? [argument] : composeNames.map((name) => join(argument, name))
  if (!paths.some((path) => existsSync(path))) return
  const name = argument.replace(/\/+$/, '')
  throw badArgument.make({
    argument,
    expected: `./${name} for the path that exists here, or ${name}:latest for an image`,
  })
}

/** Reads the project that the arguments name. */
export function requestedSubject(context: CliContext, args: readonly string[], flags: DeployFlags): Subject {
  const { environment } = context
  const [first = '.', ...rest] = args
  const mayBeImage = !isPath(first) && rest.length === 0 && (flags.file === undefined || /[/:@]/.test(first))
  if (mayBeImage && !isServiceHere(first, context, flags)) {
    checkIsNoPath(first)
    return { project: requestedProject(environment, first, flags), folder: '/' }
  }
  const [folder, services] = isPath(first) ? [first, rest] : ['.', args]
  const project = requestedProject(environment, folder, flags)
  checkServices(project, services)
  const isAmbiguous = mayBeImage && flags.envFile === undefined && flags.profile === undefined
  return {
    project,
    folder: resolve(folder),
    services: services.length === 0 ? undefined : withPodMates(project, services),
    asImage: isAmbiguous ? imageProject(first, flags.projectName === undefined ? undefined : project.name) : undefined,
  }
}

/** The image, if the argument names a service too, but the same command has deployed it as an image before. */
export async function deployedAsImage(
  { client, say }: Connection,
  { project, asImage }: Subject,
): Promise<Subject | undefined> {
  if (asImage === undefined) return undefined
  const { name, services } = asImage
  const image = services[0]?.image
  const namespace = namespaceOf(name)
  const running = await client.resource(deployments).get(objectName(name), namespace).catch(ifOutOfReach(undefined))
  if (running === undefined || projectOf(running) === undefined) return undefined
  const origin = (await readRecord({ client, namespace })).source?.origin
  const isOwnService = project.name === name && project.services.some((service) => service.name === name)
  const wasImage =
    origin === undefined
      ? !isOwnService && running.spec?.template.spec?.containers[0]?.image === image
      : 'image' in origin && origin.image === image
  if (!wasImage) return undefined
  say(`${image} is taken for the image, as last time; \`shoal deploy . ${image}\` deploys the service of this folder`)
  return { project: asImage, folder: '/' }
}

/** Where a project comes from. */
export function originOf({ source, services, folder }: Project): ProjectOrigin {
  if (source !== 'image') return { folder: onThisMachine(folder), repository: readCheckout(folder)?.repository }
  const untagged = (services[0]?.image ?? '').replace(/(:[^/@]*)?(@.*)?$/, '')
  return { image: untagged.replace(/^(docker\.io\/)?(library\/)?/, '') }
}

/** What the history notes of this deployment. */
export function remarksOf(
  { project, folder, services = [] }: Subject,
  flags: DeployFlags,
): Remarks & { readonly source: ProjectSource } {
  const inProject = (path: string): string => relative(project.folder, resolve(folder, path))
  const isCompose = project.source === 'compose'
  const envFiles = (flags.envFile ?? []).map(inProject)
  const settings = {
    files: isCompose ? project.files.map(inProject) : [],
    envFiles: isCompose && envFiles.join() === '.env' ? [] : envFiles,
    variables: [...new Set((flags.env ?? []).map((given) => given.replace(/=.*/s, '')))].toSorted(),
  }
  return {
    description: ['deploy', ...services].join(' '),
    commit: project.source === 'image' ? undefined : readCheckout(project.folder)?.commit,
    source: { origin: originOf(project), settings },
  }
}
