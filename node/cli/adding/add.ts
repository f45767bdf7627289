// `shoal add` from start to end: logs in to all machines, looks at them, plans, packs what they lack, and only then
// changes them. So whatever can be refused is refused while nothing is changed.
import { lookup } from 'node:dns/promises'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import type { ShoalError } from '../../base/errors.ts'
import { daemonOptions } from '../../config/options.ts'
import { buildIn, installedPlace } from '../../platform/build.ts'
import { failureCode } from '../../platform/failures.ts'
import type { Progress } from '../progress.ts'
import { makeArchive } from './archive.ts'
import { carryOut, severalAtOnce } from './carry-out.ts'
import { checkNetwork } from './check-network.ts'
import type { Route } from './destination.ts'
import { addUnfinished } from './errors.ts'
import { fetchKubeconfig } from './fetch-kubeconfig.ts'
import { type Choice, chooseContext, type InvitingCluster, openCluster } from './known-cluster.ts'
import { type AskPassword, type Machine, openMachine } from './machine.ts'
import { type Found, needsLocal, type Plan, planAdd, type Processor } from './plan.ts'
import { localShell, type Shell, sshShell } from './shell.ts'
import { readSurvey } from './survey.ts'

/** What the user has asked for. */
export interface AddOptions {
  readonly hosts: readonly string[]
  readonly via: string | undefined
  /** The context of the cluster to join, if the user has named one. */
  readonly context: string | undefined
  /** The kubeconfigs in which to look for a cluster. */
  readonly knownFiles: readonly string[]
  /** Whether neither the cluster of this machine nor that of the kubeconfig is meant. */
  readonly ignoresLocal: boolean
  readonly asGuests: boolean
  /** Flags for `shoal init`, as words. */
  readonly initFlags: readonly string[]
  /** The file to merge the kubeconfig into; undefined if none is wanted. */
  readonly kubeconfig: string | undefined
  /** The project's folder. */
  readonly project: string
  /** The Node binary that runs this. */
  readonly node: string
  /** An empty folder that only this user can open; the caller removes it. */
  readonly work: string
}

/** How the command speaks with the user. */
export interface AddDeps {
  readonly progress: Progress
  readonly report: (error: ShoalError) => void
  /** Undefined without a terminal. */
  readonly askPassword: AskPassword | undefined
  readonly confirm: Choice['confirm']
}

/** A machine that has answered, and the way to it. */
interface Reached extends Found {
  readonly machine: Machine
}

/** None where the name has no IPv4 address, or means something to ssh alone. */
async function resolve(route: Route | undefined): Promise<readonly string[]> {
  if (route === undefined || route.isProxied) return []
  try {
    const found = await lookup(route.hostName, { family: 4, all: true })
    return found.map(({ address }) => address)
  } catch (error) {
    if (['ENOTFOUND', 'ENODATA', 'EAI_ADDRFAMILY'].includes(failureCode(error) ?? '')) return []
    throw error
  }
}

/** Logs in to the machines and looks at them. */
async function reach(
  shells: readonly Shell[],
  launcher: string,
  { askPassword, progress }: AddDeps,
): Promise<readonly Reached[]> {
  const opened = new Map<Shell, Machine>()
  const open = (shell: Shell): Promise<Machine> => openMachine(shell, launcher, askPassword)
  // One after the other where ssh and sudo may ask, so that it is clear whose question it is.
  if (askPassword !== undefined) for (const shell of shells) opened.set(shell, await open(shell))
  return severalAtOnce(shells, async (shell) => {
    const { host } = shell
    const machine = opened.get(shell) ?? (await open(shell))
    const survey = readSurvey(host, await machine.run({ name: 'survey' }))
    const route = await shell.route()
    progress.step(`${host}: ${survey.system} ${survey.release} on ${survey.architecture}`)
    return { host, machine, survey, route, resolved: await resolve(route) }
  })
}

/**
 * The machine on which this runs, if a peer may live on it. Only root can tell, so a mere laptop is not asked for a
 * password.
 */
async function reachLocal(project: string, deps: AddDeps): Promise<Reached | undefined> {
  const mayBePeer = [daemonOptions.dataDirectory.default, '/etc/default/shoal'].some((path) => existsSync(path))
  if (!mayBePeer) return undefined
  const [local] = await reach([localShell], join(project, 'shoal'), deps)
  return local
}

/** The cluster of the kubeconfig, if it is meant. `isUndecided` says that no machine has settled which cluster is. */
async function reachKnown(
  hosts: readonly Found[],
  isUndecided: boolean,
  { context, knownFiles: files, asGuests, initFlags }: AddOptions,
  { confirm, progress }: AddDeps,
): Promise<InvitingCluster | undefined> {
  const say = (line: string): void => progress.step(line)
  const hostAddresses = hosts.flatMap(({ route, resolved }) => [route?.hostName ?? '', ...resolved])
  // A guest among the hosts rules out a new cluster, but must not be what lets full peers into this one.
  const hasMember = hosts.some(({ survey }) => survey.membership !== undefined)
  const mayChoose = isUndecided && initFlags.length === 0 && (asGuests || !hasMember)
  const chosen = mayChoose ? await chooseContext({ files, hostAddresses, mustJoin: asGuests, confirm, say }) : context
  if (chosen === undefined) return undefined
  say(`adding to the cluster of the context ${chosen}`)
  return openCluster(files, chosen, asGuests)
}

async function packFor(
  plan: Plan,
  { project, node, work }: AddOptions,
  progress: Progress,
): Promise<ReadonlyMap<Processor, string>> {
  const archives = new Map<Processor, string>()
  for (const { needsArchive, processor } of plan.newcomers) {
    if (!needsArchive || archives.has(processor)) continue
    progress.step(`packing Shoal with Node for ${processor}`)
    archives.set(processor, await makeArchive({ project, node, processor, work }))
  }
  return archives
}

async function bringKubeconfig(
  inviter: Reached,
  fullPeers: readonly Found[],
  file: string,
  progress: Progress,
): Promise<void> {
  const routes = [inviter, ...fullPeers].flatMap(({ route }) => route ?? [])
  const { context, server, isReached } = await fetchKubeconfig(inviter.machine, routes, file)
  progress.step(`${context} is the current context of ${file}, with the server ${server}`)
  if (!isReached)
    progress.step(
      `${server} does not answer from here: open that port in the firewall, or forward it by ssh (docs/add.md)`,
    )
}

async function addThrough(shells: readonly Shell[], options: AddOptions, deps: AddDeps): Promise<void> {
  const { asGuests, initFlags, project, kubeconfig } = options
  const { progress, report } = deps
  const remote = await reach(shells, join(installedPlace, 'shoal'), deps)
  const hosts = remote.filter(({ host }) => options.hosts.includes(host))
  const via = remote.find(({ host }) => host === options.via)
  const isUndecided = needsLocal(hosts, via) && !options.ignoresLocal && options.context === undefined
  const local = isUndecided ? await reachLocal(project, deps) : undefined
  const known = await reachKnown(hosts, isUndecided && local?.survey.membership === undefined, options, deps)
  const { id: build } = required(await buildIn(project), 'the build of this copy')
  const plan = planAdd({ hosts, via, local, known, build, asGuests, initFlags })
  for (const { host, name } of plan.members) progress.step(`${host}: is in the cluster already, as ${name}`)
  const all = local === undefined ? remote : [...remote, local]
  const inviter = all.find(({ host }) => host === plan.inviter)
  if (initFlags.length > 0 && inviter?.survey.membership !== undefined)
    progress.step(`the cluster exists: ${initFlags.join(' ')} has no effect`)

  const archives = await packFor(plan, options, progress)
  const machines = new Map(all.map(({ host, machine }) => [host, machine]))
  const invite = known?.invite
  const failed = await carryOut(plan, { machines, invite, archives, build, asGuests, initFlags, progress, report })
  if (kubeconfig !== undefined && inviter !== undefined && !failed.includes(plan.inviter)) {
    const fullPeers = hosts.filter(
      ({ host, survey }) => survey.membership?.isFullPeer ?? (!asGuests && !failed.includes(host)),
    )
    await bringKubeconfig(inviter, fullPeers, kubeconfig, progress)
  }
  if (failed.length > 0) throw addUnfinished.make({ hosts: failed })
  await checkNetwork(
    hosts.map(({ machine }) => machine),
    progress,
  )
}

/**
 * Installs Shoal on the hosts and makes them members of one cluster. Throws SHOAL_BAD_ARGUMENT and the errors of
 * errors.ts.
 */
export async function add(options: AddOptions, deps: AddDeps): Promise<void> {
  const destinations = new Set([...options.hosts, ...(options.via === undefined ? [] : [options.via])])
  const mayAsk = deps.askPassword !== undefined
  const shells = [...destinations].map((destination, index) =>
    sshShell({ destination, controlSocket: join(options.work, `ssh-${index}`), mayAsk }),
  )
  try {
    await addThrough(shells, options, deps)
  } finally {
    await severalAtOnce(shells, (shell) => shell.close())
  }
}
