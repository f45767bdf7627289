// The verb that takes changes back. It shows what it will do and asks; the daemon does it, and only that: changes that
// come while the person thinks are not meant.
import type { UndoView } from '../../base/control.ts'
import { controlRoutes } from '../../control/routes.ts'
import { undoLines } from '../change-words.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { stillGoing } from '../errors.ts'
import { pollUntil } from '../polling.ts'
import { targetFlags } from '../remote/flags.ts'
import { askDaemon } from '../target.ts'
import { type CliContext, defineVerb, type Flags, jsonFlag } from '../verb.ts'
import { journalTimeoutMs, ownClock, whatOf, wishOf } from './diff.ts'

const undoFlags = [
  ['--since <time>', 'undo all changes by users since a duration ago (90m, 2d) or a time (14:05, 2026-01-31)'],
  ['-n, --namespace <name>', 'only include changes in this project or namespace'],
  ['--dry-run', 'show what would change, without changing it'],
  yesFlag,
  ['--force', 'also overwrite later changes by others, and continue even if a new container could not start'],
  jsonFlag,
  ...targetFlags,
] as const
type UndoFlags = Flags<typeof undoFlags>

const goingPollMs = 1_000
const goingTimeoutMs = 5 * 60_000
/** Thousands of objects take their time. */
const actTimeoutMs = 30 * 60_000

type Wish = ReturnType<typeof wishOf> & { readonly until?: number }

const ask = (context: CliContext, flags: UndoFlags, wish: Wish, isDone: boolean): Promise<UndoView> =>
  askDaemon(
    context,
    flags,
    controlRoutes.undo.request({
      body: { ...wish, ...ownClock(flags), force: flags.force === true, do: isDone },
      timeoutMs: isDone ? actTimeoutMs : journalTimeoutMs,
    }),
  )

/** The plan, once nothing of it is still being deleted. */
async function settledPlan(context: CliContext, flags: UndoFlags, wish: Wish): Promise<UndoView> {
  let plan = await ask(context, flags, wish, false)
  if (plan.going.length === 0 || flags.dryRun === true) return plan
  context.err(`${plan.going.join(', ')}: still being deleted, and can only be restored afterwards. Waiting...`)
  const isGone = await pollUntil(
    async () => {
      plan = await ask(context, flags, wish, false)
      return plan.going.length === 0
    },
    { everyMs: goingPollMs, timeoutMs: goingTimeoutMs },
  )
  if (!isGone) throw stillGoing.make({ objects: plan.going })
  return plan
}

export const undoVerb = defineVerb({
  usage: 'undo [what] [name]',
  summary: 'undo the last change by a user, a change by its number, or the last change to an object (KIND/NAME)',
  changes: true,
  flags: undoFlags,
  examples: ['shoal undo', 'shoal undo namespace/shop', 'shoal undo 48213 --dry-run', 'shoal undo --since 1h -n shop'],
  run: async (context, args, flags) => {
    const what = whatOf(args)
    const isJson = flags.json === true
    const say = (view: UndoView, isDone: boolean): void => {
      for (const line of isJson ? [JSON.stringify(view, null, 2)] : undoLines(view, isDone)) context.out(line)
    }
    const wish = wishOf(flags, what, Date.now())
    const plan = await settledPlan(context, flags, wish)
    const isDry = flags.dryRun === true
    if (!isJson || isDry || plan.steps.length === 0) say(plan, false)
    if (isDry) {
      if (plan.going.length > 0 && !isJson)
        context.out(`Still being deleted, and can only be restored afterwards: ${plan.going.join(', ')}`)
      return 0
    }
    if (plan.steps.length === 0) return plan.conflicts.length === 0 ? 0 : 1
    if (!(await confirmed(flags, 'undo', 'undo'))) {
      context.out('Nothing was done.')
      return 1
    }
    const done = await ask(
      context,
      flags,
      { ...wish, until: Math.max(...plan.changes.map(({ id }) => Number(id))) },
      true,
    )
    say(done, true)
    return done.steps.some(({ error }) => error !== undefined) || done.conflicts.length > 0 ? 1 : 0
  },
})
