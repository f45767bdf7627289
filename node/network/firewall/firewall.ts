// Lets Pods' packets through what other programs on the machine drop: ufw, firewalld, Docker, an administrator's own
// nftables.conf, and the older iptables, whose rules nft does not see. They begin anew whenever they like, so this
// looks again and again. What the network between the machines needs is not opened here: which ports a machine shows to
// others is its owner's decision.
import { readFileSync } from 'node:fs'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import { expecting } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import type { CommandResult } from '../../platform/standing-shells.ts'
import { commandFailed } from '../errors.ts'
import { commandTimeoutMs } from '../limits.ts'
import { transact } from '../nft.ts'
import { bridgeName } from '../overlay/cni.ts'
import { readIptables, readNftTable, type Rule, type Table } from './chains.ts'
import {
  type ForeignChain,
  foreignChains,
  type Hook,
  isRuleOf,
  missingIn,
  type Opening,
  type OpeningContext,
  openingCommand,
  openings,
  withoutRule,
} from './plan.ts'

/** A chain that drops what Pods need. */
export interface Obstacle {
  readonly chain: string
  readonly reason: string
}

const told: { readonly [hook in Hook]: string } = {
  forward: 'another program drops forwarded packets; those of Pods are let through',
  input: 'another program drops what comes in; what Pods and the tunnel need is let through',
}

const legacyPrograms: { readonly [family in Family]: string } = { IPv4: 'iptables-legacy', IPv6: 'ip6tables-legacy' }
const legacyTables: { readonly [family in Family]: string } = {
  IPv4: '/proc/net/ip_tables_names',
  IPv6: '/proc/net/ip6_tables_names',
}

/** The kernel has these names at hand, so no other thread is woken to read them. */
function legacyTablesOf(family: Family): readonly string[] {
  try {
    return readFileSync(legacyTables[family], 'utf8').split('\n')
  } catch (error) {
    return expecting(['ENOENT', 'EACCES'], [])(error)
  }
}

/** All tables of nftables with their chains, without rules. */
export const listChains = (): Promise<CommandResult> =>
  runCommand('nft', ['list', 'chains'], { timeoutMs: commandTimeoutMs })

export class Firewall {
  readonly #podNetworks: readonly string[]
  readonly #wanted: readonly Opening[]
  readonly #logger: Logger
  #obstacles: readonly Obstacle[] = []
  #opening: Promise<void> | undefined

  /** `more`: what else must pass, and the networks from which it comes. */
  constructor(
    contexts: readonly OpeningContext[],
    logger: Logger,
    more: { readonly openings: readonly Opening[]; readonly networks: readonly string[] } = {
      openings: [],
      networks: [],
    },
  ) {
    this.#podNetworks = [...contexts.map(({ clusterCidr }) => clusterCidr), ...more.networks]
    this.#wanted = [...contexts.flatMap((context) => openings(context, bridgeName)), ...more.openings]
    this.#logger = logger
  }

  /** What could not be opened when it was last looked at. */
  obstacles(): readonly Obstacle[] {
    return this.#obstacles
  }

  /**
   * Opens what has been closed since the last time; once, though several ask at a time. `listed`: what `listChains` has
   * just said.
   */
  open(listed?: string): Promise<void> {
    this.#opening ??= this.#open(listed).finally(() => {
      this.#opening = undefined
    })
    return this.#opening
  }

  async #open(listed: string | undefined): Promise<void> {
    const found: Obstacle[] = []
    for (const { chain, hook, missing, act } of [
      ...(await this.#closed(listed ?? (await listChains()).stdout)),
      ...(await this.#closedLegacy()),
    ]) {
      if (missing.length === 0) continue
      try {
        if (await act()) this.#logger.info(told[hook], { chain })
      } catch (error) {
        // The chain is another's: it may be gone by now, or its owner may let nobody else in.
        found.push({ chain, reason: messageOf(error) })
        this.#logger.warn('another program drops packets of Pods', { chain, error })
      }
    }
    this.#obstacles = found
  }

  async #closed(listed: string): Promise<readonly Closed[]> {
    const closed: Closed[] = []
    for (const [name, chains] of Map.groupBy(foreignChains(listed), ({ family, table }) => `${family} ${table}`)) {
      // Tersely, without the elements of sets: a block list can have a million.
      const { stdout } = await runCommand('nft', ['--terse', '--handle', 'list', 'table', ...name.split(' ')], {
        timeoutMs: commandTimeoutMs,
      })
      const table = readNftTable(stdout)
      for (const chain of chains) {
        const missing = missingIn(chain, table, this.#wanted)
        closed.push({ chain: nameOf(chain), hook: chain.hook, missing, act: () => this.#insert(chain, table, missing) })
      }
    }
    return closed
  }

  async #insert(chain: ForeignChain, table: Table, missing: readonly Opening[]): Promise<boolean> {
    if (isOfIptables(chain) && missing.some(({ hasPort }) => hasPort === true) && (await hasIptables()))
      return insertByIptables('iptables-nft', chain.name, missing)
    const deletions = shadowed(table, chain.name, missing).map(
      ({ handle }) => `delete rule ${nameOf(chain)} handle ${handle}`,
    )
    try {
      await transact([...deletions, ...missing.map((opening) => openingCommand(chain, opening))].join('\n'))
      return true
    } catch (error) {
      if (chain.table !== 'firewalld') throw error
      return this.#askFirewalld()
    }
  }

  /**
   * Since version 2 firewalld lets nobody else into its table. Its own way is a zone for the Pods' networks; `trusted`
   * is the one that lets them through to each other, and also to all servers of the machine. Answers whether there was
   * something to be done.
   */
  async #askFirewalld(): Promise<boolean> {
    const { stdout } = await runCommand('nft', ['list', 'table', 'inet', 'firewalld'], { timeoutMs: commandTimeoutMs })
    const missing = this.#podNetworks.filter((network) => !stdout.includes(` saddr ${network} `))
    for (const network of missing) await run('firewall-cmd', '--quiet', '--zone=trusted', `--add-source=${network}`)
    return missing.length > 0
  }

  /** Where nobody uses the older iptables it must not be asked: the question alone makes its tables. */
  async #closedLegacy(): Promise<readonly Closed[]> {
    const closed: Closed[] = []
    for (const family of new Set(this.#wanted.map((opening) => opening.family))) {
      if (!legacyTablesOf(family).includes('filter')) continue
      const program = legacyPrograms[family]
      const table = await listIptables(program)
      for (const hook of ['input', 'forward'] as const) {
        const name = hook.toUpperCase()
        const chain = { family: family === 'IPv4' ? 'ip' : 'ip6', table: 'filter', name, hook }
        const missing = missingIn(chain, table, this.#wanted)
        closed.push({ chain: `${program} ${name}`, hook, missing, act: () => insertByIptables(program, name, missing) })
      }
    }
    return closed
  }
}

interface Closed {
  readonly chain: string
  readonly hook: Hook
  readonly missing: readonly Opening[]
  /** Opens it; false when it was open by other means. */
  readonly act: () => Promise<boolean>
}

const isOfIptables = ({ family, table, name }: ForeignChain): boolean =>
  family === 'ip' && table === 'filter' && ['INPUT', 'FORWARD'].includes(name)

const hasIptables = async (): Promise<boolean> =>
  (await runCommand('iptables-nft', ['--version'], { timeoutMs: commandTimeoutMs })).status === 0

/** Rules for these openings that no packet reaches. They are removed, so that they do not pile up. */
const shadowed = (table: Table, chain: string, missing: readonly Opening[]): readonly Rule[] =>
  table.get(chain)?.rules.filter((rule) => missing.some((opening) => isRuleOf(opening, rule))) ?? []

async function listIptables(program: string, ...chain: readonly string[]): Promise<Table> {
  const { stdout } = await runCommand(program, ['-w', '-S', ...chain], { timeoutMs: commandTimeoutMs })
  return readIptables(stdout)
}

/** Answers whether there was something to be done: nft may print in other words what iptables has written. */
async function insertByIptables(program: string, chain: string, wanted: readonly Opening[]): Promise<boolean> {
  const whole = await listIptables(program)
  // iptables lists no table in which nft has written a rule that it cannot read.
  const table = whole.has(chain) ? whole : await listIptables(program, chain)
  let isChanged = false
  for (const opening of withoutRule(table, chain, wanted)) {
    const rule = [chain, ...opening.options, '-j', 'ACCEPT']
    if (shadowed(table, chain, [opening]).length > 0) await run(program, '-w', '-D', ...rule)
    else if ((await runCommand(program, ['-w', '-C', ...rule], { timeoutMs: commandTimeoutMs })).status === 0) continue
    await run(program, '-w', '-I', ...rule)
    isChanged = true
  }
  return isChanged
}

const nameOf = ({ family, table, name }: ForeignChain): string => `${family} ${table} ${name}`

async function run(program: string, ...args: readonly string[]): Promise<void> {
  const { status, stderr } = await runCommand(program, args, { timeoutMs: commandTimeoutMs })
  if (status !== 0) throw commandFailed.make({ command: `${program} ${args.join(' ')}`, reason: stderr.trim() })
}
