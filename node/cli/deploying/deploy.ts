// `shoal deploy`, step by step: read the project, refuse what can be refused before anything is built, build, deploy,
// and say where it is. Progress and warnings go to standard error; standard output has the addresses, or the YAML of
// --dry-run.
import { messageOf } from '../../base/errors.ts'
import { createClient } from '../../client/client.ts'
import { persistentVolumeClaims } from '../../client/resource-types.ts'
import { findingText } from '../../deploy/compose/errors.ts'
import type { Project } from '../../deploy/compose/types.ts'
import { convert } from '../../deploy/convert/convert.ts'
import type { Conversion, ConvertOptions, ProjectObject, Workload } from '../../deploy/convert/types.ts'
import { imageSender } from '../../deploy/images/sender.ts'
import { deploy, type Deployed, type DeployOptions } from '../../deploy/rollout/deploy.ts'
import { deployInterrupted, servicesUnwell } from '../../deploy/rollout/errors.ts'
import { hostsOf, isWorkload, serviceOf } from '../../deploy/rollout/kinds.ts'
import { readOwn } from '../../deploy/rollout/ownership.ts'
import { ensureAccount } from '../acme/account.ts'
import { confirmed } from '../confirming.ts'
import { type CliContext, type FlagLists, type Flags, integerFlag } from '../verb.ts'
import { whyLines } from '../why/lines.ts'
import { addressesOf, notesOf } from './addresses.ts'
import { sendImages } from './building.ts'
import { checkAnnotations, checkHosts, comeBackWarnings, isOlderCluster, lostAnnotations } from './checks.ts'
import { type Connection, withConnection } from './connection.ts'
import { readEntrances } from './entrances.ts'
import { hostFlagsIn, hostFlagsText, withHostFlags } from './host-flags.ts'
import { manifestsOf } from './manifests.ts'
import { callersEnvironment, requestedOptions, requestedProject } from './request.ts'

/** One run of the command. The environment of its context is the caller's. */
interface Run {
  readonly context: CliContext
  readonly flags: Flags
  readonly project: Project
  readonly converting: ConvertOptions
  readonly deploying: DeployOptions
}

const dayInSeconds = 86_400

const olderClusterWarning =
  'warning: this cluster runs an older Shoal or another Kubernetes, which opens no published port on its machines and gets no certificates; see `shoal upgrade`'

function warn({ err }: CliContext, { warnings }: Conversion): void {
  for (const finding of warnings) err(`warning: ${findingText(finding)}`)
}

function printManifests({ context, project, converting }: Run): void {
  const conversion = convert(project, converting)
  warn(context, conversion)
  const unbuilt = conversion.builds.flatMap(({ services }) => services)
  if (unbuilt.length > 0)
    context.err(`nothing is built, so these have a placeholder for their image: ${unbuilt.join(', ')}`)
  context.out(manifestsOf(conversion.objects))
}

/** Two folders of one name are one project to the cluster, and the second would remove all of the first. */
async function mayReplace(
  { context, flags }: Run,
  { namespace, workloads, inactive }: Conversion,
  live: readonly ProjectObject[],
): Promise<boolean> {
  const running = new Set(live.filter(isWorkload).map(serviceOf))
  const named = new Set([...workloads.map(({ name }) => name), ...inactive])
  if (running.size === 0 || !running.isDisjointFrom(named)) return true
  context.err(
    `The cluster has a project ${namespace} with other services, which would all be removed: ${[...running].join(', ')}.`,
  )
  context.err('If that is another application, give this one a name of its own with --project-name.')
  return confirmed(flags, 'deploy', namespace)
}

/** The first Ctrl-C asks `work` to end in good order; the second ends the process, as usual. */
async function untilInterrupted<T>({ say }: Connection, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interruption = new AbortController()
  const forget = (): void => void process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  const interrupt = (): void => {
    forget()
    say('interrupted; once more ends the command at once')
    interruption.abort()
  }
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  try {
    return await work(interruption.signal)
  } finally {
    forget()
  }
}

async function build(
  { context, flags, project }: Run,
  { transport, say }: Connection,
  conversion: Conversion,
  signal: AbortSignal,
): Promise<ConvertOptions> {
  const { environment, err } = context
  const builderOutput = flags['verbose'] === true ? err : undefined
  const sender = imageSender(
    { transport, environment, progress: say, builderOutput, warn: (line) => err(`warning: ${line}`), signal },
    conversion.namespace,
  )
  const neverPulled = project.services
    .filter(({ pullPolicy }) => pullPolicy === 'never')
    .flatMap(({ image }) => image ?? [])
  try {
    return await sendImages(sender, { ...conversion, neverPulled }, environment)
  } catch (error) {
    throw signal.aborted ? deployInterrupted.make({ aftermath: 'nothing was changed' }, error) : error
  }
}

/** An explanation that cannot be had must not keep the deployment from going back, so it is asked for once. */
async function explain(
  { err }: CliContext,
  { transport }: Connection,
  namespace: string,
  { object }: Workload,
): Promise<void> {
  const subject = { kind: object.kind, namespace, name: object.metadata.name }
  const lines = await whyLines(createClient(transport), subject).catch((error: unknown) => [
    `Why it fails cannot be told: ${messageOf(error)}`,
  ])
  for (const line of ['', ...lines, '']) err(line)
}

function volumeNotes(namespace: string, { unusedVolumes }: Deployed): readonly string[] {
  if (unusedVolumes.length === 0) return []
  return [
    `Volumes that the project uses no more are kept. To delete them with their data: kubectl delete pvc -n ${namespace} ${unusedVolumes.join(' ')}`,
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
  const claims = new Set(items.map(({ metadata }) => metadata.name ?? ''))
  const served = new Map(live.flatMap((object) => hostsOf(object).map((host) => [host, serviceOf(object)])))
  const last = flags['host'] === undefined ? hostFlagsIn(live) : undefined
  if (last === undefined) return { ...converting, claims, served }
  const kept = { hosts: last.hosts, port: converting.port ?? last.port }
  say(`with ${hostFlagsText(kept)}, as last time; --no-host ends that`)
  return { ...converting, ...kept, claims, served }
}

async function deployTo(run: Run, connection: Connection, draft: Conversion): Promise<number> {
  const { context, flags, project } = run
  const { client, say } = connection
  const { namespace } = draft
  say(`deploying ${namespace} to ${connection.server}`)
  const live = await readOwn({ client, namespace }, draft)
  const converting = await optionsAfter(run, connection, namespace, live)
  const unbuilt = convert(project, converting)
  warn(context, unbuilt)
  if (await isOlderCluster(client, namespace)) context.err(olderClusterWarning)
  for (const warning of await comeBackWarnings(client, unbuilt)) context.err(warning)
  await checkHosts(client, unbuilt)
  checkAnnotations(unbuilt, live)
  if (!(await mayReplace(run, unbuilt, live))) return 1
  if (flags['email'] !== undefined) await ensureAccount(context, client, flags)
  return untilInterrupted(connection, async (signal) => {
    const built = await build(run, connection, unbuilt, signal)
    const conversion = withHostFlags(convert(project, { ...converting, ...built }), converting)
    const deps = {
      ...connection,
      signal,
      explain: (workload: Workload) => explain(context, connection, namespace, workload),
    }
    const deployed = await deploy(conversion, deps, run.deploying)
    const entrances = await readEntrances(connection, conversion, live, signal)
    say(`${namespace} ${deployed.hasChanged ? 'is deployed' : 'is up to date'}`)
    const left = await readOwn({ client, namespace }, draft)
    const removed = live.filter(
      ({ metadata }) => !left.some((object) => object.kind === 'Ingress' && object.metadata.name === metadata.name),
    )
    for (const note of [...volumeNotes(namespace, deployed), ...lostAnnotations(removed), ...notesOf(entrances)])
      context.err(note)
    for (const address of addressesOf(entrances)) context.out(address)
    if (deployed.unwell.length > 0) throw servicesUnwell.make({ services: deployed.unwell })
    return 0
  })
}

/** Answers the exit status. `argument` is an image or a folder. */
export async function runDeploy(
  given: CliContext,
  argument: string | undefined,
  flags: Flags,
  lists: FlagLists,
): Promise<number> {
  const context = { ...given, environment: callersEnvironment(given.environment) }
  const timeoutMs =
    flags['timeout'] === undefined ? undefined : integerFlag(flags, 'timeout', 0, 1, dayInSeconds) * 1000
  const converting = requestedOptions(context.environment, flags, lists)
  const project = requestedProject(context.environment, argument, flags, lists)
  const run: Run = {
    context,
    flags,
    project,
    converting,
    deploying: { timeoutMs, goesBack: flags['rollback'] !== false },
  }
  if (flags['dry-run'] === true) {
    printManifests(run)
    return 0
  }
  const draft = convert(project, converting)
  return withConnection(context, flags, (connection) => deployTo(run, connection, draft))
}
