// Counts the starts of one Pod and the exits of its containers for the kubelet's metrics.
import type { Metrics } from '../../base/metrics.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { containersTerminated, userNamespaceErrors, userNamespaceStarts } from '../metrics.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { containersOf, specOf } from '../view.ts'
import { terminatedState } from './status.ts'

const containerTypes = {
  app: 'container',
  init: 'init_container',
  sidecar: 'init_container',
  ephemeral: 'ephemeral_container',
}

/** The counts of one Pod. */
export class PodCounts {
  readonly #metrics: Metrics
  /** The Pod's last start is counted, and no error of it yet. */
  #mayFail = false

  constructor(metrics: Metrics) {
    this.#metrics = metrics
  }

  /** An attempt is made to create the Pod's sandbox. */
  started(pod: Pod): void {
    if (specOf(pod).hostUsers !== false) return
    this.#metrics.counter(userNamespaceStarts).add({})
    this.#mayFail = true
  }

  /** The sandbox or a container did not start. This counts once for each start of the Pod. */
  failed(): void {
    if (this.#mayFail) this.#metrics.counter(userNamespaceErrors).add({})
    this.#mayFail = false
  }

  /** A container of the Pod has exited. */
  exited(pod: Pod, ended: RuntimeContainerStatus): void {
    const kind = containersOf(pod).find(({ container }) => container.name === ended.name)?.kind ?? 'app'
    const { exitCode, reason = '' } = terminatedState(ended, undefined)
    const labels = { container_type: containerTypes[kind], exit_code: String(exitCode), reason }
    this.#metrics.counter(containersTerminated).add(labels)
  }
}
