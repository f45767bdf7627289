// How long the kubelet takes over one Pod, for whoever watches the kubelets: each pass, and the way from the first
// sight to running.
import type { Clock } from '../../base/clock.ts'
import type { Metrics } from '../../base/metrics.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { passSeconds, startSeconds } from '../metrics.ts'

export interface PodTimesDeps {
  readonly clock: Pick<Clock, 'bootMs'>
  readonly metrics: Metrics
}

export class PodTimes {
  readonly #deps: PodTimesDeps
  /** Undefined once it runs, also if it did so before this daemon. */
  #startingSinceMs: number | undefined
  #isFirst = true

  constructor(deps: PodTimesDeps, pod: Pod) {
    this.#deps = deps
    this.#startingSinceMs = (pod.status?.phase ?? 'Pending') === 'Pending' ? deps.clock.bootMs() : undefined
  }

  /** A pass begins; the answer is to be called at its end. */
  begin(): (isEnding: boolean) => void {
    const { clock, metrics } = this.#deps
    const startMs = clock.bootMs()
    return (isEnding) => {
      metrics
        .histogram(passSeconds)
        .observe(
          { operation_type: isEnding ? 'kill' : this.#isFirst ? 'create' : 'sync' },
          (clock.bootMs() - startMs) / 1000,
        )
      this.#isFirst = false
    }
  }

  /** The Pod is reported to be in this phase. */
  reported(phase: string | undefined): void {
    if (phase !== 'Running' || this.#startingSinceMs === undefined) return
    this.#deps.metrics.histogram(startSeconds).observe({}, (this.#deps.clock.bootMs() - this.#startingSinceMs) / 1000)
    this.#startingSinceMs = undefined
  }
}
