// Lets Pods' packets through what other programs on the machine drop: ufw, firewalld, Docker, an administrator's own
// nftables.conf, and the older iptables, whose rules nft does not see. They begin anew whenever they like, so this
// looks again and again. What the network between the machines needs is not opened here: which ports a machine shows to
// others is its owner's decision.
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { runCommand } from '../../platform/processes.ts'
import { clientsDevice } from '../clients/rules.ts'
import { commandFailed } from '../errors.ts'
import { commandTimeoutMs } from '../limits.ts'
import { listChains, transact } from '../nft.ts'
import { bridgeName } from '../overlay/cni.ts'
import { type Hook, type Opening, type OpeningContext, openings, planChain } from './plan.ts'
import { type ListedChain, readFirewalls } from './reading.ts'

/** A chain that drops what Pods need. */
export interface Obstacle {
  readonly chain: string
  readonly reason: string
}

const told: { readonly [hook in Hook]: string } = {
  forward: 'another program drops forwarded packets; those of Pods are let through',
  input: 'another program drops what comes in; what Pods and the tunnel need is let through',
}

/** iptables inserts by position, so the tunnel and the Pod network take turns. */
let lastTurn: Promise<unknown> = Promise.resolve()

export class Firewall {
  readonly #podNetworks: readonly string[]
  readonly #wanted: readonly Opening[]
  readonly #logger: Logger
  #obstacles: readonly Obstacle[] = []
  /** The run that waits for its turn, and the newest list of chains for it. */
  #waiting: Promise<void> | undefined
  #listed: string | undefined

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
    this.#listed = listed
    if (this.#waiting !== undefined) return this.#waiting
    this.#waiting = lastTurn.then(() => this.#open())
    lastTurn = Promise.allSettled([this.#waiting])
    return this.#waiting
  }

  async #open(): Promise<void> {
    this.#waiting = undefined
    const found: Obstacle[] = []
    for (const listed of await readFirewalls(this.#listed ?? (await listChains()).stdout)) {
      const chain = nameOf(listed)
      try {
        if (await this.#openChain(listed)) this.#logger.info(told[listed.chain.hook], { chain })
      } catch (error) {
        // The chain is another's: it may be gone by now, or its owner may let nobody else in.
        found.push({ chain, reason: messageOf(error) })
        this.#logger.warn('another program drops packets of Pods', { chain, error })
      }
    }
    this.#obstacles = found
  }

  /** Answers whether there was something to be done. */
  async #openChain({ chain, table, iptables }: ListedChain): Promise<boolean> {
    const commands = planChain(chain, table, this.#wanted)
    if (commands.nft.length === 0) return false
    try {
      if (iptables === undefined) await transact(commands.nft.join('\n'))
      else await run(`${iptables}-restore`, ['-w', '--noflush'], `*filter\n${commands.iptables.join('\n')}\nCOMMIT\n`)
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
    for (const network of missing) await run('firewall-cmd', ['--quiet', '--zone=trusted', `--add-source=${network}`])
    // Clients that come through another node have their own addresses.
    const lacksDevice = !stdout.includes(`"${clientsDevice}"`)
    if (lacksDevice) await run('firewall-cmd', ['--quiet', '--zone=trusted', `--change-interface=${clientsDevice}`])
    return missing.length > 0 || lacksDevice
  }
}

const nameOf = ({ chain: { family, table, name }, iptables }: ListedChain): string =>
  iptables?.endsWith('legacy') === true ? `${iptables} ${name}` : `${family} ${table} ${name}`

async function run(program: string, args: readonly string[], input = ''): Promise<void> {
  const { status, stderr } = await runCommand(program, args, { input, timeoutMs: commandTimeoutMs })
  if (status !== 0) throw commandFailed.make({ command: `${program} ${args.join(' ')}`, reason: stderr.trim() })
}
