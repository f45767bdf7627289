// The verb that says what was changed lately, by whom, and which fields: from the journal of the peer that answers.
import { durationMs } from '../../base/durations.ts'
import { controlRoutes } from '../../control/routes.ts'
import { diffLines } from '../change-words.ts'
import { pastTime } from '../past-time.ts'
import { targetFlags } from '../remote/flags.ts'
import { askDaemon } from '../target.ts'
import { type CliContext, defineVerb, type Flags, jsonFlag } from '../verb.ts'

const usualSpan = '24h'

const diffFlags = [
  [
    '--since <time>',
    `show changes since a duration ago (90m, 2d) or a time (14:05, 2026-01-31) (default: ${usualSpan}, or no limit with [what])`,
  ],
  ['-n, --namespace <name>', 'only include changes in this project or namespace'],
  ['--all', 'include objects that the cluster deleted automatically'],
  jsonFlag,
  ...targetFlags,
] as const
type DiffFlags = Flags<typeof diffFlags>

/** The journal of a large cluster takes a while to read. */
export const journalTimeoutMs = 120_000

/** `deployment/web`, which people also write as `deployment web`. */
export const whatOf = ([what, name]: readonly [string?, string?]): string | undefined =>
  name === undefined ? what : `${what}/${name}`

/** What the flags say of the changes that are meant. */
export function wishOf(
  flags: DiffFlags,
  what: string | undefined,
  nowMs: number,
): { readonly what?: string; readonly namespace?: string; readonly sinceMs?: number } {
  const { namespace, since } = flags
  return {
    ...(what === undefined ? {} : { what }),
    ...(namespace !== undefined ? { namespace } : {}),
    ...(since !== undefined ? { sinceMs: pastTime(since, nowMs) } : {}),
  }
}

/** For a span, what this machine's clock shows now: the daemon counts the span by the cluster's. */
export const ownClock = ({ since }: DiffFlags): { readonly clockMs?: number } =>
  since !== undefined && durationMs(since) !== undefined ? { clockMs: Date.now() } : {}

export const diffVerb = defineVerb({
  usage: 'diff [what] [name]',
  summary:
    'list recent changes and their authors, or show the changed fields for an object (KIND/NAME) or change number',
  flags: diffFlags,
  examples: ['shoal diff --since 1h', 'shoal diff deployment/web -n shop', 'shoal diff 48213'],
  run: async (context: CliContext, args, flags) => {
    const what = whatOf(args)
    const asked = what === undefined ? { since: usualSpan, ...flags } : flags
    const body = { ...wishOf(asked, what, Date.now()), ...ownClock(asked), all: flags.all === true }
    const view = await askDaemon(context, flags, controlRoutes.changes.request({ body, timeoutMs: journalTimeoutMs }))
    for (const line of flags.json === true ? [JSON.stringify(view, null, 2)] : diffLines(view, what !== undefined))
      context.out(line)
    return 0
  },
})
