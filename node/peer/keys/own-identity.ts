// Who a peer is, in memory and in its files, which are written anew while it runs: addresses of the others, certificates, a new
// authority. A full disk does not end it: the last files stay, which do as well for a while, and the new ones are written when
// there is room.
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { ClusterFile, DataDirectory, PeerIdentity } from '../data-directory.ts'
import type { Certificates } from './renewal.ts'

type OwnFile = 'cluster' | 'certificates'

export interface OwnIdentityDeps {
  readonly directory: Pick<DataDirectory, 'read' | 'writeClusterFile' | 'writeCertificates'>
  readonly logger: Logger
}

export class OwnIdentity {
  readonly #deps: OwnIdentityDeps
  readonly #unwritten = new Set<OwnFile>()
  #now: PeerIdentity
  readonly #hasStopped: () => boolean

  /** Throws what `DataDirectory.read` throws. */
  constructor(deps: OwnIdentityDeps, hasStopped: () => boolean) {
    this.#hasStopped = hasStopped
    this.#deps = deps
    this.#now = deps.directory.read()
  }

  get now(): PeerIdentity {
    return this.#now
  }

  /** Changes what the cluster file says. */
  note(changed: Partial<ClusterFile>): void {
    this.#now = { ...this.#now, file: { ...this.#now.file, ...changed } }
    this.#write('cluster')
  }

  /** Keeps the others' addresses, for a start without state. */
  remember(peers: readonly PeerRecord[]): void {
    this.note({ peers: peers.map(({ zone: _zone, leaving: _leaving, sleeps: _sleeps, ownsVote: _ownsVote, ...known }) => known) })
  }

  /** What the level demands of others it also demands while this peer has lost its state. */
  noteLevel(level: number): void {
    if (level > (this.#now.file.level ?? 0)) this.note({ level })
  }

  /** Takes new certificates, or another authority. */
  renew(changed: Partial<Certificates & Pick<PeerIdentity, 'authority'>>): void {
    this.#now = { ...this.#now, ...changed }
    this.#write('certificates')
  }

  /** To be called now and then: what could not be written may have room now. */
  writeAgain(): void {
    for (const what of [...this.#unwritten]) this.#write(what)
  }

  #write(what: OwnFile): void {
    // The data directory may be recovered or replaced while a late task of the peer still ends.
    if (this.#hasStopped()) return
    const { directory, logger } = this.#deps
    try {
      if (what === 'certificates') directory.writeCertificates(this.#now)
      else directory.writeClusterFile(this.#now.file)
      this.#unwritten.delete(what)
    } catch (error) {
      if (!this.#unwritten.has(what)) logger.warn('who this peer is was not written, trying again', { what, reason: messageOf(error) })
      this.#unwritten.add(what)
    }
  }
}
