// `shoal recover --keep` and `--bump-revision`: both have a running cluster begin a new incarnation that all follow.
import { someOf } from '../../base/many.ts'
import { controlRoutes } from '../../control/routes.ts'
import { faultOf } from '../../objects/nodes/health.ts'
import { confirmed, type YesFlag } from '../confirming.ts'
import { badArgument, notReady, requestRefused } from '../errors.ts'
import type { TargetFlags } from '../remote/flags.ts'
import { askDaemon } from '../target.ts'
import type { CliContext } from '../verb.ts'
import { differenceLines, followUpLines } from './fork-lines.ts'
import { backTimeoutMs, waitForDaemon } from './waiting.ts'

type ChoiceFlags = TargetFlags & YesFlag & { readonly json?: boolean | undefined }

/** Comparing large states takes its time. */
const timeoutMs = 120_000

/**
 * Waits until all these nodes are part of a quorum in an incarnation after `before`, and none is reported as forked.
 * Throws SHOAL_NOT_READY.
 */
async function waitForAll(
  context: CliContext,
  flags: TargetFlags,
  names: readonly string[],
  before: number,
): Promise<void> {
  let late = names
  const isDone = await waitForDaemon(context, flags, async (ask) => {
    const { nodes } = await ask(controlRoutes.history.request({ timeoutMs: 5_000 }))
    const done = nodes.filter(({ incarnation, isInQuorum }) => incarnation !== before && isInQuorum)
    // The leader withdraws its verdict a few seconds later. Until then, `shoal status` would still ask for a choice.
    const { peers } = await ask(controlRoutes.status.request({ timeoutMs: 5_000 }))
    const forked = peers.filter(({ finding }) => finding?.cause.includes(faultOf('forked')))
    late = names.filter((name) => !done.some((node) => node.name === name) || forked.some((peer) => peer.name === name))
    return late.length === 0 ? true : undefined
  })
  if (isDone === true) return
  const what = `${someOf(late)} did not join the new incarnation`
  const hint = 'a daemon that does not run as a service must be started with `shoal daemon`'
  throw notReady.make({ what, seconds: backTimeoutMs / 1000, hint })
}

/** Shows what keeping the side of `node` gives up, asks, and ends the fork. Answers the exit status. */
export async function keepSide(context: CliContext, flags: ChoiceFlags, node: string): Promise<number> {
  const { fork } = await askDaemon(context, flags, controlRoutes.fork.request({ timeoutMs }))
  if (fork === undefined) throw requestRefused.make({ message: 'there is no fork, so there is nothing to choose' })
  const kept = fork.sides.find(({ nodes }) => nodes.includes(node))
  const expected = `a node of one side: ${fork.sides.map(({ nodes }) => someOf(nodes)).join('; or ')}`
  if (kept === undefined) throw badArgument.make({ argument: `--keep ${node}`, expected })
  if (flags.json === true) {
    context.out(JSON.stringify(fork, null, 2))
    return 0
  }
  const others = someOf(fork.sides.filter((side) => side !== kept).flatMap(({ nodes }) => nodes))
  const followUp = followUpLines(fork, kept)
  const preview = [
    ...differenceLines(fork),
    '',
    `All nodes would continue with the objects of ${someOf(kept.nodes)}, and restart their daemons.`,
    `Given up: every write that only ${others} committed. Pods that only that side has are stopped.`,
    'The log and state of that side are set aside on its disks.',
    ...followUp,
  ]
  for (const line of preview) context.out(line)
  if (!(await confirmed(flags, 'recover --keep', node))) {
    context.out('Nothing was done.')
    return 1
  }
  const { incarnation } = fork
  const { nodes } = await askDaemon(context, flags, controlRoutes.history.request())
  await askDaemon(context, flags, controlRoutes.keepSide.request({ body: { node, incarnation }, timeoutMs }))
  const strangers = fork.sides.flatMap((side) => (side === kept ? [] : (side.only ?? [])))
  const isMember = (name: string): boolean =>
    !strangers.some(({ kind, names }) => kind === 'nodes' && names.includes(name))
  const expectedBack = nodes.map(({ name }) => name).filter(isMember)
  await waitForAll(context, flags, expectedBack, incarnation)
  context.out('')
  context.out(
    `The fork has ended: ${someOf(expectedBack)} have the history of ${node}. Nodes that are down follow later.`,
  )
  if (followUp.length > 0) context.out('See above for what is left to do.')
  return 0
}

/** Asks, and raises the revision, so that every watch ends and its client lists again. Answers the exit status. */
export async function bumpRevision(context: CliContext, flags: ChoiceFlags): Promise<number> {
  const { nodes } = await askDaemon(context, flags, controlRoutes.history.request())
  context.out('All daemons would restart with higher revisions, so that every client lists its objects again.')
  if (!(await confirmed(flags, 'recover --bump-revision', 'revision'))) {
    context.out('Nothing was done.')
    return 1
  }
  const incarnation = nodes[0]?.incarnation ?? 0
  await askDaemon(context, flags, controlRoutes.bumpRevision.request({ body: { incarnation }, timeoutMs }))
  await waitForAll(
    context,
    flags,
    nodes.map(({ name }) => name),
    incarnation,
  )
  context.out('The revision was raised.')
  return 0
}
