// A row of the table of guarded commands, and how it is tried. Each refused attempt differs from the permitted one in
// one thing only, so that thing is what has stopped it.
import { deepEqual, notEqual, ok } from 'node:assert/strict'
import { syncBuiltinESMExports } from 'node:module'
import readline from 'node:readline/promises'
import { mock } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import type { Ran } from '../../support/cli/command.ts'

/**
 * Who runs a command, by rising rights. A `viewer` has the role `view`, and a wildcard for all paths that are no
 * resources. The `owner` has the admin certificate, and `root` is on the node.
 */
const roles = ['stranger', 'viewer', 'administrator', 'owner', 'root'] as const

/** One of them. */
export type Role = (typeof roles)[number]

/** Whether the command has had its effect. `printed` is its output, once it has ended. */
export interface Probe {
  (printed: string): boolean | Promise<boolean>
  /** Whether a command that `waits` has done its part, if it can do that without the effect. */
  readonly hasActed?: Probe
}

/** Something that a command destroys or reveals, and what it takes. */
export interface Guard<Bench = never> {
  readonly command: string
  /** The arguments and flags that every attempt has. */
  readonly args?: string
  readonly effect: string
  /** The least of the roles that may. Absent if the command does not ask a cluster. */
  readonly role?: Role
  /** Flags without any one of which nothing happens. */
  readonly needs?: readonly string[]
  /** Flags with any one of which nothing happens. */
  readonly unless?: readonly string[]
  /** Arguments in place of those flags, if the command needs one or the other. */
  readonly otherwise?: string
  /** The error that those flags lead to, if their purpose is to refuse. */
  readonly refusal?: RegExp
  /** A run with one of those flags uses up what was arranged, so that is arranged again. */
  readonly rearranges?: true
  /** The control routes that have the effect. They must be declared for the same role. */
  readonly routes?: readonly string[]
  /** The command goes on after its effect, so it is probed while it runs, and an administrator's is then ended. */
  readonly waits?: true
  /** Creates what the command would destroy or reveal. */
  readonly arrange: (bench: Bench) => Probe | Promise<Probe>
}

/** Runs command lines. */
export interface Terminal {
  run(command: string, args: readonly string[], role?: Role): Promise<Ran>
  /** Ends an administrator's command that is waiting. */
  interrupt?(running: Promise<Ran>): Promise<void>
}

/** One run of a guarded command. */
export interface Attempt {
  readonly title: string
  readonly flags: readonly string[]
  readonly role: Role | undefined
  /** What a person answers. Without it there is no terminal. */
  readonly answer?: string
}

const crashStatus = 70
const probeEveryMs = 50

/** The title of a row's test. */
export const titleOf = ({ command, needs = [], effect }: Guard): string => `${[command, ...needs].join(' ')}: ${effect}`

const narrowedAttempts = ({ role, needs = [], unless = [] }: Guard): readonly Attempt[] =>
  unless.map((flag) => ({ title: `with ${flag}`, flags: [...needs, flag], role }))

/** The attempts that must have no effect. */
export function refusedAttempts(guard: Guard): readonly Attempt[] {
  const { role, needs = [] } = guard
  const without = (flag: string): readonly string[] => needs.filter((other) => other !== flag)
  const lesserRoles = role === undefined ? [] : roles.slice(0, roles.indexOf(role))
  const declined = { title: 'after the answer no', flags: without('--yes'), role, answer: 'no' }
  return [
    ...lesserRoles.map((lesser) => ({ title: `as ${lesser}`, flags: needs, role: lesser })),
    ...narrowedAttempts(guard),
    ...(needs.includes('--yes') ? [declined] : []),
    ...needs.toReversed().map((flag) => ({ title: `without ${flag}`, flags: without(flag), role })),
  ]
}

/** Runs `work` before a person who gives this answer, or without a terminal. */
export async function answering<T>(answer: string | undefined, work: () => Promise<T>): Promise<T> {
  const { isTTY } = process.stdin
  const prompt = mock.method(readline, 'createInterface', () => ({ question: async () => answer, close: () => {} }))
  syncBuiltinESMExports()
  process.stdin.isTTY = answer !== undefined
  try {
    return await work()
  } finally {
    process.stdin.isTTY = isTTY
    prompt.mock.restore()
    syncBuiltinESMExports()
  }
}

/** How a command has ended. */
interface Ending {
  readonly status: number
  readonly printed: string
}

async function endingOf(terminal: Terminal, guard: Guard, probe: Probe, attempt: Attempt): Promise<Ending> {
  const args = [...attempt.flags, ...(guard.args?.split(' ') ?? [])]
  const running = answering(attempt.answer, () => terminal.run(guard.command, args, attempt.role))
  const isRunning = async (): Promise<boolean> => (await Promise.race([running, delay(probeEveryMs)])) === undefined
  while (guard.waits === true && (await isRunning())) {
    if ((await (probe.hasActed ?? probe)('')) && attempt.role === 'administrator') await terminal.interrupt?.(running)
  }
  const { status, out, err } = await running
  const printed = [...out, ...err].join('\n')
  notEqual(status, crashStatus, `it crashed ${attempt.title}: ${printed}`)
  return { status, printed }
}

/** Asserts that the attempt has no effect. */
export async function assertRefused(terminal: Terminal, guard: Guard, probe: Probe, attempt: Attempt): Promise<Ending> {
  const ending = await endingOf(terminal, guard, probe, attempt)
  deepEqual(await probe(ending.printed), false, `it happened ${attempt.title}: ${ending.printed}`)
  return ending
}

/** Asserts that the command has its effect with all that it needs. */
export async function assertPermitted(terminal: Terminal, guard: Guard, probe: Probe): Promise<Ending> {
  const attempt = {
    title: 'with all that it needs',
    flags: [...(guard.needs ?? []), ...(guard.otherwise?.split(' ') ?? [])],
    role: guard.role,
  }
  const ending = await endingOf(terminal, guard, probe, attempt)
  ok(await probe(ending.printed), `it did not happen ${attempt.title}: ${ending.printed}`)
  return ending
}

/**
 * Asserts that the effect is absent with each flag of `unless`, and present without. A command that fails because of
 * the flag, as it does for flags that contradict each other, shows nothing of what the flag does.
 */
export async function assertFlagsPrevent(
  terminal: Terminal,
  guard: Guard,
  arrange: () => Probe | Promise<Probe>,
): Promise<void> {
  const endings: Ending[] = []
  let probe = await arrange()
  for (const attempt of narrowedAttempts(guard)) {
    endings.push(await assertRefused(terminal, guard, probe, attempt))
    if (guard.rearranges === true) probe = await arrange()
  }
  const without = await assertPermitted(terminal, guard, probe)
  for (const { status, printed } of endings) {
    const isExpected = guard.refusal?.test(printed) ?? (status === 0 || status === without.status)
    ok(isExpected, `it only failed with the flag, with status ${status}: ${printed}`)
  }
}
