// How the command follows volumes that come back or move: it says each step once, until all have ended. The controllers
// go on without it.
import { keyOf } from '../../../client/object-cache.ts'
import { controlRoutes, type MoveNotes } from '../../../control/routes.ts'
import {
  assignmentOf,
  type ClaimReport,
  current,
  isToBeFilled,
  type MovesReport,
  newestCopy,
  progressOf,
  requestOf,
} from '../../../copies/api.ts'
import { inTermsOf } from '../../../deploy/project-words.ts'
import { unknownRouteCode } from '../../control-client.ts'
import { badArgument, requestRefused } from '../../errors.ts'
import { poll, pollUntil } from '../../polling.ts'
import { lineProgress } from '../../progress.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext, Flags } from '../../verb.ts'
import { volumeNotReplaced, volumesStay } from './errors.ts'

/** Of the verbs that give a claim another volume. */
export const toFlag = [
  '--to <node>',
  'the destination node (default: one that fits the containers, preferably one with a copy)',
] as const

/** Terabytes over a line at home take days. */
const patiently = { everyMs: 400, timeoutMs: Number.POSITIVE_INFINITY }

/** Enough for the first copy of a small volume. That of a large one goes on without the command. */
const briefly = { everyMs: 400, timeoutMs: 60_000 }

/** Before a move begins, the target node pulls the images of its Pods. */
const checkTimeoutMs = 3_600_000

/** For the help of the verbs that take a volume. */
export const volumeNaming = 'Name the volume as PROJECT/VOLUME, or in Kubernetes as NAMESPACE/CLAIM.'

/** Throws badArgument unless this is written as a claim is. */
export function checkClaim(claim: string): void {
  if (!/^[^/]+\/[^/]+$/.test(claim))
    throw badArgument.make({ argument: claim, expected: '<namespace>/<claim> or <project>/<volume>' })
}

/** What the cluster knows of a claim. */
export async function reportOf(context: CliContext, flags: TargetFlags, claim: string): Promise<ClaimReport> {
  checkClaim(claim)
  return askDaemon(context, flags, controlRoutes.claim.request({ query: { claim } }))
}

/** Says the lines that were not among the last ones. */
export function news(context: CliContext): (lines: readonly string[]) => void {
  const progress = lineProgress(context.out, () => performance.now())
  let last: readonly string[] = []
  return (lines) => {
    for (const line of lines) if (!last.includes(line)) progress.step(line)
    last = lines
  }
}

/** A claim as it was shown, and what it is to get. */
export interface Wish {
  readonly report: ClaimReport
  readonly source: string
}

/** Asks for other volumes, and resolves when the claims have them. Throws volumeNotReplaced. */
export async function replaceVolumes(
  context: CliContext,
  flags: TargetFlags & Flags<[typeof toFlag]>,
  wishes: readonly Wish[],
): Promise<void> {
  const say = news(context)
  const moving = wishes.filter(({ source }) => source === current).map(({ report }) => keyOf(report.claim))
  for (const [index, { report, source }] of wishes.entries()) {
    const { claim, volume } = report
    // All are checked with the first, since the claims of a Pod must begin together.
    const check = index === 0 ? moving : []
    const body = { claim: keyOf(claim), volume: volume.metadata.name ?? '', source, peer: flags.to, check }
    const request = controlRoutes.replaceVolume.request({ body, timeoutMs: checkTimeoutMs })
    const answer = await askDaemon(context, flags, request)
    say((answer.notes ?? []).map((note) => inTermsOf(claim, note)))
  }
  const look = async ({ report: before }: Wish) => {
    const { claim } = await reportOf(context, flags, keyOf(before.claim))
    const progress = progressOf(claim)
    const state =
      claim.spec?.volumeName === before.volume.metadata.name
        ? requestOf(claim) === undefined
          ? 'failed'
          : 'running'
        : 'done'
    const words =
      state === 'failed' && progress?.state !== 'failed'
        ? 'The request was withdrawn.'
        : (progress?.message ?? 'asked; it goes on if this command is interrupted')
    return { state, line: `${keyOf(claim)}: ${inTermsOf(claim, words)}` }
  }
  const reasons =
    (await poll(async () => {
      const all = await Promise.all(wishes.map(look))
      say(all.filter(({ state }) => state !== 'failed').map(({ line }) => line))
      return all.some(({ state }) => state === 'running')
        ? undefined
        : all.filter(({ state }) => state === 'failed').map(({ line }) => line)
    }, patiently)) ?? []
  if (reasons.length > 0) throw volumeNotReplaced.make({ reasons })
}

/** Whether the volume is copied regularly. What a backup or an earlier move has left is not made again. */
export const hasRegularCopies = ({ volume }: Pick<ClaimReport, 'volume'>): boolean =>
  assignmentOf(volume)?.everyMs !== undefined && newestCopy(volume) !== undefined

/** Waits until claims that had a copy before their move have one again. A move drops the copies on the new peer. */
export async function awaitCopies(
  context: CliContext,
  flags: TargetFlags,
  before: readonly ClaimReport[],
): Promise<void> {
  const say = news(context)
  for (const { claim } of before.filter(hasRegularCopies)) {
    const key = keyOf(claim)
    const hasCopy = await pollUntil(async () => {
      const { volume } = await reportOf(context, flags, key)
      // Until then it also names the copy that the move itself has used.
      if (isToBeFilled(volume)) return false
      if (newestCopy(volume) !== undefined) return true
      say([`${key}: waiting for its first copy on another node`])
      return false
    }, briefly)
    if (!hasCopy) say([`${key} has moved, but has no copy yet. See: shoal volume list`])
  }
}

/** Moves the volumes off the peer that is asked. Throws volumesStay. */
export async function moveVolumesOff(context: CliContext, flags: TargetFlags): Promise<void> {
  const say = news(context)
  const ask = (begins: boolean): Promise<MovesReport & MoveNotes> =>
    askDaemon(context, flags, controlRoutes.moveVolumesOff.request({ body: { begins }, timeoutMs: checkTimeoutMs }))
  const first = await ask(true).catch(ifUnknownRoute)
  if (first === undefined || first.moving.length === 0) return
  say([...(first.notes ?? []), ...first.moving])
  const reasons =
    (await poll(async () => {
      const { moving, failed } = await ask(false)
      say(moving)
      return moving.length > 0 ? undefined : failed
    }, patiently)) ?? []
  if (reasons.length > 0) throw volumesStay.make({ reasons })
}

/** A handler for `catch` that answers undefined if the daemon lacks the route: it is older, or a witness. */
export function ifUnknownRoute(error: unknown): undefined {
  if (requestRefused.is(error) && error.details.code === unknownRouteCode) return undefined
  throw error
}
