// Of two machines one votes alone, and without it nothing is agreed. Before it shuts down it has the other one vote in
// its place, in the way of a peer that leaves. A file says that it only seems to leave, until it has taken that back:
// the machine may go down in between. Its record then says that it owns the vote, and the leader gives it back after
// the boot.
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import type { PeerId } from '../../protocol/base/ids.ts'
import { onlyPublicPeer } from '../../protocol/engine/sole-voter.ts'
import { BackOff, shortBackOff } from '../base/back-off.ts'
import type { Timer } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import { giveVoteUp, noteVoting, type RemovalDeps } from '../peer/joining/removal.ts'
import { readPeers } from '../peer/records.ts'
import { voteBackRetryMs } from './limits.ts'

export interface LentVoteDeps extends RemovalDeps {
  readonly logger: Logger
  readonly self: PeerId
  readonly name: string
  /** On disk. */
  readonly file: string
}

export class LentVote implements Startable {
  readonly #deps: LentVoteDeps
  readonly #backOff: BackOff
  #timer: Timer | undefined
  #stopped = false

  constructor(deps: LentVoteDeps) {
    this.#deps = deps
    this.#backOff = new BackOff(deps.clock, shortBackOff(voteBackRetryMs))
  }

  start(): Promise<void> {
    if (existsSync(this.#deps.file)) void this.#takeBack()
    return Promise.resolve()
  }

  stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    return Promise.resolve()
  }

  /** Does nothing unless this peer votes alone. Another full peer must live. */
  async lend(): Promise<void> {
    const { voters, self, name, file, logger, store } = this.#deps
    if (voters().length !== 1 || voters()[0] !== self) return
    // If the other machine or its line failed during the reboot, the one that visitors reach would have no quorum.
    if (onlyPublicPeer(readPeers(store)) === self) return
    try {
      await writeFile(file, '', { flush: true })
      await giveVoteUp(this.#deps, name)
    } catch (error) {
      logger.warn('no other peer votes in the place of this one: nothing is agreed while its machine is down', {
        error,
      })
    }
    await this.#takeBack()
  }

  /** This peer stands by again. It owns the vote, unless it had only borrowed it. */
  async #takeBack(): Promise<void> {
    const { self, file, clock, logger, store } = this.#deps
    const ownsVote = !readPeers(store).some((record) => record.peer !== self && record.ownsVote === true)
    try {
      await noteVoting(this.#deps, self, { leaving: false, ownsVote })
      await rm(file, { force: true })
    } catch (error) {
      logger.debug('this peer could not yet say that it stays', { error })
      if (!this.#stopped) this.#timer = clock.after(this.#backOff.nextMs(error), () => void this.#takeBack())
    }
  }
}
