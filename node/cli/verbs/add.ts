// shoal add: installs Shoal on machines over ssh and makes them members of one cluster. The work is done in ../adding.
import { mkdtempSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { ShoalError } from '../../base/errors.ts'
import { add } from '../adding/add.ts'
import type { AskPassword } from '../adding/machine.ts'
import { wordsOf } from '../child.ts'
import { badArgument } from '../errors.ts'
import { ownKubeconfig } from '../merging.ts'
import { askHidden } from '../passphrase.ts'
import { lineProgress } from '../progress.ts'
import type { Verb } from '../verb.ts'

/** Flags of `shoal init` that are passed on to it, each with what its value is. */
const initFlags = [
  ['overlay', 'kind'],
  ['pod-range', 'range'],
  ['service-range', 'range'],
  ['node-ports', 'range'],
  ['tunnel-range', 'range'],
] as const

/**
 * Asks for each host: a machine that is not trusted must not be sent the password of another unless the user says so.
 */
function passwordAsker(): AskPassword {
  let last = ''
  let lastHost = ''
  return async (host) => {
    const offersLast = lastHost !== '' && lastHost !== host
    const typed = await askHidden(`Password of sudo on ${host}${offersLast ? ` (Enter: as on ${lastHost})` : ''}: `)
    if (typed !== '' || !offersLast) last = typed
    lastHost = host
    return last
  }
}

/** Runs the work with a temporary folder, which is also removed if the user interrupts it: archives in it are large. */
async function inTemporaryFolder(work: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-add-'))
  const remove = (): void => rmSync(folder, { recursive: true, force: true })
  const interrupted = (): void => {
    remove()
    process.exit(128 + constants.signals.SIGINT)
  }
  process.once('SIGINT', interrupted)
  try {
    await work(folder)
  } finally {
    process.off('SIGINT', interrupted)
    remove()
  }
}

/** `shoal add`. */
export const addVerb: Verb = {
  usage: 'add <hosts...>',
  summary: 'install Shoal on machines over ssh and join them to a cluster; without one, the first makes it',
  flags: [
    [
      '--via <host>',
      'a full peer of the cluster to join (default: one among the hosts, else this machine if it is one)',
    ],
    ['--new', 'not the cluster of this machine: unless a host is a member of one, the first makes a new one'],
    ['--guest', 'as guests, machines that you do not trust: Pods, no state, no vote and no keys'],
    ['--no-kubeconfig', "leave kubectl's own file as it is"],
    ...initFlags.map(([name, value]) => [`--${name} <${value}>`, 'for a new cluster, as for `shoal init`'] as const),
  ],
  examples: [
    'shoal add root@alpha.example.org pi@beta pi@gamma',
    'shoal add --via root@alpha.example.org --guest ssh://me@shop:2222',
  ],
  run: async (context, hosts, flags) => {
    if (flags['new'] === true && flags['via'] !== undefined)
      throw badArgument.make({ argument: '--new --via', expected: 'one of the two' })
    const options = {
      hosts,
      via: typeof flags['via'] === 'string' ? flags['via'] : undefined,
      ignoresLocal: flags['new'] === true,
      asGuests: flags['guest'] === true,
      initFlags: wordsOf(
        flags,
        initFlags.map(([name]) => name),
      ),
      kubeconfig: flags['kubeconfig'] === false ? undefined : ownKubeconfig(context.environment),
      project: join(dirname(context.main), '..'),
      node: context.node,
    }
    const deps = {
      progress: lineProgress(context.out, () => performance.now()),
      report: ({ message, remedy, code }: ShoalError): void => context.err(`shoal: ${message}\n  ${remedy} (${code})`),
      askPassword: process.stdin.isTTY ? passwordAsker() : undefined,
    }
    await inTemporaryFolder((work) => add({ ...options, work }, deps))
    return 0
  },
}
