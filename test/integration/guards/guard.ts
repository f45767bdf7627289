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
export type Probe = (printed: string) => boolean | Promise<boolean>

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

/** The attempts that must have no effect. */
export function refusedAttempts({ role, needs = [], unless = [] }: Guard): readonly Attempt[] {
  const without = (flag: string): readonly string[] => needs.filter((other) => other !== flag)
  const lesserRoles = role === undefined ? [] : roles.slice(0, roles.indexOf(role))
  const declined = { title: 'after the answer no', flags: without('--yes'), role, answer: 'no' }
  return [
    ...lesserRoles.map((lesser) => ({ title: `as ${lesser}`, flags: needs, role: lesser })),
    ...unless.map((flag) => ({ title: `with ${flag}`, flags: [...needs, flag], role })),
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

async function outputOf(terminal: Terminal, guard: Guard, probe: Probe, attempt: Attempt): Promise<string> {
  const args = [...attempt.flags, ...(guard.args?.split(' ') ?? [])]
  const running = answering(attempt.answer, () => terminal.run(guard.command, args, attempt.role))
  const isRunning = async (): Promise<boolean> => (await Promise.race([running, delay(probeEveryMs)])) === undefined
  while (guard.waits === true && (await isRunning())) {
    if ((await probe('')) && attempt.role === 'administrator') await terminal.interrupt?.(running)
  }
  const { status, out, err } = await running
  const printed = [...out, ...err].join('\n')
  notEqual(status, crashStatus, `it crashed ${attempt.title}: ${printed}`)
  return printed
}

/** Asserts that the attempt has no effect. */
export async function assertRefused(terminal: Terminal, guard: Guard, probe: Probe, attempt: Attempt): Promise<void> {
  const printed = await outputOf(terminal, guard, probe, attempt)
  deepEqual(await probe(printed), false, `it happened ${attempt.title}: ${printed}`)
}

/** Asserts that the command has its effect with all that it needs. */
export async function assertPermitted(terminal: Terminal, guard: Guard, probe: Probe): Promise<void> {
  const attempt = { title: 'with all that it needs', flags: guard.needs ?? [], role: guard.role }
  const printed = await outputOf(terminal, guard, probe, attempt)
  ok(await probe(printed), `it did not happen ${attempt.title}: ${printed}`)
}
