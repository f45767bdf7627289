// Tells when something in the kernel should be compared with what is wanted: at the kernel's notifications, and slowly
// besides. socat reads them, since Node has no netlink sockets and `nft monitor` keeps a copy of every set in memory.
// Source: netlink(7).
import { BackOff } from '../../base/back-off.ts'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { runCommand } from '../../platform/processes.ts'
import { kernelCheckEveryMs, rulesCheckEveryMs } from '../limits.ts'

/** The header of a message. */
export const headerBytes = 16
const typeOffset = 4

/** Listeners are called at most this often. */
const pauseMs = 200
/** After so many calls in a row, they are called only after the `busyPauseMs` of their subject. */
const busyCalls = 50
const restartLimits = { firstMs: 100, maxMs: 600_000 }

/** What a subscriber brings. */
export interface NotificationDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/** One kind of notifications. */
export interface Subject {
  /** For the log. */
  readonly name: string
  /** The netlink protocol. */
  readonly protocol: number
  /** Its multicast groups, by their numbers up to 32. */
  readonly groups: readonly number[]
  readonly busyPauseMs?: number
  /** Gets every message, and answers whether listeners are to be called. */
  readonly isRelevant: (type: number, message: Buffer) => boolean
  /** Told when notifications were lost. */
  readonly missed?: () => void
  /** Whether some changes currently come without a notification. */
  readonly needsPolling?: () => boolean
}

/** socat's address: AF_NETLINK, SOCK_RAW, and a sockaddr_nl without its family. */
function socketOf({ protocol, groups }: Subject): string {
  const address = Buffer.alloc(10)
  address.writeUInt32LE(
    groups.reduce((mask, group) => mask + 2 ** (group - 1), 0),
    6,
  )
  return `SOCKET-RECV:16:3:${protocol}:x${address.toString('hex')}`
}

class Reader {
  readonly listeners = new Set<() => void>()
  readonly #deps: NotificationDeps
  readonly #subject: Subject
  readonly #backOff: BackOff
  readonly #stopping = new AbortController()
  readonly #polling: Timer
  #unread = Buffer.alloc(0)
  /** Only a first message proves that socat listens. */
  #isListening = false
  #callsDue = 0
  #callsInARow = 0
  #calledMs: number
  #pause: Timer | undefined
  #restart: Timer | undefined

  constructor(deps: NotificationDeps, subject: Subject) {
    this.#deps = deps
    this.#subject = subject
    this.#backOff = new BackOff(deps.clock, restartLimits)
    this.#calledMs = deps.clock.bootMs()
    this.#polling = every(deps.clock, rulesCheckEveryMs, () => this.#poll())
    void this.#read()
  }

  stop(): void {
    this.#stopping.abort()
    for (const timer of [this.#polling, this.#pause, this.#restart]) timer?.cancel()
  }

  #poll(): void {
    const isDue = this.#deps.clock.bootMs() - this.#calledMs >= kernelCheckEveryMs
    if (isDue || !this.#isListening || this.#subject.needsPolling?.() === true) this.#call()
  }

  async #read(): Promise<void> {
    const { signal } = this.#stopping
    const socat = ['--pdeathsig', 'KILL', 'socat', '-u', '-b', '65536', socketOf(this.#subject), 'STDOUT']
    const { stderr } = await runCommand('setpriv', socat, { signal, onOutput: (chunk) => this.#receive(chunk) })
    if (signal.aborted) return
    // Many changes at once overflow the socket, which ends socat.
    const hasOverflowed = stderr.includes('No buffer space')
    const hasWorked = hasOverflowed || this.#isListening
    this.#isListening = false
    this.#unread = Buffer.alloc(0)
    if (hasWorked) this.#backOff.reset()
    if (!hasOverflowed)
      this.#deps.logger.warn('cannot watch the kernel for changes', { of: this.#subject.name, reason: stderr.trim() })
    this.#restart = this.#deps.clock.after(this.#backOff.nextMs(), () => {
      void this.#read()
      if (hasWorked) this.#subject.missed?.()
      this.#changed()
    })
  }

  #receive(chunk: Buffer): void {
    if (this.#stopping.signal.aborted) return
    // Something may have changed before socat listened.
    let isChanged = !this.#isListening
    this.#isListening = true
    this.#unread = Buffer.concat([this.#unread, chunk])
    while (this.#unread.length >= headerBytes) {
      const length = Math.max(headerBytes, this.#unread.readUInt32LE())
      if (length > this.#unread.length) break
      const message = this.#unread.subarray(0, length)
      if (this.#subject.isRelevant(message.readUInt16LE(typeOffset), message)) isChanged = true
      this.#unread = this.#unread.subarray(length)
    }
    if (isChanged) this.#changed()
  }

  /** The second call is for a listener that was still busy with an earlier change. */
  #changed(): void {
    this.#callsDue = 2
    if (this.#pause === undefined) this.#callWhileDue()
  }

  #callWhileDue(): void {
    this.#pause = undefined
    if (this.#callsDue === 0) {
      this.#callsInARow = 0
      return
    }
    this.#callsDue--
    this.#callsInARow++
    const { busyPauseMs = pauseMs } = this.#subject
    const delayMs = this.#callsInARow > busyCalls ? busyPauseMs : pauseMs
    this.#pause = this.#deps.clock.after(delayMs, () => this.#callWhileDue())
    this.#call()
  }

  #call(): void {
    this.#calledMs = this.#deps.clock.bootMs()
    for (const listener of this.listeners) listener()
  }
}

/** The tunnel and the Pod network share one reader of each subject. */
const readers = new Map<Subject, Reader>()

/** Calls `check` whenever the subject may have changed. Returns a function that unsubscribes. */
export function subscribe(deps: NotificationDeps, subject: Subject, check: () => void): () => void {
  const reader = readers.getOrInsertComputed(subject, () => new Reader(deps, subject))
  reader.listeners.add(check)
  return () => {
    if (!reader.listeners.delete(check) || reader.listeners.size > 0) return
    reader.stop()
    readers.delete(subject)
  }
}
