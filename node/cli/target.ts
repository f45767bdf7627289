// How a verb reaches a daemon of the selected cluster (remote/selection.ts): by a socket if one is on this machine, and
// otherwise through the API, with the user's kubeconfig.
import { dirname, join, resolve } from 'node:path'
import type { ControlRequest } from '../control/route.ts'
import { controlRoutes } from '../control/routes.ts'
import { askAny, responds } from './asking.ts'
import {
  badArgument, badKubeconfig, clusterStopped, daemonStarts, daemonUnreachable, requestRefused,
} from './errors.ts'
import { type KubeconfigAccess, parseKubeconfig, readKubeconfigs } from './kubeconfig.ts'
import { machineLayout, yardLayout } from './machines/layout.ts'
import { readYardConfig, yardRuns } from './machines/yard-process.ts'
import { kubeconfigsOf, readAccess } from './remote/access.ts'
import { clusterOutOfReach, noCluster, onMachineOnly } from './remote/errors.ts'
import { withServingNode } from './remote/failover.ts'
import type { TargetFlags } from './remote/flags.ts'
import { rememberServers } from './remote/known-servers.ts'
import { remoteRequest } from './remote/request.ts'
import { authorityIn, hasOwnDaemon, machineDirectory } from './remote/selection.ts'
import { reportTransfer } from './remote/transfer.ts'
import { isOnItsWay } from './service.ts'
import { type CliContext, givenFlags } from './verb.ts'

const machineSocket = join(machineDirectory, 'shoal.sock')

/** Whether a command goes through a kubeconfig. A cluster on this machine is reached by its socket instead. */
export function isRemote(context: CliContext, flags: TargetFlags, isPeer = hasOwnDaemon()): boolean {
  const [local] = givenFlags(flags, ['dataDir', 'peer'])
  const [remote] = givenFlags(flags, ['kubeconfig', 'context', 'server'])
  if (local !== undefined && remote !== undefined) throw badArgument.make({ argument: `${local} ${remote}`, expected: 'only one of the two' })
  if (remote !== undefined) return true
  if (local !== undefined || flags.home !== undefined || isPeer || yardRuns(context.home)) return false
  const [file] = kubeconfigsOf(context, flags)
  // That of a stopped `shoal up` leads nowhere, and the socket's error says why.
  return file !== undefined && resolve(file) !== resolve(yardLayout(context.home).kubeconfig)
}

/** For verbs whose --server is an address to print: it is connected to only by a command that is remote anyway. */
export function withPrintedServer(context: CliContext, flags: TargetFlags): TargetFlags {
  const others = { ...flags, server: undefined }
  return isRemote(context, others) ? flags : others
}

/** Throws SHOAL_ON_MACHINE_ONLY if the command would go through a kubeconfig. `hint` says what to do from there. */
export function requireOwnMachine(context: CliContext, flags: TargetFlags, command: string, hint: string): void {
  if (isRemote(context, flags)) throw onMachineOnly.make({ command, hint })
}

/** By the flags of a running command, which stays with its cluster if the current context is switched meanwhile. */
const targets = new WeakMap<TargetFlags, Promise<KubeconfigAccess | undefined>>()

/** Finds the command's cluster, and names it. Answers the way through the API; undefined for a socket. */
export function findTarget(context: CliContext, flags: TargetFlags): Promise<KubeconfigAccess | undefined> {
  const target = targets.get(flags) ?? readTarget(context, flags)
  targets.set(flags, target)
  return target
}

async function readTarget(context: CliContext, flags: TargetFlags): Promise<KubeconfigAccess | undefined> {
  if (!isRemote(context, flags)) {
    nameLocalCluster(context, flags)
    return undefined
  }
  const files = kubeconfigsOf(context, flags)
  if (files.length === 0) throw badArgument.make({ argument: '--server', expected: 'a kubeconfig as well' })
  return readAccess(context, flags, files)
}

function nameLocalCluster(context: CliContext, flags: TargetFlags): void {
  const directory = flags.dataDir
  if (directory !== undefined) context.nameCluster?.(`this machine's (${directory})`)
  else if (yardRuns(context.home)) context.nameCluster?.(`shoal up (${context.home})`)
  else if (hasOwnDaemon()) context.nameCluster?.(`this machine's (${machineDirectory})`)
}

/** Whether nobody has answered, as while a daemon restarts. */
export const isUnanswered = (error: unknown): boolean => daemonUnreachable.is(error) || daemonStarts.is(error) || clusterOutOfReach.is(error)

/** Sockets to try, best first. */
export function sockets(context: CliContext, flags: TargetFlags): readonly string[] {
  const dataDirectory = flags.dataDir
  if (dataDirectory !== undefined) return [join(dataDirectory, 'shoal.sock')]
  const config = readYardConfig(context.home)
  if (config !== undefined && yardRuns(context.home)) {
    const numbers = flags.peer !== undefined ? [Number(flags.peer)] : Array.from({ length: config.peers }, (_, i) => i + 1)
    return numbers.map((number) => machineLayout(config.home, config.subnet, number).socket)
  }
  return [machineSocket]
}

const firstWordMs = 2_000
const wordEveryMs = 10_000

/** Tells a person who waits that something is being done; answers how to end that. Scripts are told nothing. */
export function sayWhileWaiting({ err, isWatched }: Pick<CliContext, 'err' | 'isWatched'>): () => void {
  if (isWatched !== true) return () => undefined
  const startMs = performance.now()
  const say = (): void => {
    err(`waiting for the daemon, ${Math.round((performance.now() - startMs) / 1000)} s so far`)
    timer = setTimeout(say, wordEveryMs)
  }
  let timer = setTimeout(say, firstWordMs)
  return () => clearTimeout(timer)
}

/** Runs `send`, and shows a person who waits how far it is. */
async function withProgress<Answer>(context: CliContext, request: ControlRequest<Answer>, send: (request: ControlRequest<Answer>) => Promise<Answer>): Promise<Answer> {
  let isMoving = false
  const onSocket: ControlRequest['onSocket'] = (socket) => {
    const print = (line: string): void => {
      isMoving = true
      context.err(line)
    }
    if (context.isWatched === true) reportTransfer(socket, print, request.sizeBytes)
  }
  const unlessMoving = (line: string): void => {
    if (!isMoving) context.err(line)
    isMoving = false
  }
  const end = sayWhileWaiting({ ...context, err: unlessMoving })
  try {
    return await send({ timeoutMs: 30_000, onSocket, ...request })
  } finally {
    end()
  }
}

/** Asks the command's cluster, over a socket or through the API. */
export async function askDaemon<Answer = unknown>(context: CliContext, flags: TargetFlags, request: ControlRequest<Answer>): Promise<Answer> {
  const access = await findTarget(context, flags)
  if (access === undefined) return askSocket(context, flags, request)
  try {
    return await withProgress(context, request, (whole) => remoteRequest(access, whole))
  } catch (error) {
    if (!clusterOutOfReach.is(error) || access.otherServers === undefined) throw error
    // The node has failed since the command began. Later requests go to another, and this one too if it only reads.
    const other = await withServingNode(context, access)
    targets.set(flags, Promise.resolve(other))
    if (other.server === access.server || (request.method ?? 'GET') !== 'GET') throw error
    return withProgress(context, request, (whole) => remoteRequest(other, whole))
  }
}

/** The user's kubeconfig, if it is of the same cluster as the daemon in this folder. */
async function kubeconfigBeside(context: CliContext, directory: string): Promise<KubeconfigAccess | undefined> {
  const authority = authorityIn(directory)
  if (authority === undefined) return undefined
  try {
    const access = await readKubeconfigs(kubeconfigsOf(context, {}))
    return access.ca.trim() === authority.trim() ? access : undefined
  } catch (error) {
    if (badKubeconfig.is(error)) return undefined
    throw error
  }
}

/**
 * For commands that any node can answer. If this machine's daemon does not respond, and the user has a kubeconfig of
 * its cluster, the command goes on through that. Flags that name a daemon or a server rule this out.
 */
export async function avoidSilentDaemon(
  context: CliContext,
  flags: TargetFlags,
  socket = machineSocket,
): Promise<void> {
  const named = givenFlags(flags, ['dataDir', 'peer', 'home', 'kubeconfig', 'context', 'server'])
  if (named.length > 0 || yardRuns(context.home)) return
  const access = await kubeconfigBeside(context, dirname(socket))
  if (access === undefined || (await responds(socket))) return
  context.err("this machine's daemon does not respond, or is unhealthy; using your kubeconfig")
  targets.set(flags, withServingNode(context, access))
}

/** Remembers the nodes of the command's cluster for the text of a new kubeconfig, if the daemon can tell them now. */
export async function rememberNodes(context: CliContext, flags: TargetFlags, kubeconfig: string): Promise<void> {
  try {
    const { ca } = await parseKubeconfig(kubeconfig, 'of this machine')
    const { peers } = await askDaemon(context, flags, controlRoutes.status.request({ timeoutMs: 3_000 }))
    rememberServers(context.environment, ca, peers)
  } catch (error) {
    if (!isUnanswered(error) && !requestRefused.is(error) && !badKubeconfig.is(error)) throw error
  }
}

/** Asks the first daemon on this machine that answers and can do it. */
export async function askSocket<Answer = unknown>(context: CliContext, flags: TargetFlags, request: ControlRequest<Answer>): Promise<Answer> {
  nameLocalCluster(context, flags)
  try {
    return await withProgress(context, request, (whole) => askAny(sockets(context, flags), whole))
  } catch (failure) {
    throw await explained(context, failure)
  }
}

/** Why nobody answers, where this machine knows more of it than its socket says. */
async function explained(context: CliContext, failure: unknown): Promise<unknown> {
  if (!daemonUnreachable.is(failure) || failure.details.socket !== machineSocket) return failure
  // systemd calls a service started before its daemon can answer.
  if (await isOnItsWay()) return daemonStarts.make({}, failure)
  // After `shoal down` people mean that cluster, unless the machine has a daemon of its own.
  if (readYardConfig(context.home) !== undefined) return clusterStopped.make({ home: context.home }, failure)
  return hasOwnDaemon() || kubeconfigsOf(context, {}).length > 0 ? failure : noCluster.make({}, failure)
}
