// Two machines that show the same key: a backup, or the image of a disk, was started while the first machine lives.
// Noise cannot tell them apart, so who has a second connection with a peer asks at both ends which run of a daemon is
// there. As long as the first answers, the other one is refused, and neither is heard nor spoken to meanwhile. Who
// comes while nobody else is there is let in: a machine that moved, restarted or was made anew from its backup. Only
// one that was refused before has to wait a while then, or it would take the place of the first at that one's next
// restart.
// The streams on which is asked are runs.ts's matter.
import type { Connection } from '@libp2p/interface'
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Clock } from '../../base/clock.ts'
import { copyReturnMs, copyTakesOverMs } from '../limits.ts'
import type { Trust } from './trust.ts'

/** What of a connection matters here. */
export type CopiesConnection = Pick<Connection, 'status' | 'abort'>

export interface CopiesDeps<Link extends CopiesConnection> {
  readonly trust: Trust
  readonly clock: Clock
  /**
   * Which run of a daemon is at the other end; empty for a version that does not say, undefined when nobody answers.
   */
  readonly runOf: (connection: Link) => Promise<string | undefined>
  /** The IP address at the other end. */
  readonly addressOf: (connection: Link) => string
  /** The machine behind this connection is refused, since the one at the address `kept` lives. */
  readonly refused: (peer: PeerId, connection: Link, kept: string) => void
}

/** What is known of a peer that has a connection. */
interface Runs<Link> {
  /** Connections on which it is heard, all of the same run. */
  readonly admitted: Set<Link>
  present?: string
  /** The run before the present one, and until when it counts as the first machine if it comes back. */
  former?: { readonly run: string; readonly untilMs: number }
  /** Addresses of the last machine that was refused, and of the one for which it was; never the same. */
  copy?: { readonly address: string; readonly kept: string }
  /** When the last admitted connection ended. */
  goneMs?: number
}

export class Copies<Link extends CopiesConnection> {
  readonly #deps: CopiesDeps<Link>
  readonly #peers = new Map<PeerId, Runs<Link>>()
  readonly #verdicts = new WeakMap<Link, true | Promise<boolean>>()

  constructor(deps: CopiesDeps<Link>) {
    this.#deps = deps
  }

  /**
   * Whether a peer is heard and spoken to on a connection; at once when it has no other. Strangers are no matter of
   * this.
   */
  admits(peer: PeerId, connection: Link): true | Promise<boolean> {
    if (!this.#deps.trust.trusted(peer)) return true
    const known = this.#verdicts.get(connection)
    if (known !== undefined) return known
    const verdict = this.#judge(peer, connection)
    this.#verdicts.set(connection, verdict)
    return verdict
  }

  /** Whether nothing has to be asked any more. */
  isSettled(connection: Link): boolean {
    return this.#verdicts.get(connection) === true
  }

  closed(peer: PeerId, connection: Link): void {
    const runs = this.#peers.get(peer)
    if (runs?.admitted.delete(connection) === true && runs.admitted.size === 0) runs.goneMs = this.#deps.clock.bootMs()
  }

  #judge(peer: PeerId, connection: Link): true | Promise<boolean> {
    const runs = this.#peers.getOrInsertComputed(peer, () => ({ admitted: new Set() }))
    if ([...runs.admitted].some(({ status }) => status === 'open')) return this.#compare(peer, runs, connection)
    const { copy, goneMs = -Infinity } = runs
    if (copy?.address === this.#deps.addressOf(connection) && this.#deps.clock.bootMs() - goneMs < copyTakesOverMs) {
      this.#deps.refused(peer, connection, copy.kept)
      return Promise.resolve(false)
    }
    runs.admitted.add(connection)
    void this.#deps.runOf(connection).then((run) => this.#note(runs, run))
    return true
  }

  async #compare(peer: PeerId, runs: Runs<Link>, connection: Link): Promise<boolean> {
    const { runOf } = this.#deps
    const asked = runOf(connection)
    for (const other of [...runs.admitted]) {
      const [own, theirs] = await Promise.all([asked, runOf(other)])
      if (own === undefined) {
        // Perhaps it was only late; whoever is there dials again.
        connection.abort(new Error('nobody answers'))
        return false
      }
      if (theirs === undefined) {
        runs.admitted.delete(other)
        other.abort(new Error('nobody answers, and the peer is here again'))
      } else if (own !== theirs && this.#wasFirst(runs, own)) {
        runs.admitted.delete(other)
        this.#refuse(peer, runs, other, connection)
      } else if (own !== theirs) {
        this.#refuse(peer, runs, connection, other)
        return false
      }
    }
    runs.admitted.add(connection)
    this.#verdicts.set(connection, true)
    this.#note(runs, await asked)
    return true
  }

  #refuse(peer: PeerId, runs: Runs<Link>, connection: Link, other: Link): void {
    const [address, kept] = [connection, other].map(this.#deps.addressOf)
    if (address === undefined || kept === undefined) return
    // Behind one address nobody can tell them apart once the first is gone.
    if (address !== kept) runs.copy = { address, kept }
    this.#deps.refused(peer, connection, kept)
  }

  /** The first machine lost its connections for a moment, and a copy came in between. */
  #wasFirst({ present, former }: Runs<Link>, run: string): boolean {
    if (run === '') return false
    return run === present || (run === former?.run && this.#deps.clock.bootMs() < former.untilMs)
  }

  #note(runs: Runs<Link>, run: string | undefined): void {
    if (run === undefined || run === runs.present) return
    if (runs.present !== undefined)
      runs.former = { run: runs.present, untilMs: this.#deps.clock.bootMs() + copyReturnMs }
    runs.present = run
  }
}
