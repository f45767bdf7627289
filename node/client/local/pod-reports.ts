// What a machine's kubelet knows of its own Pods, for that machine's network. It needs neither the API nor a quorum.
import type { Pod, PodStatus } from '../../objects/generated/core-v1.ts'

/** The kubelet's latest knowledge of one Pod. */
export interface PodReport {
  readonly status: PodStatus
  /** The kubelet is acting on the Pod's deletion. Until then a deleted Pod stays in service on its machine. */
  readonly isEnding: boolean
  /** For when the API no longer has the Pod. The report of an earlier daemon has none. */
  readonly pod?: Pod | undefined
}

/** The reports, by the uid of their Pod. */
export class PodReports {
  readonly #reports = new Map<string, PodReport>()
  readonly #listeners: ((uid: string) => void)[] = []

  get(uid: string | undefined): PodReport | undefined {
    return this.#reports.get(uid ?? '')
  }

  entries(): Iterable<readonly [string, PodReport]> {
    return this.#reports
  }

  /** Undefined removes the report. */
  set(uid: string, report: PodReport | undefined): void {
    if (report === undefined) this.#reports.delete(uid)
    else this.#reports.set(uid, report)
    for (const listener of this.#listeners) listener(uid)
  }

  onChange(listener: (uid: string) => void): void {
    this.#listeners.push(listener)
  }
}
