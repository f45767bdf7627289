// A machine on which the steps of machine.sh run as root. It finds out how to become root there, and keeps secrets out
// of command lines: the password of sudo, the script and what a step reads all go by standard input, one after the
// other.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CommandResult, quoted } from '../../platform/standing-shells.ts'
import { loginRunsNothing, notRoot, stepFailed } from './errors.ts'
import { maxPasswordTries } from './limits.ts'
import { type Input, printable, reasonIn, type Shell } from './shell.ts'
import { fieldsOf } from './survey.ts'

/** The steps of machine.sh, each with what it does, for messages. */
const purposes = {
  user: 'run a command',
  root: 'become root',
  survey: 'inspect the machine',
  receive: 'copy Shoal',
  install: 'install Shoal',
  configure: 'start the daemon',
  init: 'create the cluster',
  join: 'join the cluster',
  invite: 'create an invitation',
  kubeconfig: 'create a kubeconfig',
  doctor: 'check the Pod network',
} as const

/** A step of machine.sh with what it is given. */
export interface Step {
  readonly name: keyof typeof purposes
  /** Every user of both machines can read these. */
  readonly args?: readonly string[]
  readonly input?: Input | readonly string[]
  readonly onLine?: (line: string) => void
}

/** Runs steps as root. */
export interface Machine {
  readonly host: string
  /** Answers what the step has printed. Throws SHOAL_ADD_STEP_FAILED, SHOAL_SSH_FAILED. */
  run(step: Step): Promise<string>
}

/** Asks the user for the password of sudo on a host. */
export type AskPassword = (host: string) => Promise<string>

/** How a command becomes root's. */
interface Elevation {
  readonly prefix: string
  readonly password?: string
}

const asUser: Elevation = { prefix: '' }
/**
 * With -k sudo ignores that it was given a password lately: it must read one always or never, since the script comes
 * next.
 */
const withoutPassword: Elevation = { prefix: 'env LC_ALL=C sudo -k -n ' }
const withPassword = (password: string): Elevation => ({ prefix: "env LC_ALL=C sudo -k -S -p '' ", password })

/**
 * One line without a backslash, which every login shell passes on unchanged. `read` takes no more of the input than its
 * line.
 */
const loader = 'read -r script && eval "$(echo "$script" | base64 -d)"'
/** machine.sh prints this before its answer. */
const answerMark = '\n--- shoal add ---\n'

async function* inputOf({ password }: Elevation, { input = [] }: Step): Input {
  if (password !== undefined) yield `${password}\n`
  yield `${readFileSync(join(import.meta.dirname, 'machine.sh'), 'base64')}\n`
  yield* input
}

function attempt(shell: Shell, launcher: string, elevation: Elevation, step: Step): Promise<CommandResult> {
  const words = [loader, 'shoal-add', launcher, step.name, ...(step.args ?? [])]
  const command = `${elevation.prefix}sh -c ${words.map(quoted).join(' ')}`
  return shell.run(command, inputOf(elevation, step), step.onLine)
}

function answerOf(host: string, step: Step, result: CommandResult): string {
  const markAt = result.stdout.indexOf(answerMark)
  if (result.status === 0 && markAt >= 0) return printable(result.stdout.slice(markAt + answerMark.length))
  if (markAt >= 0) throw stepFailed.make({ host, step: purposes[step.name], reason: reasonIn(result) })
  // Our script has not run. Cloud images that refuse root print their advice to standard output, as nologin does.
  const said = reasonIn({ ...result, stderr: `${result.stderr.trim()}\n${result.stdout}` })
  if (step.name === 'user') throw loginRunsNothing.make({ host, said })
  throw stepFailed.make({ host, step: purposes[step.name], reason: said })
}

/** What sudo says, and what sudo-rs says. */
const wantsPassword = /(password|authentication|interaction) is required/i
const wrongPassword = /(sorry|failed), try again|incorrect (password|authentication)/i

async function elevationOn(shell: Shell, launcher: string, askPassword: AskPassword | undefined): Promise<Elevation> {
  const { host } = shell
  const whoAmI: Step = { name: 'user' }
  const user = fieldsOf(answerOf(host, whoAmI, await attempt(shell, launcher, asUser, whoAmI)))
  if (user('uid') === '0') return asUser
  if (user('sudo') === '') throw notRoot.make({ host, reason: 'sudo is not installed' })
  const unasked = await attempt(shell, launcher, withoutPassword, { name: 'root' })
  if (unasked.status === 0) return withoutPassword
  if (!wantsPassword.test(unasked.stderr)) throw notRoot.make({ host, reason: reasonIn(unasked) })
  if (askPassword === undefined)
    throw notRoot.make({ host, reason: 'sudo asks for a password, and there is no terminal' })
  for (let tries = 0; tries < maxPasswordTries; tries++) {
    const password = await askPassword(host)
    // The password alone: after a wrong one sudo would take the script for a second try.
    const elevation = withPassword(password)
    const result = await shell.run(`${elevation.prefix}sh -c true`, only(`${password}\n`))
    if (result.status === 0) return elevation
    if (!wrongPassword.test(result.stderr)) throw notRoot.make({ host, reason: reasonIn(result) })
  }
  throw notRoot.make({ host, reason: `sudo rejected ${maxPasswordTries} passwords` })
}

async function* only(text: string): Input {
  yield text
}

/**
 * Logs in and becomes root. `launcher` is the command `shoal` on that machine; `askPassword` is undefined where nobody
 * can be asked. Throws SHOAL_SSH_FAILED, SHOAL_LOGIN_RUNS_NO_COMMANDS, SHOAL_ADD_NEEDS_ROOT, SHOAL_ADD_STEP_FAILED.
 */
export async function openMachine(
  shell: Shell,
  launcher: string,
  askPassword: AskPassword | undefined,
): Promise<Machine> {
  const elevation = await elevationOn(shell, launcher, askPassword)
  return {
    host: shell.host,
    run: async (step) => answerOf(shell.host, step, await attempt(shell, launcher, elevation, step)),
  }
}
