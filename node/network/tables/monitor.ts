// Tells when another program has changed the ruleset of nftables, by the kernel's notifications. socat reads them,
// since Node has no netlink sockets and `nft monitor` keeps a copy of every set in memory.
// Sources: netlink(7); linux/netfilter/nf_tables.h.
import { BackOff } from '../../base/back-off.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { runCommand } from '../../platform/processes.ts'

/** AF_NETLINK, SOCK_RAW and NETLINK_NETFILTER, bound to the group NFNLGRP_NFTABLES. */
const socket = 'SOCKET-RECV:16:3:12:x00000000000040000000'
const reader = ['--pdeathsig', 'KILL', 'socat', '-u', '-b', '65536', socket, 'STDOUT']

const headerBytes = 16
const typeOffset = 4
/** The first attribute of a message about a table, a chain or a rule is the table's name. */
const tableNameOffset = 24
const tableDeleted = 2
/** Higher types are about sets and other objects. */
const ruleDeleted = 8

/** Listeners are called at most this often. */
const pauseMs = 200
const restartLimits = { firstMs: 100, maxMs: 600_000 }

interface MonitorDeps {
  readonly clock: Clock
  readonly logger: Logger
}

function isRelevant(message: Buffer): boolean {
  const type = message.readUInt8(typeOffset)
  if (type > ruleDeleted) return false
  return type === tableDeleted || !message.toString('latin1', tableNameOffset).startsWith('shoal')
}

class Monitor {
  readonly listeners = new Set<() => void>()
  readonly #deps: MonitorDeps
  readonly #backOff: BackOff
  readonly #stopping = new AbortController()
  #unread = Buffer.alloc(0)
  #callsDue = 0
  #pause: Timer | undefined
  #restart: Timer | undefined

  constructor(deps: MonitorDeps) {
    this.#deps = deps
    this.#backOff = new BackOff(deps.clock, restartLimits)
    void this.#read()
  }

  stop(): void {
    this.#stopping.abort()
    this.#pause?.cancel()
    this.#restart?.cancel()
  }

  async #read(): Promise<void> {
    const { signal } = this.#stopping
    this.#unread = Buffer.alloc(0)
    const { stderr } = await runCommand('setpriv', reader, { signal, onOutput: (chunk) => this.#receive(chunk) })
    if (signal.aborted) return
    // A large transaction overflows the socket, which ends socat.
    if (stderr.includes('No buffer space')) this.#backOff.reset()
    else this.#deps.logger.warn('cannot watch the firewall for changes', { reason: stderr.trim() })
    this.#restart = this.#deps.clock.after(this.#backOff.nextMs(), () => {
      void this.#read()
      this.#changed()
    })
  }

  #receive(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk])
    while (this.#unread.length >= headerBytes) {
      const length = Math.max(headerBytes, this.#unread.readUInt32LE())
      if (length > this.#unread.length) return
      if (isRelevant(this.#unread.subarray(0, length))) this.#changed()
      this.#unread = this.#unread.subarray(length)
    }
  }

  /** The second call is for a listener that was still busy with an earlier change. */
  #changed(): void {
    this.#callsDue = 2
    if (this.#pause === undefined) this.#call()
  }

  #call(): void {
    this.#pause = undefined
    if (this.#callsDue === 0) return
    this.#callsDue--
    this.#pause = this.#deps.clock.after(pauseMs, () => this.#call())
    for (const listener of this.listeners) listener()
  }
}

/** The tunnel and the Pod network share one reader. */
let shared: Monitor | undefined

/** Calls `changed` when a table is deleted or another program's rules change. Returns a function that unsubscribes. */
export function onRulesetChange(deps: MonitorDeps, changed: () => void): () => void {
  const monitor = (shared ??= new Monitor(deps))
  monitor.listeners.add(changed)
  return () => {
    if (!monitor.listeners.delete(changed) || monitor.listeners.size > 0) return
    monitor.stop()
    shared = undefined
  }
}
