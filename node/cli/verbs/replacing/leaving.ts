// The command's side of `shoal leave`: it checks, moves volumes, drains the node and says what it waits for. If it is
// refused or interrupted, it reopens the node.
import { setTimeout as delay } from 'node:timers/promises'
import type { DrainReport } from '../../../base/control.ts'
import { messageOf } from '../../../base/errors.ts'
import { controlRoutes, type DrainRequest } from '../../../control/routes.ts'
import { endingSignals } from '../../child.ts'
import { socketFlags, type TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext, Flags } from '../../verb.ts'
import { nodeStays } from './errors.ts'
import { ifUnknownRoute, moveVolumesOff, news } from './following.ts'

/** The flags of `shoal leave`. */
export const leaveFlags = [
  [
    '--force',
    'leave immediately, without moving volumes or waiting for new Pods, even if no other node has its images or copies',
  ],
  ...socketFlags,
] as const
/** Their values. */
export type LeaveFlags = Flags<typeof leaveFlags>

/** The node may have to copy large images to others first. */
const leaveTimeoutMs = 3_600_000
const stepEveryMs = 500

async function takeStep(context: CliContext, flags: TargetFlags, body: DrainRequest): Promise<DrainReport> {
  const report = await askDaemon(context, flags, controlRoutes.drain.request({ body, timeoutMs: leaveTimeoutMs }))
  const { obstacles = [], warnings = [] } = report
  if (obstacles.length > 0) throw nodeStays.make({ reasons: obstacles })
  for (const warning of warnings) context.err(`warning: ${warning}`)
  return report
}

async function drain(
  context: CliContext,
  flags: TargetFlags,
  checked: DrainReport,
  signal: AbortSignal,
): Promise<void> {
  const say = news(context)
  let sinceMs = new Map<string, number>()
  for (let report = checked; ; await delay(stepEveryMs)) {
    if (signal.aborted) throw nodeStays.make({ reasons: ['the command was interrupted'] })
    report = await takeStep(context, flags, { step: 'proceed', serving: report.serving ?? [] })
    const { waits = [] } = report
    if (waits.length === 0 && !signal.aborted) return
    say(waits.map(({ what }) => `waiting for ${what}`))
    const nowMs = performance.now()
    sinceMs = new Map(waits.map(({ what }) => [what, sinceMs.get(what) ?? nowMs]))
    const overdue = waits.filter(({ what, limitMs }) => nowMs - (sinceMs.get(what) ?? nowMs) > limitMs)
    if (overdue.length > 0)
      throw nodeStays.make({ reasons: overdue.map(({ what }) => `timed out waiting for ${what}`) })
  }
}

/** Runs `work` with a signal that aborts at the first Ctrl-C. A second one ends the process. */
async function interruptibly(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const interruption = new AbortController()
  const interrupt = (): void => interruption.abort()
  for (const name of endingSignals) process.once(name, interrupt)
  try {
    await work(interruption.signal)
  } finally {
    for (const name of endingSignals) process.off(name, interrupt)
  }
}

/** Takes this machine out of its cluster. Throws SHOAL_NODE_STAYS, SHOAL_VOLUMES_STAY and the daemon's refusals. */
export async function leaveCluster(context: CliContext, flags: LeaveFlags): Promise<void> {
  const force = flags.force === true
  const remove = async (): Promise<void> => {
    await askDaemon(context, flags, controlRoutes.leave.request({ body: { force }, timeoutMs: leaveTimeoutMs }))
  }
  if (force) return remove()
  const checked = await takeStep(context, flags, { step: 'check' }).catch(ifUnknownRoute)
  // Before the cordon: copying may take hours, and until it is done a Pod can restart only on this node.
  await moveVolumesOff(context, flags)
  if (checked?.serving === undefined) return remove()
  try {
    await interruptibly((signal) => drain(context, flags, checked, signal))
    await remove()
  } catch (error) {
    await takeStep(context, flags, { step: 'cancel' }).catch((failure: unknown) =>
      context.err(`warning: the node may still be cordoned (${messageOf(failure)}). \`kubectl uncordon\` reopens it.`),
    )
    throw error
  }
}
