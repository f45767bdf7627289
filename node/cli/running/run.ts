// `shoal run`: a command in a new container with the image, variables and volumes of a deployed service.
import { randomBytes } from 'node:crypto'
import { Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { ApiError } from '../../client/errors.ts'
import { literal } from '../../deploy/convert/environment.ts'
import { recordedConfig } from '../../deploy/convert/image-record.ts'
import { podSpecOf } from '../../deploy/convert/live.ts'
import { objectName } from '../../deploy/convert/names.ts'
import { sidecarOf } from '../../deploy/convert/sidecars/views.ts'
import type { WorkloadObject } from '../../deploy/convert/types.ts'
import { startServices, stoppedDependencies } from '../../deploy/operating/lifecycle.ts'
import { oneOffJob, type VolumeAccess } from '../../deploy/operating/one-off-job.ts'
import {
  containerOf,
  containerStatusOf,
  findService,
  isRunning,
  readPods,
  readServices,
} from '../../deploy/operating/services.ts'
import { volumeAccessOf } from '../../deploy/operating/writers.ts'
import { serviceOf } from '../../deploy/rollout/kinds.ts'
import { asJson } from '../../deploy/rollout/plan.ts'
import type { ImageConfig } from '../../images/model/config.ts'
import { lookupName } from '../../images/model/lookup.ts'
import { imagesPath } from '../../images/model/upload.ts'
import { has, objectIn, stringsIn } from '../../objects/access.ts'
import type { Job } from '../../objects/generated/batch-v1.ts'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { untilInterrupted } from '../deploying/watching.ts'
import { flagUnsupported } from '../errors.ts'
import { openBody } from '../streams/dial.ts'
import { commandNotStarted, streamLost } from '../streams/errors.ts'
import { type CommandStreams, remoteCommand, runtimeCause } from '../streams/remote-command.ts'
import {
  attachThroughGate,
  attachToEnd,
  isDroppedByShell,
  lacksShell,
  type Wrapper,
  wrapperCommand,
} from '../streams/wrapper.ts'
import type { CliContext } from '../verb.ts'
import { asUser, ownStreams } from './commands.ts'
import type { RunFlags } from './flags.ts'
import { applyChange } from './lifecycle.ts'
import { OneOffRun } from './one-off.ts'
import { type ProjectConnection, withProject } from './project.ts'
import { type RunRequest, runRequest } from './run-request.ts'

/** How long a container that has ended stays in `shoal ps --all`. */
const keptSeconds = 3_600
const interruptedStatus = 130

/** Without `command`, the entrypoint is the image's and is not known here. */
type Program = Pick<Container, 'command' | 'args'>

interface Plan {
  readonly request: RunRequest
  readonly flags: RunFlags
  readonly object: WorkloadObject
  readonly program: Program
  readonly volumes: VolumeAccess
  /** Undefined with --detach. */
  readonly streams: CommandStreams | undefined
}

/** For a service that was deployed without a record of its image. An older cluster refuses the question. */
async function lookUpConfig(
  { client, namespace }: ProjectConnection,
  image: string,
): Promise<Pick<ImageConfig, 'entrypoint' | 'command'> | undefined> {
  try {
    const request = {
      method: 'POST',
      path: `${imagesPath(namespace)}/${lookupName}`,
      body: { image, pull: false },
    } as const
    const config = objectIn(asJson(await client.transport.send(request)), 'config')
    return has(config, 'entrypoint')
      ? { entrypoint: stringsIn(config, 'entrypoint'), command: stringsIn(config, 'command') }
      : undefined
  } catch (error) {
    if (error instanceof ApiError) return undefined
    throw error
  }
}

async function programOf(
  project: ProjectConnection,
  object: WorkloadObject,
  { entrypoint, command }: RunRequest,
): Promise<Program> {
  if (entrypoint !== undefined) return { command: [...entrypoint, ...command].map(literal) }
  const own = podSpecOf(object)?.containers[0]
  const args = command.length > 0 ? command.map(literal) : own?.args
  if (own?.command !== undefined) return { command: own.command, args }
  const config = recordedConfig(object) ?? (await lookUpConfig(project, own?.image ?? ''))
  if (config?.entrypoint === undefined) return { args }
  return { command: [...config.entrypoint.map(literal), ...(args ?? config.command?.map(literal) ?? [])] }
}

/** Sets the variables again that a shell may have dropped. The kubelet fills in their values. */
function restoringVariables({ object, request }: Plan): readonly string[] {
  const own = podSpecOf(object)?.containers[0]?.env ?? []
  const names = [...own.map(({ name }) => name), ...request.variables.keys()].filter(isDroppedByShell)
  return names.length === 0 ? [] : ['env', '--', ...names.map((name) => `${name}=$(${name})`)]
}

function jobOf(plan: Plan, wrapper: Wrapper | undefined): Job {
  const { request, flags, object, program, volumes, streams } = plan
  const shells = [
    ...(wrapper === undefined ? [] : wrapperCommand(wrapper)),
    ...(request.userName === undefined ? [] : asUser(request.userName)),
  ]
  const prefix = shells.length === 0 ? [] : [...shells.map(literal), ...restoringVariables(plan)]
  const stdin = wrapper !== undefined || streams?.stdin !== undefined
  const name = flags.name
  return oneOffJob(object, {
    name: name === undefined ? `${serviceOf(object)}-run-${randomBytes(3).toString('hex')}` : objectName(name),
    container: {
      command: program.command && [...prefix, ...program.command],
      args: program.args,
      stdin,
      stdinOnce: stdin,
      tty: stdin && streams?.tty === true,
      workingDir: flags.workdir,
      imagePullPolicy: request.imagePullPolicy,
    },
    variables: [...request.variables.keys()],
    annotations: request.annotations,
    security: request.security,
    volumes,
    // This command must still find the Pod, to tell whether it started.
    keptSeconds: flags.rm === true && streams === undefined ? 10 : keptSeconds,
  })
}

/** For a command that has started already. Its output comes from the log, so nothing is missed. */
async function joinLate(
  { access }: ProjectConnection,
  pod: Pod,
  { stdin, tty = false, signal }: CommandStreams,
): Promise<void> {
  const printLog = async (follow: boolean): Promise<void> => {
    const query = new URLSearchParams({ container: containerOf(pod), follow: String(follow) })
    const log = await openBody({ access, pod, subresource: 'log', query, signal })
    await pipeline(log, process.stdout, { end: false }).catch((error: unknown) => {
      throw streamLost.make({ pod: pod.metadata.name ?? '' }, error)
    })
  }
  if (stdin === undefined || !isRunning(pod)) return printLog(true)
  // The container may end at any moment. The caller learns of that from its status.
  const unlessEnded = (error: unknown): void => {
    if (!(error instanceof Error && /container not found|CONTAINER_EXITED|no running task/.test(error.message)))
      throw error
  }
  if (tty) {
    await printLog(false)
    process.stderr.write('If you see no prompt, press Enter.\n')
  }
  const stdout = tty ? process.stdout : new Writable({ write: (_bytes, _encoding, done) => done() })
  const attached = remoteCommand(access, pod, 'attach', { stdin, stdout, tty, signal }).catch(unlessEnded)
  await Promise.all([attached, tty ? undefined : printLog(true)])
}

async function runOnce(
  context: CliContext,
  project: ProjectConnection,
  plan: Plan,
  wrapper: Wrapper | undefined,
  signal: AbortSignal,
): Promise<number> {
  const run = await OneOffRun.create(project, jobOf(plan, wrapper), plan.request.variables, signal)
  let isKept = false
  try {
    const pod = await run.started()
    const { reason, message = '' } = containerStatusOf(pod)?.state?.terminated ?? {}
    if (reason === 'StartError') throw commandNotStarted.make({ pod: run.name, reason: runtimeCause(message) })
    if (plan.streams === undefined) {
      isKept = true
      context.out(pod.metadata.name ?? '')
      return 0
    }
    const streams = { ...plan.streams, signal }
    if (wrapper === 'run') {
      const status = await attachToEnd(project.access, pod, streams)
      isKept = plan.flags.rm !== true
      return status
    }
    if (wrapper === 'replaced') await attachThroughGate(project.access, pod, streams)
    else await joinLate(project, pod, streams)
    const end = await run.ended()
    if (end.reason === 'OOMKilled') context.err(`${run.name} ran out of memory.`)
    isKept = plan.flags.rm !== true
    return end.exitCode
  } catch (error) {
    if (signal.aborted) return interruptedStatus
    // A broken connection must not end a migration half-way.
    isKept = streamLost.is(error)
    throw error
  } finally {
    if (!isKept) await run.remove()
  }
}

async function carryOut(
  context: CliContext,
  project: ProjectConnection,
  plan: Plan,
  signal: AbortSignal,
): Promise<number> {
  if (plan.streams === undefined) return runOnce(context, project, plan, undefined, signal)
  const fromLog = (cause: string): Promise<number> => {
    if (plan.streams?.tty !== true)
      context.err(`warning: ${cause}, so the output comes from the log: it includes stderr, and binary data is damaged`)
    return runOnce(context, project, plan, undefined, signal)
  }
  if (plan.program.command === undefined) return fromLog("the image's entrypoint is unknown (--entrypoint sets one)")
  // A terminal needs its command in the foreground, and the /init of s6-overlay insists on being process 1.
  const wrapper = plan.streams.tty === true || plan.program.command[0] === '/init' ? 'replaced' : 'run'
  return runOnce(context, project, plan, wrapper, signal).catch((error: unknown) => {
    if (!lacksShell(error)) throw error
    return fromLog('the image has no sh')
  })
}

/** Answers the command's exit status. */
export function runRun(context: CliContext, args: readonly [string, ...string[]], flags: RunFlags): Promise<number> {
  const request = runRequest(context, args, flags)
  const { service, userName } = request
  const streams = flags.detach === true ? undefined : ownStreams(flags)
  return withProject(context, flags, async (project) => {
    const all = await readServices(project)
    const object = findService(project, all, service)
    const program = await programOf(project, object, request)
    if (userName !== undefined && program.command === undefined)
      throw flagUnsupported.make({
        flag: `--user ${userName}`,
        reason: "the image's entrypoint is unknown; give a number, or --entrypoint",
      })
    const stopped = flags.deps === false ? [] : await stoppedDependencies(project, all, object)
    if (stopped.length > 0) await applyChange(context, project, (session) => startServices(session, stopped, {}))
    const words = [...(request.entrypoint ?? []), ...request.command]
    const sidecar = sidecarOf(object)
    if (sidecar !== undefined) {
      const remedy = '`shoal exec` runs a command in that network'
      context.err(`This container is not in the network of ${sidecar}, and reaches only the project. ${remedy}.`)
    }
    // A shared Pod has the volumes of all its services, also of those that are stopped.
    const holder = sidecar === undefined ? object : findService(project, all, sidecar)
    const ownPods = (): Promise<readonly Pod[]> => readPods(project, [holder])
    const volumes = flags.shareVolumes === true ? 'shared' : await volumeAccessOf(object, words, ownPods)
    if (volumes === 'read-only')
      context.err(
        `The volumes are read-only here, since ${sidecar ?? service} is using them. ` +
          'To write, stop it first, or pass --share-volumes.',
      )
    const plan = { request, flags, object, program, volumes, streams }
    try {
      return await untilInterrupted(project, (signal) => carryOut(context, project, plan, signal))
    } finally {
      streams?.stdin?.destroy()
    }
  })
}
