// Which machines' certificates count at the API: those of peers and guests in the agreed table, by name and by id,
// since a name may be given anew. A witness runs no Pods and asks the API for nothing. When somebody leaves the table,
// or is trusted otherwise than before, what he still has open here is ended at once.
import { storedRole } from '../../protocol/base/roles.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { IsMember } from '../identity/authentication.ts'
import { boundPeer, isNodeCertificateOf } from '../identity/certificates.ts'
import type { CertificateNames } from '../identity/certificates.ts'
import { parseObject, peerRecord, peersPrefix, readPeer } from './records.ts'
import { behind, storeClosed } from '../store/errors.ts'
import type { StateReader, StateWatch, StoreEvent } from '../store/types.ts'

/** Whether a machine's certificate is that of a peer or a guest that belongs to the cluster now. */
export function isMember(store: Pick<StateReader, 'get'>, certificate: CertificateNames): boolean {
  const record = readPeer(store, boundPeer(certificate) ?? '')
  return record !== undefined && record.role !== 'witness' && isNodeCertificateOf(certificate, record.name, record.peer)
}

export interface RemovalWatchDeps {
  readonly store: Pick<StateReader, 'watch' | 'revision'>
  /**
   * Called when machines may have been removed, or may be trusted otherwise than before: `isChanged` knows these by
   * their certificates.
   */
  readonly removed: (isChanged: IsMember) => void
}

export class RemovalWatch implements Startable {
  readonly #deps: RemovalWatchDeps
  #watch: StateWatch | undefined
  #following: Promise<void> = Promise.resolve()

  constructor(deps: RemovalWatchDeps) {
    this.#deps = deps
  }

  start(): Promise<void> {
    this.#follow()
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#watch?.close()
    await this.#following
  }

  #follow(): void {
    const { store } = this.#deps
    this.#watch = store.watch(peersPrefix, store.revision())
    this.#following = this.#read(this.#watch).catch((error: unknown) => {
      if (storeClosed.is(error)) return
      if (!behind.is(error)) throw error
      // Another state took the place of the old one: who was removed or changed meanwhile is told by no event.
      this.#follow()
      this.#deps.removed((certificate) => boundPeer(certificate) !== undefined)
    })
  }

  async #read(watch: StateWatch): Promise<never> {
    for (;;) {
      const { events } = await watch.next()
      const changed = new Set(events.flatMap(changedTrust))
      if (changed.size > 0 || events.some(({ kind }) => kind === 'delete'))
        this.#deps.removed((certificate) => changed.has(boundPeer(certificate) ?? ''))
    }
  }
}

/** The machine whose role is another than before. */
function changedTrust(event: StoreEvent): readonly string[] {
  if (event.kind === 'delete') return []
  const [now, before] = [event.value, event.previous].map((row) => peerRecord(parseObject(row?.value)))
  return now === undefined || before === undefined || storedRole(now) === storedRole(before) ? [] : [now.peer]
}
