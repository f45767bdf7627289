// Members that the log has just admitted, and that have not announced themselves yet. A machine is admitted before its
// daemon listens, and is then busy with a handshake for each member. To probe it would only bring suspicions, and there
// is nothing to take out of service yet. It keeps names and times only.
import type { BootMs, PeerId } from '../base/ids.ts'
import { arrivalMs } from './limits.ts'

/** Who is still expected. */
export class Newcomers {
  readonly #untilMs = new Map<PeerId, BootMs>()

  expect(peer: PeerId, nowMs: BootMs): void {
    this.#untilMs.set(peer, nowMs + arrivalMs)
  }

  has(peer: PeerId): boolean {
    return this.#untilMs.has(peer)
  }

  /** It has arrived, or is gone. */
  forget(peer: PeerId): void {
    this.#untilMs.delete(peer)
  }

  /** Whoever has had its time is a member like any other. */
  tick(nowMs: BootMs): void {
    for (const [peer, untilMs] of this.#untilMs) if (nowMs >= untilMs) this.#untilMs.delete(peer)
  }
}
