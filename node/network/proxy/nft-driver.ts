// Puts rules into force: hands transactions to nft and knows what is in force now. A change that nft refuses is answered by
// loading everything again; it never leaves half a change behind, since nft's transactions are atomic.
// Changes go to an nft that stays (nft(8), --interactive): endpoints of a dead peer must be out in milliseconds, and a large
// daemon needs more than those to start any program. Whole tables go to an nft of their own.
import type { Logger } from '../../base/logger.ts'
import type { Family } from '../../objects/services/ip-families.ts'
import { Dialogue } from '../../platform/dialogue.ts'
import { changesPerSession, commandTimeoutMs, lineTransactionMaxChars } from '../limits.ts'
import { Firewall, type Obstacle } from '../firewall/firewall.ts'
import type { OpeningContext } from '../firewall/plan.ts'
import { FlushGuard } from '../flush-guard/guard.ts'
import { listChains, nftRefused, nftWork, transact } from '../nft.ts'
import { routeBridged } from '../overlay/bridged.ts'
import { bridgeName } from '../overlay/cni.ts'
import { sharedRun } from '../shared-run.ts'
import { foreignEdits } from '../tables/monitor.ts'
import { ownTransactions } from '../tables/own-transactions.ts'
import { replaceTables } from '../tables/replace.ts'
import { Frontends, type RulesChange } from './frontends.ts'
import { closeLoopback, lendLoopback, rewritingObjection } from './loopback.ts'
import type { Rule } from './model.ts'
import {
  chainsOf, change, type Elements, elementsOf, type RulesContext, tableName, tableOf, wholeTable, withLoopbackPrograms,
} from './rules.ts'

/** A question whose answer nft knows without the kernel: it is said when everything before it is done. */
const question = 'describe ip version'
const answer = /^payload expression,.*\n/m

interface InForce {
  readonly frontends: Frontends
  readonly fenced: readonly string[]
  readonly own: readonly string[]
  readonly loopbackPrograms: readonly string[]
}

/** What happens around each load of whole tables. */
interface WholeLoad {
  /** The tables open ports, so whatever protects the Pods behind them comes first. */
  readonly before?: () => Promise<void>
  readonly after?: () => void
}

export class NftDriver {
  /** The ports at which programs keep 127.0.0.1, from the next `apply` on. */
  loopbackPrograms: readonly string[] = []
  readonly #contexts: readonly RulesContext[]
  readonly #logger: Logger
  readonly #firewall: Firewall
  readonly #flushGuard: FlushGuard
  readonly #wholeLoad: WholeLoad
  /** As counted before the latest load of whole tables. */
  #foreignEdits = 0
  #inForce: InForce | undefined
  /** Somebody removed what was in force. */
  #isGone = false
  /** Settles when the latest load of whole tables has ended. */
  #loaded: Promise<unknown> = Promise.resolve()
  readonly #sharedCheck = sharedRun(() => this.#check())
  /** At any check. Not every kernel takes that table. */
  #hadBridgeTable = false
  readonly #chains: Record<Family, Set<string>> = { IPv4: new Set(), IPv6: new Set() }
  #session: Dialogue | undefined
  #changes = 0
  /** As found at the latest load of whole tables. */
  #rewritesLoopback = false
  /** False for an nft that was built without its interactive mode. */
  #listens = true

  /** `contexts`: one for each family of addresses that this machine has. */
  constructor(contexts: readonly (RulesContext & OpeningContext)[], logger: Logger, wholeLoad: WholeLoad = {}) {
    this.#wholeLoad = wholeLoad
    this.#contexts = contexts
    this.#logger = logger
    this.#firewall = new Firewall(contexts, logger)
    this.#flushGuard = new FlushGuard(contexts, logger)
  }

  /** What other programs drop of what Pods need, as far as it could not be opened. */
  obstacles(): readonly Obstacle[] {
    return this.#firewall.obstacles()
  }

  /**
   * Resolves when exactly these rules are in force, and packets from `fenced` addresses taken by nobody; `own` are those of this machine's Pods.
   * `news` says how the rules differ from those of the last call, and then only that is looked at: of ten thousand Services one has
   * changed, and its endpoints should be out in milliseconds.
   */
  async apply(rules: Iterable<Rule>, fenced: readonly string[] = [], own: readonly string[] = [], news?: RulesChange): Promise<void> {
    const known = this.#isGone ? undefined : this.#inForce
    this.#isGone = false
    if (known !== undefined) {
      const { gone, come } = known.frontends.replace(rules, news)
      const { loopbackPrograms } = this
      const changes = this.#contexts.map(({ family }) => {
        const left = elementsOf(gone, known.fenced, family, known.own)
        const before = withLoopbackPrograms(left, known.loopbackPrograms, family)
        const after = withLoopbackPrograms(elementsOf(come, fenced, family, own), loopbackPrograms, family)
        return { family, after, script: change(before, after, this.#chains[family], family) }
      })
      // Both families in one transaction.
      const script = changes.flatMap((one) => (one.script === '' ? [] : [one.script])).join('\n')
      try {
        if (script !== '') await this.#change(script)
        this.#inForce = { frontends: known.frontends, fenced, own, loopbackPrograms }
        if (!this.#rewritesLoopback) lendLoopback(come, bridgeName)
        for (const { family, after } of changes) this.#remember(family, after)
        return
      } catch (error) {
        this.#logger.warn('a change of the rules was refused; loading all of them', { error })
      }
    }
    const loading = this.#loadAll(rules, fenced, own)
    this.#loaded = Promise.allSettled([loading])
    await loading
  }

  async #loadAll(rules: Iterable<Rule>, fenced: readonly string[], own: readonly string[]): Promise<void> {
    this.#inForce = undefined
    this.#foreignEdits = foreignEdits()
    const seesBridged = await this.#routeBridged()
    const whole = [...rules]
    const rewritesLoopback = await this.#tryRewriting()
    const { loopbackPrograms } = this
    const tables = this.#contexts.map((context) => ({
      context: { ...context, seesBridged, rewritesLoopback },
      all: withLoopbackPrograms(elementsOf(whole, fenced, context.family, own), loopbackPrograms, context.family),
    }))
    await this.#wholeLoad.before?.()
    await replaceTables(tables.map(({ context, all }) => wholeTable(context, all)).join('\n'))
    this.#inForce = { frontends: new Frontends(whole), fenced, own, loopbackPrograms }
    if (rewritesLoopback) closeLoopback(bridgeName)
    else lendLoopback(whole, bridgeName)
    this.#wholeLoad.after?.()
    for (const { context, all } of tables) {
      this.#chains[context.family].clear()
      this.#remember(context.family, all)
    }
    await this.#flushGuard.hold()
    await this.#listen()
  }

  async #tryRewriting(): Promise<boolean> {
    const reason = this.#rewritesLoopback ? undefined : await rewritingObjection()
    if (reason !== undefined) this.#logger.info('only host ports that name 127.0.0.1 answer there', { reason })
    this.#rewritesLoopback = reason === undefined
    return this.#rewritesLoopback
  }

  async #routeBridged(): Promise<boolean> {
    try {
      return await routeBridged(this.#contexts)
    } catch (error) {
      this.#logger.info('Services see this machine in the place of clients that are Pods on it', { error })
      return false
    }
  }

  /**
   * Whether the tables are still there; Pods' packets are let through again on the way. `flush ruleset` takes the tables away, and
   * Debian's nftables.service begins with it: then the next `apply` loads everything. It may be asked while rules are applied.
   */
  isIntact(): Promise<boolean> {
    return this.#sharedCheck()
  }

  async #check(): Promise<boolean> {
    const loaded = this.#loaded
    await loaded
    if (this.#inForce === undefined) return true
    // Pods wait meanwhile, so nft is not asked what the kernel has reported already.
    const listed = this.#foreignEdits === foreignEdits() ? await listChains() : undefined
    const opening = this.#firewall.open(listed?.stdout)
    // A load that has begun meanwhile restores whatever the list lacks.
    if (loaded === this.#loaded) {
      this.#isGone = this.#foreignEdits !== foreignEdits() || (listed?.status === 0 && !this.#hasTables(listed.stdout))
    }
    if (!this.#isGone) return opening.then(() => true)
    this.#logger.warn('somebody removed or changed the rules; loading all of them')
    return false
  }

  #hasTables(listed: string): boolean {
    const tables = new Set(listed.split('\n'))
    const hasBridgeTable = tables.has(`table bridge ${tableName} {`)
    const hasAll = (hasBridgeTable || !this.#hadBridgeTable) && this.#contexts.every(({ family }) => tables.has(`table ${tableOf(family)} {`))
    this.#hadBridgeTable ||= hasBridgeTable
    return hasAll
  }

  #remember(family: Family, elements: Elements): void {
    for (const chain of chainsOf(elements)) this.#chains[family].add(chain)
  }

  async #change(script: string): Promise<void> {
    const session = this.#session
    if (session === undefined || !session.open || script.length > lineTransactionMaxChars) {
      await transact(script)
      await this.#listen()
      return
    }
    await ownTransactions.count(script, () => this.#tell(session, script))
  }

  async #tell(session: Dialogue, script: string): Promise<void> {
    // Commands on one line are one transaction, as those of one file are.
    const line = script.replaceAll('\n', '; ')
    const reply = await nftWork.session.track(session.ask(`${line}\n${question}\n`, commandTimeoutMs))
    this.#changes++
    if (this.#changes >= changesPerSession) this.#renew()
    if (reply.kind === 'ended' || reply.text !== '') throw nftRefused(reply.kind === 'ended' ? `nft ended: ${reply.text}` : reply.text)
  }

  /** It remembers every line for a person who might want it again: another one begins without them. */
  #renew(): void {
    this.#session?.close()
    this.#session = undefined
  }

  /** Has an nft ready for the next change. */
  async #listen(): Promise<void> {
    if (!this.#listens || this.#session?.open === true) return
    // Without a home it keeps no file of what was typed.
    const session = new Dialogue({ file: 'env', args: ['HOME=/nonexistent', 'nft', '--interactive'], mark: answer })
    const reply = await session.ask(`${question}\n`, commandTimeoutMs)
    this.#listens = reply.kind === 'answer'
    this.#changes = 0
    if (reply.kind === 'answer') this.#session = session
    else this.#logger.info('nft does not listen; each change starts it anew', { reason: reply.text })
  }

  /** Lets go of nft; the rules stay in force. */
  close(): void {
    this.#session?.close()
    this.#flushGuard.release()
  }
}
