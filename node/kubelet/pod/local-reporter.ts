// Reports the status of this machine's Pods to its own network. Each report is also noted in the Pod's folder on
// tmpfs, so that a daemon that restarts without a quorum goes on from it and not from an older stored status.
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Logger } from '../../base/logger.ts'
import { type PodReport, PodReports } from '../../client/local/pod-reports.ts'
import { isEqual } from '../../objects/access.ts'
import type { Pod, PodStatus } from '../../objects/generated/core-v1.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { identityOf, type PodView, specOf } from '../view.ts'

interface Note extends Omit<PodReport, 'pod'> {
  readonly version: 1
}

/** Beside the Pod's volumes, whose names have no dots. */
const noteName = 'status.json'

const addressesIn = (status: PodStatus): readonly string[] => status.podIPs?.map(({ ip }) => ip) ?? []

function withAddresses(status: PodStatus, addresses: readonly string[]): PodStatus {
  return { ...status, podIP: addresses[0], podIPs: addresses.map((ip) => ({ ip })) }
}

/** The writer of a machine's {@link PodReports}. */
export class LocalReporter {
  readonly reports = new PodReports()
  readonly #directory: string
  readonly #logger: Logger

  /** Begins with the notes of the daemon before. `directory` has the Pods' folders on tmpfs. */
  constructor(directory: string, logger: Logger) {
    this.#directory = directory
    this.#logger = logger
    for (const uid of existsSync(directory) ? readdirSync(directory) : []) this.#recall(uid)
  }

  /** The Pod with the status that was last reported on this machine. */
  lastKnown(pod: Pod): Pod {
    return { ...pod, status: this.reports.get(pod.metadata.uid)?.status ?? pod.status }
  }

  /** From now on this is the Pod's status. */
  report({ pod, addresses }: Pick<PodView, 'pod' | 'addresses'>, status: PodStatus): void {
    const { uid } = identityOf(pod)
    const isEnding = this.reports.get(uid)?.isEnding ?? false
    if (specOf(pod).hostNetwork === true) return this.#set(uid, { pod, isEnding, status })
    this.#takeFromOthers(uid, addresses)
    const current = addresses.length > 0 ? addresses : this.#formerAddresses(uid, status)
    this.#set(uid, { pod, isEnding, status: withAddresses(status, current) })
  }

  /** Whether the Pod's deletion takes it out of service. */
  setEnding(pod: Pod, isEnding: boolean): void {
    const { uid } = identityOf(pod)
    const { status = {} } = this.lastKnown(pod)
    this.#set(uid, { pod, status, isEnding })
  }

  /** Nothing of the Pod is left. Its note goes with its folder. */
  forget(podUid: string): void {
    this.reports.set(podUid, undefined)
  }

  #others(uid: string): readonly (readonly [string, PodReport])[] {
    return [...this.reports.entries()].filter(([other]) => other !== uid)
  }

  /** Containers may outlive their sandbox, so policies must cover its addresses until another Pod has them. */
  #formerAddresses(uid: string, status: PodStatus): readonly string[] {
    const taken = new Set(this.#others(uid).flatMap(([, report]) => addressesIn(report.status)))
    return addressesIn(this.reports.get(uid)?.status ?? status).filter((address) => !taken.has(address))
  }

  #takeFromOthers(uid: string, addresses: readonly string[]): void {
    for (const [other, report] of this.#others(uid)) {
      const before = addressesIn(report.status)
      const left = before.filter((address) => !addresses.includes(address))
      if (left.length < before.length) this.#set(other, { ...report, status: withAddresses(report.status, left) })
    }
  }

  #set(uid: string, report: PodReport): void {
    const before = this.reports.get(uid)
    const isNews = before?.isEnding !== report.isEnding || !isEqual(before.status, report.status)
    if (isNews) this.#note(uid, report)
    if (isNews || before.pod !== report.pod) this.reports.set(uid, report)
  }

  #note(uid: string, { status, isEnding }: PodReport): void {
    const path = join(this.#directory, uid, noteName)
    const note: Note = { version: 1, status, isEnding }
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
      writeFileAtomicSync(path, JSON.stringify(note), { mode: 0o600 })
    } catch (error) {
      this.#logger.warn('the status of a Pod could not be noted for the next daemon', { uid, error })
    }
  }

  #recall(uid: string): void {
    const path = join(this.#directory, uid, noteName)
    if (!existsSync(path)) return
    try {
      const { version, status, isEnding }: Note = JSON.parse(readFileSync(path, 'utf8'))
      if (version === 1) this.reports.set(uid, { status, isEnding })
    } catch (error) {
      this.#logger.warn('the noted status of a Pod is unreadable; the stored one counts', { uid, error })
    }
  }
}
