// shoal overlay: moves a running cluster from VXLAN onto the WireGuard tunnel, or back. The daemon takes one step for
// each question; this asks until all are taken, and turns back if a machine does not come along. It may be ended at any
// time: the cluster works at every step, and the command goes on from there.
import { setTimeout as delay } from 'node:timers/promises'
import { type OverlayKind, overlays } from '../../base/cluster-network.ts'
import { memberStartsCode, type MoveProgress } from '../../base/control.ts'
import { secondsOrDurationMs } from '../../base/durations.ts'
import { messageOf } from '../../base/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { badArgument, moveStuck, moveUndone, requestRefused } from '../errors.ts'
import { lineProgress, type Progress } from '../progress.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { askDaemon, isUnanswered } from '../target.ts'
import { type CliContext, defineVerb } from '../verb.ts'

const askEveryMs = 500
const usualTimeoutSeconds = 120
/** The daemon that is asked starts anew in its own turn, and the leader in its. */
const passingCodes = [memberStartsCode, 'SHOAL_NO_AGREEMENT']

type Stuck = Pick<MoveProgress & { readonly kind: 'wait' }, 'name' | 'why'>

interface Move {
  readonly to: OverlayKind
  readonly range: string
  readonly passedOver: readonly string[]
  readonly timeoutMs: number
}

async function ask(
  context: CliContext,
  flags: TargetFlags,
  { timeoutMs: _timeoutMs, ...body }: Move,
): Promise<MoveProgress> {
  try {
    return await askDaemon(
      { ...context, isWatched: false },
      flags,
      controlRoutes.switchOverlay.request({ body, timeoutMs: 60_000 }),
    )
  } catch (error) {
    const isPassing =
      isUnanswered(error) || (requestRefused.is(error) && passingCodes.includes(error.details.code ?? ''))
    if (!isPassing) throw error
    return { kind: 'wait', name: '', why: messageOf(error) }
  }
}

/** Resolves when all steps are taken, or to what one of them has waited for too long. */
async function takeSteps(
  context: CliContext,
  flags: TargetFlags,
  move: Move,
  progress: Progress,
): Promise<Stuck | undefined> {
  let steppedMs = performance.now()
  let stuck: Stuck | undefined
  for (;;) {
    const answer = await ask(context, flags, move)
    if (answer.kind === 'done') return undefined
    if (answer.kind === 'step') {
      progress.step(answer.did)
      steppedMs = performance.now()
      stuck = undefined
    }
    // Without a quorum the daemon cannot say whom it waits for; it has said so before.
    if (answer.kind === 'wait' && (answer.name !== '' || stuck === undefined)) stuck = answer
    if (stuck !== undefined && performance.now() - steppedMs > move.timeoutMs) return stuck
    await delay(askEveryMs)
  }
}

export const overlayVerb = defineVerb({
  usage: 'overlay <kind>',
  summary: "switch the cluster's network to wireguard or vxlan, one node at a time, while Pods keep running",
  changes: true,
  flags: [
    ['--tunnel-range <cidr>', 'the address range for nodes in the tunnel (default: a range that no node uses)'],
    ['--timeout <seconds>', `how long to wait for a node before switching back (default: ${usualTimeoutSeconds})`],
    ...targetFlags,
  ],
  examples: ['shoal overlay wireguard'],
  run: async (context, [kind], flags) => {
    const to = overlays.find((known) => known === kind.toLowerCase())
    if (to === undefined) throw badArgument.make({ argument: kind, expected: overlays.join(' or ') })
    const seconds = (secondsOrDurationMs(String(flags.timeout ?? usualTimeoutSeconds)) ?? 0) / 1_000
    if (!(seconds > 0))
      throw badArgument.make({
        argument: `--timeout ${flags.timeout}`,
        expected: 'a number of seconds, or a duration such as 5m',
      })
    const range = flags.tunnelRange ?? ''
    if (range !== '' && to === 'vxlan')
      throw badArgument.make({ argument: '--tunnel-range', expected: 'this flag only with wireguard' })
    // A daemon that is not there at all is told at once.
    await askDaemon(context, flags, controlRoutes.status.request())
    const progress = lineProgress(context.out, () => performance.now())
    const move: Move = { to, range, passedOver: [], timeoutMs: seconds * 1_000 }
    const stuck = await takeSteps(context, flags, move, progress)
    if (stuck === undefined) {
      context.out(
        to === 'wireguard'
          ? 'All traffic between the machines goes through WireGuard.'
          : "Pods' traffic between the machines goes through VXLAN, and is not encrypted.",
      )
      return 0
    }
    if (to === 'vxlan') throw moveStuck.make(stuck)
    progress.step(`turning back: ${stuck.name === '' ? '' : `${stuck.name}: `}${stuck.why}`)
    const back: Move = {
      to: 'vxlan',
      range: '',
      passedOver: [stuck.name],
      timeoutMs: Math.max(seconds, usualTimeoutSeconds) * 1_000,
    }
    const stuckAgain = await takeSteps(context, flags, back, progress)
    throw stuckAgain === undefined ? moveUndone.make(stuck) : moveStuck.make(stuckAgain)
  },
})
