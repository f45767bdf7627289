// The one place that selects a command's cluster. The first of these counts: a flag, KUBECONFIG, a running `shoal up`,
// this machine's daemon, ~/.kube/config. If that is a choice between two clusters, it adds the flag that names one, so
// the code that connects (../target.ts, ../kube-client.ts) only chooses between ways to the same cluster.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { shellWord } from '../../base/findings/shell-word.ts'
import { failureCode } from '../../platform/failures.ts'
import { yesFlag } from '../confirming.ts'
import { badKubeconfig } from '../errors.ts'
import { currentClusterOf } from '../kubeconfig.ts'
import { yardLayout } from '../machines/layout.ts'
import { yardRuns } from '../machines/yard-process.ts'
import { type CliContext, type CommonFlags, flagName, givenFlags, type Verb } from '../verb.ts'
import { clusterNotChosen } from './errors.ts'
import { clusterFlags, serverFlag, type TargetFlags } from './flags.ts'
import { changesCluster } from './naming.ts'

/** The data directory of the daemon that systemd runs. */
export const machineDirectory = '/var/lib/shoal'

/** The flags that the selection reads. */
export type SelectingFlags = TargetFlags & CommonFlags

/** A cluster that a command could mean. */
interface Candidate {
  readonly description: string
  /** The flag that selects it. */
  readonly flag: readonly [key: 'context' | 'kubeconfig' | 'home' | 'dataDir', value: string]
  /** Its CA certificates. Undefined if it is no cluster yet, or only root may use it. */
  readonly ca: string | undefined
}

/** Whether this machine has a daemon of its own, also one that is stopped or that only root may ask. */
export function hasOwnDaemon(directory = machineDirectory): boolean {
  try {
    return readdirSync(directory).length > 0
  } catch (error) {
    return failureCode(error) !== 'ENOENT'
  }
}

/** The files that KUBECONFIG lists. */
export const listedKubeconfigs = ({ environment }: CliContext): readonly string[] =>
  (environment['KUBECONFIG'] ?? '').split(':').filter((path) => path !== '')

/** The CA of the daemon in this data directory, if it has one that this user can read. */
export function authorityIn(directory: string): string | undefined {
  try {
    return readFileSync(join(directory, 'certificates/authority.crt'), 'utf8')
  } catch (error) {
    if (failureCode(error) === undefined) throw error
    return undefined
  }
}

/** None if the files name no cluster, as before `shoal kubeconfig --merge` has written one. */
async function kubeconfigCandidate(files: readonly string[]): Promise<Candidate | undefined> {
  try {
    const { name, server, ca } = await currentClusterOf(files.filter((file) => existsSync(file)))
    return { description: `${name} (${server})`, flag: ['context', name], ca }
  } catch (error) {
    if (!badKubeconfig.is(error)) throw error
    return undefined
  }
}

async function yardCandidate(home: string, takesHome: boolean): Promise<Candidate> {
  const { kubeconfig } = yardLayout(home)
  const { ca } = (await kubeconfigCandidate([kubeconfig])) ?? {}
  return { description: `shoal up (${home})`, flag: takesHome ? ['home', home] : ['kubeconfig', kubeconfig], ca }
}

const daemonCandidate = (directory: string): Candidate => ({
  description: `this machine's (${directory})`,
  flag: ['dataDir', directory],
  ca: authorityIn(directory),
})

/** While keys are rotated, a cluster has several certificates, and a kubeconfig may have only some. */
function isSameCluster(one: Candidate, other: Candidate): boolean {
  const certificatesOf = ({ ca = '' }: Candidate): ReadonlySet<string> =>
    new Set(ca.replaceAll(/\s/g, '').match(/(?<=BEGINCERTIFICATE-+)[^-]+/g))
  return !certificatesOf(one).isDisjointFrom(certificatesOf(other))
}

/** Two different clusters that a command could mean. */
interface Choice {
  readonly local: Candidate
  readonly remote: Candidate
  /** The one that the rule selects. */
  readonly first: Candidate
}

/** Undefined if there is at most one cluster. */
async function findChoice(context: CliContext, takesHome: boolean, directory: string): Promise<Choice | undefined> {
  const { home, environment } = context
  const listed = listedKubeconfigs(context)
  const isUp = yardRuns(home)
  if (!isUp && !hasOwnDaemon(directory)) return undefined
  if (isUp && listed.every((file) => resolve(file) === resolve(yardLayout(home).kubeconfig))) return undefined
  const usual = join(environment['HOME'] ?? '/root', '.kube', 'config')
  const remote = await kubeconfigCandidate(listed.length > 0 ? listed : [usual])
  const local = isUp ? await yardCandidate(home, takesHome) : daemonCandidate(directory)
  if (remote === undefined || isSameCluster(local, remote)) return undefined
  return { local, remote, first: listed.length > 0 || local.ca === undefined ? remote : local }
}

const flagText = ({ flag: [key, value] }: Candidate): string => `${flagName(key)} ${shellWord(value)}`

/** Whether a person has typed the command and can answer. A script redirects something, or passes --yes. */
const isTyped = ({ isWatched }: CliContext, flags: SelectingFlags): boolean =>
  isWatched === true && process.stdin.isTTY && process.stdout.isTTY && flags.yes !== true

/** Throws SHOAL_CLUSTER_NOT_CHOSEN. There is no default, because Enter is pressed without reading. */
async function askWhich({ err }: CliContext, candidates: readonly Candidate[]): Promise<Candidate> {
  err('Which cluster do you want to change?')
  for (const [at, one] of candidates.entries()) err(`  ${at + 1}  ${one.description}, as with ${flagText(one)}`)
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    const answer = await terminal.question('Type 1 or 2: ').catch((error: unknown) => {
      // Ctrl-D and Ctrl-C.
      if (failureCode(error) !== 'ABORT_ERR') throw error
      return ''
    })
    const chosen = candidates.find((_, at) => answer.trim() === String(at + 1))
    if (chosen === undefined) throw clusterNotChosen.make({ flags: candidates.map(flagText) })
    return chosen
  } finally {
    terminal.close()
  }
}

/** A mistyped KUBECONFIG would send a change to the local cluster in silence. */
function warnOfMissingKubeconfig(context: CliContext, directory: string): void {
  const listed = listedKubeconfigs(context)
  if (listed.length === 0 || listed.some((file) => existsSync(file))) return
  if (yardRuns(context.home) || hasOwnDaemon(directory))
    context.err(`warning: using the local cluster, because KUBECONFIG names no file that exists: ${listed.join(':')}`)
}

/** Returns the flags for this run of the verb, with one more if they leave a choice between two clusters. */
export async function selectCluster(
  context: CliContext,
  verb: Verb,
  flags: SelectingFlags,
  directory = machineDirectory,
): Promise<SelectingFlags> {
  // In 0.3.0 the verbs with these flags preferred any kubeconfig, and all others a local cluster.
  const usesApi = verb.flags.includes(clusterFlags[0])
  const isNamed =
    givenFlags(flags, ['kubeconfig', 'context', 'dataDir', 'peer']).length > 0 ||
    (flags.server !== undefined && verb.flags.includes(serverFlag)) ||
    (flags.home !== undefined && !usesApi)
  if (isNamed) return flags
  const choice = await findChoice(context, !usesApi, directory)
  if (choice === undefined) {
    if (!usesApi && changesCluster(verb, flags)) warnOfMissingKubeconfig(context, directory)
    return flags
  }
  const { local, remote } = choice
  const former = usesApi ? remote : local
  const ruled = flags.home !== undefined && local.flag[0] !== 'dataDir' ? local : choice.first
  const using = ({ flag: [key, value] }: Candidate): SelectingFlags => ({ ...flags, [key]: value })
  // A daemon that this user cannot use is no rival to a kubeconfig that the verb has always used.
  if (usesApi && local.ca === undefined) return using(remote)

  const isPerson = isTyped(context, flags)
  if (!isPerson && verb.neverGuesses === true) throw clusterNotChosen.make({ flags: [remote, local].map(flagText) })
  const selected = isPerson ? ruled : former
  const other = selected === local ? remote : local
  const destroys = !usesApi || verb.destroys === true || verb.flags.includes(yesFlag)
  if (isPerson && changesCluster(verb, flags) && (destroys || selected !== former))
    return using(await askWhich(context, [selected, other]))
  if (!isPerson || local.ca !== undefined) {
    context.err(
      `warning: using the cluster ${selected.description}, not ${other.description}. ` +
        `Pass ${flagText(selected)} to keep it, or ${flagText(other)} for the other.`,
    )
  }
  return using(selected)
}
