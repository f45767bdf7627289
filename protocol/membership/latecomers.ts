// Members that have refuted a suspicion a moment ago. They live and are late, as a peer is that starts on a busy
// machine, and will be late again. Each suspicion costs everybody messages and a change of the proxy's rules, which
// makes more peers late. So these get more time before the next one. It keeps times only, and suspects nobody.
import type { BootMs, PeerId } from '../base/ids.ts'
import { Lateness } from '../base/lateness.ts'
import { directTimeoutMs, indirectTimeoutMs } from './limits.ts'

const probeMs = directTimeoutMs + indirectTimeoutMs
/** A probe may have begun when the member had been silent for a while, and the next one may begin sooner. */
const margin = 1.5

/** How late each member has been. */
export class Latecomers {
  readonly #lateness = new Map<PeerId, Lateness>()

  /** A member showed that it lives after it had been suspected for so long. */
  refuted(peer: PeerId, suspectedMs: number, nowMs: BootMs): void {
    const lateness = this.#lateness.get(peer) ?? new Lateness(probeMs)
    lateness.note((probeMs * this.times(peer, nowMs) + suspectedMs) * margin, nowMs)
    this.#lateness.set(peer, lateness)
  }

  /** How many times longer than usual its answers may take. */
  times(peer: PeerId, nowMs: BootMs): number {
    return this.#lateness.get(peer)?.times(nowMs) ?? 1
  }

  forget(peer: PeerId): void {
    this.#lateness.delete(peer)
  }
}
