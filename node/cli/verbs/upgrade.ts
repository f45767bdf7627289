// shoal upgrade: another version for all machines of the cluster, one after the other or, of many, in batches. The
// peers do it by themselves; the command gives them the package and shows how far they are. It asks again and again,
// since the daemon that it asks is upgraded too.
import { createReadStream, existsSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { OtherProcessor, UpgradeStatus } from '../../base/control.ts'
import { messageOf } from '../../base/errors.ts'
import { fewMachines, namesByText, someOf } from '../../base/many.ts'
import { controlRoutes, type StartedUpgrade } from '../../control/routes.ts'
import { makeArchive } from '../adding/archive.ts'
import { badArgument, requestRefused, upgradeWentBack } from '../errors.ts'
import { firstLines } from '../machine-words.ts'
import { poll } from '../polling.ts'
import { lineProgress, type Progress, seldom } from '../progress.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { table } from '../table.ts'
import { askDaemon, findTarget, isUnanswered } from '../target.ts'
import { type CliContext, defineVerb } from '../verb.ts'
import { closedRoutesAt } from './web/ingress.ts'

/** A package may be large, and the disk slow. */
const sendTimeoutMs = 600_000
const lookEveryMs = 1_000
/** The asked daemon is silent while it is upgraded, and for no longer than that may take. */
const silentMostMs = 20 * 60_000

/** Of a large cluster the numbers are said at most so often. */
const countEveryMs = 10_000

type Standings = UpgradeStatus['machines']

const statusNow = async (context: CliContext, flags: TargetFlags): Promise<UpgradeStatus | undefined> =>
  (await askDaemon(context, flags, controlRoutes.upgradeStatus.request())).upgrade

/** Gives the peers a package. */
const sendFile = (context: CliContext, flags: TargetFlags, archive: string): Promise<StartedUpgrade> =>
  askDaemon(
    context,
    flags,
    controlRoutes.upgrade.request({
      openStream: () => Promise.resolve(createReadStream(archive)),
      sizeBytes: statSync(archive).size,
      timeoutMs: sendTimeoutMs,
    }),
  )

/** Gives the peers a package of this copy. */
async function sendCopy(
  context: CliContext,
  flags: TargetFlags,
  processor: string,
  progress: Progress,
): Promise<StartedUpgrade> {
  const work = mkdtempSync(join(tmpdir(), 'shoal-upgrade-'))
  try {
    const archive = await makeArchive({
      project: join(dirname(context.main), '..'),
      node: context.node,
      processor,
      work,
    })
    progress.step(`the package for ${processor} is written`)
    return await sendFile(context, flags, archive)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** The processor that --arch names, as Node calls it. */
function namedProcessor(arch: string | undefined, file: string | undefined): string | undefined {
  if (arch === undefined) return undefined
  if (file !== undefined) throw badArgument.make({ argument: '--arch', expected: 'either this flag or a file' })
  if (arch === 'amd64' || arch === 'x64') return 'x64'
  if (arch === 'arm64') return arch
  throw badArgument.make({ argument: `--arch ${arch}`, expected: 'amd64 or arm64' })
}

/** This machine's processor, unless the cluster is known to have only another. */
export function defaultProcessor(own: string, ofCluster: readonly string[] = []): string {
  return [own, 'x64', 'arm64'].find((processor) => ofCluster.includes(processor)) ?? own
}

/**
 * Older versions serve routes that this one closes. An upgrade may be what mends an API that does not answer, so it
 * goes on without this.
 */
async function nameClosedRoutes(context: CliContext, flags: TargetFlags): Promise<void> {
  try {
    const cluster =
      (await findTarget(context, flags)) ??
      (await askDaemon(context, flags, controlRoutes.kubeconfig.request({ query: { transient: true } })))
    const lines = await closedRoutesAt(cluster)
    if (lines.length > 0) context.out(['These routes answer 503 in this version:', ...lines].join('\n'))
  } catch (error) {
    context.err(
      `Could not look for Ingresses that answer 503 in this version (${messageOf(error)}). \`shoal ingress\` names them.`,
    )
  }
}

/** `runs the new version: 412; waits for its turn: 588`. */
const countWords = (machines: Standings): string =>
  namesByText(machines, ({ standing, failed }) => (failed ? 'failed' : standing))
    .map(([standing, names]) => `${standing}: ${names.length}`)
    .join('; ')

/**
 * Says each change until nobody has anything left to do. Of many machines it names only those that fail, and counts the
 * others.
 */
async function follow(context: CliContext, flags: TargetFlags, progress: Progress): Promise<UpgradeStatus | undefined> {
  const said = new Map<string, string>()
  const counting = seldom(progress, countEveryMs, () => performance.now())
  let heardMs = performance.now()
  return poll(
    async () => {
      try {
        const status = await statusNow(context, flags)
        heardMs = performance.now()
        const machines = status?.machines ?? []
        const isLarge = machines.length > fewMachines
        if (isLarge)
          counting.step(
            `${countWords(machines)}${status?.waitsFor === undefined ? '' : ` (waits for ${status.waitsFor})`}`,
          )
        for (const { name, standing } of machines.filter(({ failed }) => failed || !isLarge)) {
          if (said.get(name) !== standing) progress.step(`${name} ${standing}`)
          said.set(name, standing)
        }
        return status === undefined || status.over ? { status } : undefined
      } catch (error) {
        const mayReturn = isUnanswered(error) || requestRefused.is(error)
        if (!mayReturn || performance.now() - heardMs > silentMostMs) throw error
        return undefined
      }
    },
    { everyMs: lookEveryMs, timeoutMs: Number.POSITIVE_INFINITY },
  ).then((end) => end?.status)
}

/** Names the machines that need another package, and says how to make it; answers what to call the rest. */
function tellOthers(context: CliContext, machines: readonly OtherProcessor[] = []): string {
  if (machines.length === 0) return 'all machines'
  context.out(
    `${someOf(machines.map(({ name, processor }) => `${name} (${processor})`))}: not upgraded, since the package is for another type of processor. ` +
      `Run \`shoal upgrade --arch ${machines[0]?.processor}\` of the same version, or upgrade to a release archive or a \`shoal bundle\` for that processor`,
  )
  return 'all others'
}

/** Tells how it ended; answers the exit status. Throws SHOAL_UPGRADE_WENT_BACK unless that was asked for. */
function conclude(context: CliContext, status: UpgradeStatus | undefined, isAborted: boolean): number {
  if (status?.aim === 'back') {
    const error = upgradeWentBack.make({ version: status.version, why: status.why ?? '' })
    if (!isAborted) throw error
    context.out(error.message)
    return 0
  }
  const machines = status?.machines ?? []
  // Daemons up to 0.2.0 say it only in words.
  const missing = machines
    .filter(({ isOff, standing }) => isOff ?? standing.startsWith('is off'))
    .map(({ name }) => name)
  // In a small cluster one failure takes all back.
  const failed =
    machines.length > fewMachines ? machines.filter((machine) => machine.failed).map(({ name }) => name) : []
  if (failed.length > 0)
    context.out(`${someOf(failed)}: not upgraded. \`shoal upgrade --status\` says why. Fix the cause and upgrade again`)
  const fitting = tellOthers(context, status?.otherProcessors)
  const all = failed.length === 0 ? fitting : 'all others'
  context.out(
    missing.length === 0
      ? `${all} run version ${status?.version ?? ''}`
      : `${all} that are on run version ${status?.version ?? ''}; ${someOf(missing)} will when they return`,
  )
  return failed.length === 0 ? 0 : 1
}

export const upgradeVerb = defineVerb({
  usage: 'upgrade [file]',
  summary:
    "upgrade all nodes to this command's version or to an archive, while Pods keep running; rolls back on failure",
  details: 'Nodes are upgraded one at a time, or in batches in a large cluster.',
  changes: (flags) => flags.status !== true,
  flags: [
    ['--arch <name>', 'in a cluster with both architectures, the one to upgrade: amd64 or arm64'],
    ['--status', 'show the progress of the last upgrade'],
    ['--json', 'with --status: print JSON'],
    ['--abort', 'abort the running upgrade, and return all nodes to their previous version'],
    ...targetFlags,
  ],
  examples: [
    './shoal upgrade            # in a clone: upgrade to its version',
    'shoal bundle shoal.tar.gz && shoal upgrade shoal.tar.gz',
    'shoal upgrade --status',
  ],
  run: async (context, [file], flags) => {
    if (flags.status === true) {
      const now = await statusNow(context, flags)
      if (flags.json !== true) return show(context, now)
      context.out(JSON.stringify(now ?? null, null, 2))
      return 0
    }
    if (file !== undefined && !existsSync(file))
      throw badArgument.make({
        argument: file,
        expected: 'a release archive for Linux, or a package from `shoal bundle`',
      })
    const progress = lineProgress(context.out, () => performance.now())
    if (flags.abort === true) await askDaemon(context, flags, controlRoutes.abortUpgrade.request())
    else {
      // Before a package is made for nothing.
      const { processors } = await askDaemon(context, flags, controlRoutes.checkUpgrade.request())
      const processor = namedProcessor(flags.arch, file) ?? defaultProcessor(process.arch, processors)
      await nameClosedRoutes(context, flags)
      const { version, machines, otherProcessors } =
        file === undefined ? await sendCopy(context, flags, processor, progress) : await sendFile(context, flags, file)
      if (machines === 0) {
        context.out(`${tellOthers(context, otherProcessors)} run this build of version ${version} already`)
        return 0
      }
      progress.step(`the package of version ${version} is uploaded; the upgrade continues if you stop this command`)
    }
    return conclude(context, await follow(context, flags, progress), flags.abort === true)
  },
})

function show(context: CliContext, status: UpgradeStatus | undefined): number {
  if (status === undefined) {
    context.out('there was no upgrade yet')
    return 0
  }
  const { version, aim, over, why, waitsFor, machines } = status
  context.out(
    `${aim === 'forward' ? 'to' : 'back from'} version ${version}: ${over ? 'done' : 'under way'}${why === undefined ? '' : ` (${why})`}`,
  )
  if (waitsFor !== undefined) context.out(`waits for ${waitsFor}`)
  for (const line of standingLines(machines)) context.out(line)
  return 0
}

/** A line for each machine; of many, one for each standing, failures first. */
function standingLines(machines: Standings): readonly string[] {
  if (machines.length <= fewMachines)
    return table([['PEER', 'STANDING'], ...machines.map(({ name, standing }) => [name, standing])])
  const lines = (isFailed: boolean): readonly string[] =>
    namesByText(machines, ({ standing, failed }) => (failed === isFailed ? standing : undefined)).map(
      ([standing, names]) => `${someOf(names)}: ${standing}`,
    )
  return [countWords(machines), '', ...firstLines(lines(true), '--json'), ...lines(false)]
}
