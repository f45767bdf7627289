// Finds the data that a project has from before its first deployment, in its own folders and under Docker on the nodes.
// It refuses data that is in use, and asks before Docker's is copied. node/deploy/data makes the copies.
import { hostname } from 'node:os'
import { createInterface } from 'node:readline/promises'
import { memberStartsCode } from '../../base/control.ts'
import { controlRoutes } from '../../control/routes.ts'
import type { Project } from '../../deploy/compose/types.ts'
import { dataFolders, type LocalData } from '../../deploy/convert/storage/binds.ts'
import { dataFromAnnotation, importsIn, dataChangedAnnotation } from '../../deploy/convert/storage/imports.ts'
import type { Conversion, ConvertOptions, ProjectObject } from '../../deploy/convert/types.ts'
import { planCopies } from '../../deploy/data/copying.ts'
import {
  checkTakenFolder,
  dockerSource,
  dockerWriters,
  mountsOfClaim,
  nodesFor,
  takenFolders,
} from '../../deploy/data/docker-plan.ts'
import { dataInUse, dataNotCopied, dataUnreadable, dockerDataFound } from '../../deploy/data/errors.ts'
import { dockerDataUnchecked, volumeAwaited } from '../../deploy/data/errors.ts'
import { measureLocal } from '../../deploy/data/local-files.ts'
import { localWriters } from '../../deploy/data/local-writers.ts'
import type { DataCopies, DataSource } from '../../deploy/data/types.ts'
import type { PlanCopies } from '../../deploy/rollout/deploy.ts'
import { isVolume } from '../../deploy/rollout/kinds.ts'
import { isStopped } from '../../deploy/rollout/stopping.ts'
import type { FolderMeasure, NodeSurvey } from '../../objects/docker/survey.ts'
import { requestRefused } from '../errors.ts'
import { commandForbidden, noRemoteCommands } from '../remote/errors.ts'
import { remoteRequest } from '../remote/request.ts'
import { sizeText } from '../sizes.ts'
import type { CliContext } from '../verb.ts'
import { type Concern, isAttended, mayGoOn } from './concerns.ts'
import type { Connection } from './connection.ts'
import type { DeployFlags } from './flags.ts'

/** A node that is not asked within this time has been reported as not checked long before. */
const surveyTimeoutMs = 60_000
/** As long as a node may take to measure a folder. */
const measureTimeoutMs = 600_000

/** A deployment that is about to begin. */
export interface Moving {
  readonly context: CliContext
  readonly flags: DeployFlags
  readonly project: Project
  readonly connection: Connection
  readonly converting: ConvertOptions
  readonly conversion: Conversion
}

/** The nodes' answers, or why there are none. */
async function survey({ connection: { access }, project }: Moving): Promise<readonly NodeSurvey[] | string> {
  if (!access.server.startsWith('https:')) return 'the server is not an https:// address'
  const request = controlRoutes.dockerSurvey.request({ query: { project: project.name }, timeoutMs: surveyTimeoutMs })
  try {
    return await remoteRequest(access, request)
  } catch (error) {
    if (commandForbidden.is(error)) return 'only an administrator can see them'
    if (noRemoteCommands.is(error)) return 'the cluster runs an older Shoal or another Kubernetes'
    if (requestRefused.is(error) && error.details.code === memberStartsCode) return 'the node is starting'
    throw error
  }
}

/** Says what could not be checked. Throws SHOAL_DOCKER_DATA_UNCHECKED if a copy was asked for. */
async function firstSurvey(moving: Moving, claims: readonly string[]): Promise<readonly NodeSurvey[]> {
  const { context, flags, conversion } = moving
  const answer = await survey(moving)
  const surveys = typeof answer === 'string' ? [] : answer
  const nodes = new Set(claims.flatMap((claim) => nodesFor(mountsOfClaim(conversion.objects, claim), surveys)))
  const failures = [...nodes].flatMap(({ node, failure }) => (failure === undefined ? [] : `${node}: ${failure}`))
  const reason = typeof answer === 'string' ? answer : failures.join('; ')
  if (reason === '' || claims.length === 0 || flags.copyDockerVolumes === false) return surveys
  if (flags.copyDockerVolumes === true) throw dockerDataUnchecked.make({ reason })
  context.err(`note: Docker's volumes were not checked for data of this project (${reason})`)
  return surveys
}

/** Undefined if the data is missing, or this user cannot read it. */
async function measureIfPossible({ connection }: Moving, source: DataSource): Promise<FolderMeasure | undefined> {
  if (source.node !== undefined) {
    const query = { node: source.node, folder: source.path }
    const request = controlRoutes.dockerFolder.request({ query, timeoutMs: measureTimeoutMs })
    return (await remoteRequest(connection.access, request)).measure
  }
  return measureLocal(source).catch((error: unknown) => {
    if (!dataUnreadable.is(error)) throw error
    return undefined
  })
}

async function measure(moving: Moving, source: DataSource): Promise<FolderMeasure> {
  const found = source.node === undefined ? await measureLocal(source) : await measureIfPossible(moving, source)
  if (found === undefined) throw dataNotCopied.make({ source: source.title, reason: 'its folder is gone' })
  return found
}

async function checkUnused(moving: Moving, source: DataSource): Promise<void> {
  const { context, project } = moving
  const writersOnNode = async (): Promise<readonly string[]> => {
    const answer = await survey(moving)
    const own = typeof answer === 'string' ? undefined : answer.find(({ node }) => node === source.node)
    if (own?.survey !== undefined) return dockerWriters(own.survey, source.path, project.name)
    throw dataNotCopied.make({ source: source.title, reason: own?.failure ?? 'its node does not answer' })
  }
  const containers =
    source.node === undefined
      ? await localWriters(source.path, project.folder, context.environment)
      : await writersOnNode()
  if (containers.length > 0) throw dataInUse.make({ source: source.title, containers })
}

const addressOf = ({ node = hostname(), path }: DataSource): string => `${node}:${path}`

/** Whether the command runs on that node, in the folder that Docker binds. A clone elsewhere may have the same path. */
async function isSameFolder(moving: Moving, local: LocalData | undefined, docker: DataSource): Promise<boolean> {
  if (local?.path !== docker.path) return false
  const here = await measureIfPossible(moving, local)
  // A preview is made while the containers still write, so two measures would differ.
  if (here === undefined || moving.flags.diff === true) return here !== undefined
  await checkUnused(moving, docker)
  return here.changedMs === (await measure(moving, docker)).changedMs
}

/** Whether to copy; undefined if the person has chosen neither. */
async function askToCopy({ context, flags, project }: Moving): Promise<boolean | undefined> {
  if (flags.copyDockerVolumes === true || flags.yes === true) return true
  if (!isAttended(context)) throw dockerDataFound.make({ project: project.name })
  const terminal = createInterface({ input: process.stdin, output: process.stdout })
  const question = terminal.question('Type copy to copy this data, or skip to start without it: ')
  const answer = (await question.finally(() => terminal.close())).trim()
  return answer === 'copy' || answer === 'skip' ? answer === 'copy' : undefined
}

/** The volumes that were filled by a copy, and that no service has been using. Their source may be in use again. */
function idleCopies({ conversion, converting: { live = [], claims } }: Moving): readonly ProjectObject[] {
  const started = live.filter((object) => !isStopped(object))
  const isIdle = (name: string): boolean =>
    mountsOfClaim(conversion.objects, name).length > 0 && mountsOfClaim(started, name).length === 0
  return live
    .filter(isVolume)
    .filter(({ metadata: { name, annotations = {} } }) => dataFromAnnotation in annotations && claims?.has(name))
    .filter(({ metadata }) => isIdle(metadata.name))
}

/** A concern if the source of a volume was written after its copy, as after a return to Docker. */
async function staleConcern(
  moving: Moving,
  { metadata: { name: claim, annotations = {} } }: ProjectObject,
  local: readonly LocalData[],
  surveys: readonly NodeSurvey[],
): Promise<readonly Concern[]> {
  const address = annotations[dataFromAnnotation] ?? ''
  const onNodes = surveys
    .filter(({ survey: answer }) => answer !== undefined)
    .map(({ node }) => ({ claim, node, title: address, path: address.slice(node.length + 1) }))
  const [source, onNode] = [...local, ...onNodes].filter((each) => addressOf(each) === address)
  if (source === undefined) return []
  const now = (await measureIfPossible(moving, source)) ?? (onNode && (await measureIfPossible(moving, onNode)))
  if (now === undefined || String(now.changedMs) === annotations[dataChangedAnnotation]) return []
  const deletion = `shoal volume delete ${moving.conversion.namespace}/${claim}`
  const lines = [
    `warning: ${source.title} has changed since it was copied, and the volume ${claim} lacks these changes`,
    `The volume is not overwritten. To copy again, run \`shoal undeploy\` and \`${deletion}\` first.`,
  ]
  return [{ lines, asks: 'everybody' }]
}

/** What a deployment finds before it asks anything. */
interface Found {
  /** All data folders of the project. */
  readonly local: readonly LocalData[]
  /** Those that have files for a new volume. */
  readonly fresh: readonly LocalData[]
  readonly offered: readonly DataSource[]
  readonly surveys: readonly NodeSurvey[]
}

async function find(moving: Moving): Promise<Found> {
  const { flags, project, converting, conversion } = moving
  const { objects } = conversion
  const names = objects.filter(isVolume).map(({ metadata }) => metadata.name)
  const absent = names.filter((name) => converting.claims?.has(name) !== true)
  const imported = importsIn(objects).map(({ claim }) => claim)
  const claims = absent.filter((name) => !imported.includes(name) && mountsOfClaim(objects, name).length > 0)
  const taken = takenFolders(objects, converting.live ?? [], absent)
  const isAffected = claims.length + taken.length + idleCopies(moving).length > 0
  const surveys = isAffected ? await firstSurvey(moving, claims) : []
  if (flags.diff !== true) for (const folder of taken) checkTakenFolder(folder, surveys, project.name)
  const local = dataFolders(project, converting)
  const fresh = local.filter(({ claim, way }) => claims.includes(claim) && way !== 'nothing')
  const offered: DataSource[] = []
  for (const claim of flags.copyDockerVolumes === false ? [] : claims) {
    const source = dockerSource(project, objects, claim, surveys)
    const own = fresh.find((each) => each.claim === claim)
    if (source !== undefined && !(await isSameFolder(moving, own, source))) offered.push(source)
  }
  return { local, fresh, offered, surveys }
}

const besides = (local: readonly LocalData[], chosen: readonly DataSource[]): readonly LocalData[] =>
  local.filter(({ claim }) => !chosen.some((source) => source.claim === claim))

const isCopied = ({ way }: LocalData): boolean => way === 'copy'

/** The lines of `--diff`. */
export async function previewCopies(moving: Moving): Promise<readonly string[]> {
  const { fresh, offered } = await find(moving)
  const sources = [...offered, ...besides(fresh, offered).filter(isCopied)]
  return sources.map(({ title, claim }) => `+ a copy of ${title} in the volume ${claim}`)
}

/** The copies to make. Undefined if the person does not want to go on. Throws what deploy/data/errors.ts declares. */
export async function chooseCopies(moving: Moving): Promise<PlanCopies | undefined> {
  const { context, flags, connection, converting, conversion } = moving
  const { local, fresh, offered, surveys } = await find(moving)
  const concerns: Concern[] = []
  for (const claim of idleCopies(moving)) concerns.push(...(await staleConcern(moving, claim, local, surveys)))
  if (!(await mayGoOn(context, flags, concerns, 'deploy', conversion.namespace))) return undefined
  for (const { title, claim } of offered) context.err(`found ${title}, with data for the new volume ${claim}`)
  const copiesDocker = offered.length > 0 && (await askToCopy(moving))
  if (copiesDocker === undefined) return undefined
  const fromDocker = copiesDocker ? offered : []
  const fromHere = besides(fresh, fromDocker)
  for (const source of [...fromDocker, ...fromHere]) await checkUnused(moving, source)
  for (const source of fromHere) await measureLocal(source)
  const sources = [...fromDocker, ...fromHere.filter(isCopied)]
  for (const { claim, title } of sources)
    if (mountsOfClaim(converting.live ?? [], claim).some(({ pod }) => pod.restartPolicy !== 'Never'))
      throw volumeAwaited.make({ claim, source: title })
  const copies: DataCopies = {
    sources,
    addressOf,
    sizeText,
    checkUnused: (source) => checkUnused(moving, source),
    measure: (source) => measure(moving, source),
    exec: async (...args) => (await import('../streams/wrapper.ts')).execCommand(connection.access, ...args),
  }
  return (wanted, live) => planCopies(copies, wanted, live)
}
