// Counts this process's transactions on Shoal's tables until the kernel has reported them. A report beyond that count
// is of another program. The report itself does not tell: every transaction comes from a process named nft.

/** A transaction that was not reported this long after its end is forgotten: nobody was listening. */
const reportTimeoutMs = 10_000

interface Transaction {
  forgottenAtMs: number
}

class OwnTransactions {
  /** The oldest first. */
  readonly #unreported = new Set<Transaction>()

  /** Runs the script by `run`, which must reject if the kernel refuses it. */
  async count(script: string, run: () => Promise<void>): Promise<void> {
    if (!/\b(?:ip6?|inet|bridge) shoal/.test(script)) return run()
    this.#forgetOld()
    const transaction = { forgottenAtMs: Number.POSITIVE_INFINITY }
    this.#unreported.add(transaction)
    try {
      await run()
      transaction.forgottenAtMs = performance.now() + reportTimeoutMs
    } catch (error) {
      // A report may have been taken for this one. It was then of another transaction.
      if (!this.#unreported.delete(transaction)) this.takeOne()
      throw error
    }
  }

  /** Notes a report. False if no transaction was waiting for one. */
  takeOne(): boolean {
    this.#forgetOld()
    const [oldest] = this.#unreported
    return oldest !== undefined && this.#unreported.delete(oldest)
  }

  /** Notes that reports were lost. False if no transaction was waiting for one. */
  takeAll(): boolean {
    this.#forgetOld()
    const wasWaiting = this.#unreported.size > 0
    // The next reader may still hear of those that are running.
    for (const one of this.#unreported) if (Number.isFinite(one.forgottenAtMs)) this.#unreported.delete(one)
    return wasWaiting
  }

  #forgetOld(): void {
    const nowMs = performance.now()
    for (const one of this.#unreported) {
      if (one.forgottenAtMs > nowMs) return
      this.#unreported.delete(one)
    }
  }
}

/** A process has one ruleset, so it has one such count. */
export const ownTransactions = new OwnTransactions()
