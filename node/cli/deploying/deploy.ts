// `shoal deploy`, step by step: read the project, refuse what can be refused before anything is built, build, deploy,
// and say where it is. Progress and warnings go to standard error; standard output has the addresses, or the YAML of
// --dry-run.
import { persistentVolumeClaims, pods } from '../../client/resource-types.ts'
import { findingText } from '../../deploy/compose/errors.ts'
import { convert } from '../../deploy/convert/convert.ts'
import { podSpecOf } from '../../deploy/convert/live.ts'
import { offeredRoutes } from '../../deploy/convert/network/sites.ts'
import { selectServices, withDependencies, withFollowed } from '../../deploy/convert/selection.ts'
import { importsIn } from '../../deploy/convert/storage/imports.ts'
import type { Conversion, ConvertOptions, ProjectObject } from '../../deploy/convert/types.ts'
import { examineDatabases, refuseCertainHarm } from '../../deploy/databases/checking.ts'
import { databaseFindings } from '../../deploy/databases/findings.ts'
import { recorder } from '../../deploy/history/recording.ts'
import { readRecord } from '../../deploy/history/store.ts'
import { findBuilders, namesRemoteDocker } from '../../deploy/images/builder.ts'
import { checkAnnotations, lostAnnotations } from '../../deploy/rollout/annotations.ts'
import {
  deploy,
  type Deployed,
  type DeployOptions,
  type PlanCopies,
  previewDeployment,
} from '../../deploy/rollout/deploy.ts'
import { servicesUnwell } from '../../deploy/rollout/errors.ts'
import { unfilledClaims } from '../../deploy/rollout/importing.ts'
import { hostsOf, isWorkload, keyOf, pathsOf, serviceOf } from '../../deploy/rollout/kinds.ts'
import { checkHosts, readOtherWriters, writersIn } from '../../deploy/rollout/other-projects.ts'
import { readOwn } from '../../deploy/rollout/ownership.ts'
import { checkWriters } from '../../deploy/rollout/single-writer.ts'
import { isStopped } from '../../deploy/rollout/stopping.ts'
import { readUnfinished } from '../../deploy/rollout/unfinished.ts'
import type { ProjectSource } from '../../objects/pods/project-record.ts'
import { dataPathsOf } from '../../objects/volumes/data-paths.ts'
import { keepCompiledCode } from '../../platform/linked/kept-code.ts'
import { ensureAccount } from '../acme/account.ts'
import { badArgument } from '../errors.ts'
import { fixAllow } from './fixed-allow.ts'
import type { CliContext } from '../verb.ts'
import { adviceText, fetchAdvice } from '../why/advice.ts'
import { addressesOf, notesOf } from './addresses.ts'
import { checkSidecars, comeBackWarnings, isOlderCluster, lacksDockerDefaults } from './checks.ts'
import { concernsOf, mayGoOn } from './concerns.ts'
import { type Connection, withConnection } from './connection.ts'
import { databaseConcern, dataConcerns } from './data-concerns.ts'
import { readEntrances } from './entrances.ts'
import { chooseCopies, type Moving, previewCopies } from './existing-data.ts'
import type { DeployFlags } from './flags.ts'
import { guessedPortNotes } from './guessed-ports.ts'
import { checkHostsStay, hostFlagsIn, hostFlagsText, withHostFlags } from './host-flags.ts'
import { checkPullFlag, obtainImages } from './images.ts'
import { chooseRoutes, previewRoutes, readOtherServices } from './label-routes.ts'
import { manifestsOf } from './manifests.ts'
import { callersEnvironment, requestedOptions } from './request.ts'
import { deployedAsImage, remarksOf, requestedSubject, type Subject } from './subject.ts'
import { deployDeps, timeoutMsOf, untilInterrupted } from './watching.ts'

/** One run of the command. The environment of its context is the caller's. */
interface Run extends Subject {
  readonly context: CliContext
  readonly flags: DeployFlags
  readonly remarks: ReturnType<typeof remarksOf>
  readonly converting: ConvertOptions
  readonly deploying: DeployOptions
}

const olderClusterWarning =
  'warning: this cluster runs an older Shoal or another Kubernetes, which opens no published port on its machines and gets no certificates; see `shoal upgrade`'

/** Prints the warnings of a conversion, except those that were printed for an earlier one. */
function warn({ err }: CliContext, { warnings }: Conversion, earlier?: Conversion): void {
  const printed = new Set(earlier?.warnings.map(findingText))
  for (const text of warnings.map(findingText)) if (!printed.has(text)) err(`warning: ${text}`)
}

async function warnOfOlderNodes({ err }: CliContext, { client }: Connection, conversion: Conversion): Promise<void> {
  const { namespace, ignoredByOlderNodes = [] } = conversion
  if (ignoredByOlderNodes.length === 0 || !(await lacksDockerDefaults(client, namespace))) return
  for (const finding of ignoredByOlderNodes) err(`warning: ${findingText(finding)}`)
}

function printManifests({ context, flags, project, services, converting }: Run): void {
  const routes = previewRoutes(context, flags, offeredRoutes(project, converting))
  const whole = convert(project, { ...converting, routes })
  const selected = services === undefined || flags.deps === false ? services : withDependencies(whole, services, [])
  const conversion = selectServices(whole, selected, [])
  warn(context, conversion)
  const unbuilt = conversion.builds.flatMap(({ services }) => services)
  if (unbuilt.length > 0)
    context.err(`nothing is built, so these have a placeholder for their image: ${unbuilt.join(', ')}`)
  context.out(manifestsOf(conversion.objects))
}

function volumeNotes(namespace: string, { unusedVolumes }: Deployed): readonly string[] {
  if (unusedVolumes.length === 0) return []
  return [
    'Volumes that the project uses no more are kept. To delete them with their data: ' +
      `shoal volume delete ${unusedVolumes.map((name) => `${namespace}/${name}`).join(' ')}`,
  ]
}

/** The options of the command line, with what the cluster knows of earlier deployments. */
async function optionsAfter(
  { flags, converting }: Run,
  { client, say }: Connection,
  namespace: string,
  live: readonly ProjectObject[],
): Promise<ConvertOptions> {
  // External volumes are not among the project's objects.
  const { items } = await client.resource(persistentVolumeClaims).list({ namespace })
  const unfilled = new Set(unfilledClaims(live).map(({ metadata }) => metadata.name))
  const claims = new Set(items.map(({ metadata }) => metadata.name ?? '')).difference(unfilled)
  const fronts = live.filter((object) => pathsOf(object).includes('/'))
  const served = new Map(fronts.flatMap((object) => hostsOf(object).map((host) => [host, serviceOf(object)])))
  const last = flags.host === undefined ? hostFlagsIn(live) : undefined
  if (last === undefined) return { ...converting, claims, served }
  const kept = { hosts: last.hosts, port: converting.port ?? last.port }
  say(`with ${hostFlagsText(kept)}, as last time; --no-host removes it`)
  return { ...converting, ...kept, claims, served }
}

/** The folders that other projects write. The cluster is asked only if this project has such folders too. */
async function otherWritersOf(
  { context }: Run,
  { client }: Connection,
  { namespace, objects }: Conversion,
): Promise<ConvertOptions['otherWriters']> {
  const folders = new Set(objects.flatMap((object) => writersIn(object)).map(({ folder }) => folder))
  if (folders.size === 0 && importsIn(objects).length === 0) return []
  const writers = await readOtherWriters({ client, namespace })
  if (writers === undefined && folders.size > 0)
    context.err(`warning: you may not list other projects, so make sure that none writes ${[...folders].join(', ')}`)
  return writers
}

async function printDiff(moving: Moving): Promise<number> {
  const { context, connection, conversion } = moving
  const lines = [...(await previewDeployment(conversion, connection)), ...(await previewCopies(moving))]
  for (const line of lines) context.out(line)
  connection.say(lines.length === 0 ? `${conversion.namespace} is up to date` : 'nothing was changed')
  return 0
}

/** Only workloads count, since a deployment that has failed leaves its claims behind. */
function keepsData(object: ProjectObject): boolean {
  const spec = podSpecOf(object)
  return dataPathsOf(spec).length > 0 || (spec?.volumes ?? []).some((volume) => volume.persistentVolumeClaim)
}

async function rollOutAndReport(
  { context, services, remarks, deploying, data }: Run & { readonly data: PlanCopies },
  connection: Connection,
  conversion: Conversion,
  live: readonly ProjectObject[],
  signal: AbortSignal,
): Promise<number> {
  const { client, say } = connection
  const { namespace } = conversion
  const deps = { ...deployDeps(context, connection, signal), history: recorder(conversion, remarks), data }
  const deployed = await deploy(conversion, deps, deploying)
  await fixAllow(context, client, namespace)
  const entrances = await readEntrances(connection, conversion, live, signal)
  const subject = services === undefined ? namespace : `${namespace} (${services.join(', ')})`
  say(`${subject} ${deployed.hasChanged ? 'is deployed' : 'is up to date'}`)
  const left = new Set((await readOwn({ client, namespace }, conversion)).map(keyOf))
  const removed = live.filter((object) => !left.has(keyOf(object)))
  const { items: running } = await client.resource(pods).list({ namespace })
  for (const note of guessedPortNotes(running)) context.err(note)
  for (const note of [...volumeNotes(namespace, deployed), ...lostAnnotations(removed), ...notesOf(entrances)])
    context.err(note)
  for (const address of addressesOf(entrances)) context.out(address)
  const isFirstWithData = conversion.objects.some(keepsData) && !live.some(keepsData)
  if (isFirstWithData) for (const one of await fetchAdvice(context, client, namespace)) context.err(adviceText(one))
  keepCompiledCode()
  if (deployed.unwell.length > 0) throw servicesUnwell.make({ services: deployed.unwell })
  return 0
}

/** Services that are left alone still run with the flags of last time, so those stay on record. */
function recordedRemarks(
  { services, remarks }: Run,
  { inactive }: Conversion,
  live: readonly ProjectObject[],
  last: ProjectSource | undefined,
): Run['remarks'] {
  const leavesOthers = live.some((object) => isWorkload(object) && inactive.includes(serviceOf(object)))
  if (services === undefined || last === undefined || !leavesOthers) return remarks
  return { ...remarks, source: { ...remarks.source, settings: last.settings } }
}

async function deployTo(run: Run, connection: Connection, draft: Conversion): Promise<number> {
  const { context, flags, project, services } = run
  const { client, say, server } = connection
  const { namespace } = draft
  const isDiff = flags.diff === true
  say(isDiff ? `comparing ${namespace} with ${server}` : `deploying ${namespace} to ${server}`)
  // The builders answer while the cluster is read, unless ssh may prompt. A failure is reported when one is needed.
  const builders = namesRemoteDocker(context.environment) ? undefined : findBuilders(context.environment)
  void Promise.allSettled([builders])
  const live = await readOwn({ client, namespace }, draft)
  const started = live.filter((object) => !isStopped(object))
  const selected =
    services === undefined || flags.deps === false ? services : withDependencies(draft, services, started)
  const otherWriters = await otherWritersOf(run, connection, draft)
  const otherServices = await readOtherServices(client, project, namespace)
  const known = {
    ...(await optionsAfter(run, connection, namespace, live)),
    live,
    selected,
    otherWriters,
    otherServices,
  }
  const converting = { ...known, routes: await chooseRoutes(context, flags, offeredRoutes(project, known), live) }
  const whole = convert(project, converting)
  const unbuilt = selectServices(whole, selected, live)
  warn(context, unbuilt)
  for (const note of whole.notes ?? []) context.err(`note: ${findingText(note)}`)
  if (await isOlderCluster(client, namespace)) context.err(olderClusterWarning)
  for (const warning of await comeBackWarnings(client, unbuilt)) context.err(warning)
  if (selected !== undefined && flags.host !== undefined) checkHostsStay(whole, selected, live)
  await checkHosts(connection, unbuilt)
  await checkSidecars(client, namespace, unbuilt)
  checkAnnotations(unbuilt, live)
  checkWriters(whole, unbuilt, live)
  const checksDatabases = flags.databaseCheck !== false && !isDiff
  if (checksDatabases) refuseCertainHarm(databaseFindings(unbuilt.objects, live))
  const { source: last } = await readRecord({ client, namespace })
  const concerns = concernsOf({ ...run, draft, conversion: unbuilt, live, last, source: run.remarks.source })
  if (!(await mayGoOn(context, flags, concerns, 'deploy', namespace))) return 1
  if (isDiff && live.length === 0) return printDiff({ ...run, connection, converting, conversion: unbuilt })
  if (flags.backup === true && !isDiff)
    await (await import('../backups/running.ts')).backUpFirst(context, flags, live.some(keepsData))
  if (flags.email !== undefined && !isDiff) await ensureAccount(context, client, flags)
  return untilInterrupted(connection, async (signal) => {
    const wanted = selectServices(whole, withFollowed(project, selected), live)
    const built = await obtainImages({ ...run, converting, wanted, connection, builders, signal })
    if (built === undefined) return 1
    const final = withHostFlags(convert(project, { ...converting, ...built }), converting)
    const conversion = selectServices(final, selected, live)
    warn(context, conversion, unbuilt)
    await warnOfOlderNodes(context, connection, final)
    // Only now are the versions of images known, and the volumes that they declare.
    const lookup = { transport: client.transport, namespace, signal }
    const findings = await examineDatabases(lookup, conversion.objects, live)
    if (checksDatabases) refuseCertainHarm(findings)
    const unfinished = await readUnfinished({ client, namespace })
    const aboutData = [...dataConcerns(conversion, live, unfinished), ...findings.map(databaseConcern)]
    if (!(await mayGoOn(context, flags, aboutData, 'deploy', namespace))) return 1
    const moving = { ...run, connection, converting, conversion }
    if (isDiff) return printDiff(moving)
    const data = await chooseCopies(moving)
    if (data === undefined) return 1
    const remarks = recordedRemarks(run, conversion, live, last)
    return rollOutAndReport({ ...run, remarks, data }, connection, conversion, live, signal)
  })
}

/** Answers the exit status. The arguments are an image, or a folder, or services, or a folder and its services. */
export async function runDeploy(
  given: CliContext,
  argument: string | readonly string[] | undefined,
  flags: DeployFlags,
): Promise<number> {
  const context = { ...given, environment: callersEnvironment(given.environment) }
  if (flags.diff === true && flags.dryRun === true)
    throw badArgument.make({ argument: '--diff', expected: 'either --diff or --dry-run; --diff alone changes nothing' })
  checkPullFlag(flags, [argument ?? []].flat())
  const deploying = { timeoutMs: timeoutMsOf(flags), goesBack: flags.rollback !== false }
  const converting = requestedOptions(context.environment, flags)
  const runOf = (subject: Subject): Run => {
    return { ...subject, context, flags, converting, deploying, remarks: remarksOf(subject, flags) }
  }
  const run = runOf(requestedSubject(context, [argument ?? []].flat(), flags))
  if (flags.dryRun === true) {
    printManifests(run)
    return 0
  }
  // Which hosts of the labels are served depends on what the cluster has.
  const draft = convert(run.project, { ...converting, routes: new Map() })
  return withConnection(context, flags, async (connection) => {
    const image = await deployedAsImage(connection, run)
    if (image === undefined) return deployTo(run, connection, draft)
    return deployTo(runOf(image), connection, convert(image.project, converting))
  })
}
