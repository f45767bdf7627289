// The way from this machine to the repositories of any holder: its own folder, another peer's kubelet, or a place of
// backups. A guest gets neither the keys of a bucket nor anything of another guest, so it asks a full peer, which
// passes its requests on (desk.ts).
import type { RequestOptions } from 'node:https'
import type { MembershipView } from '../../base/views.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import type { CopyAddress } from '../model/copies.ts'
import type { Survey, SurveyQuestion } from '../model/folders.ts'
import { copiesNamespace, placeSecretOf } from '../model/names.ts'
import { holderFailed } from '../errors.ts'
import type { RepositoryFiles } from '../repository/files.ts'
import { FolderFiles } from '../repository/folder-files.ts'
import { type Remote, RemoteFiles } from '../repository/remote-files.ts'
import { fieldsOf } from '../secret-fields.ts'

/** What this machine knows of the others. */
export interface HoldersDeps {
  /** This machine's Node. */
  readonly self: string
  /** Where it keeps what it holds. */
  readonly directory: string
  /** As somebody who may read the Secrets of places, unless this is a guest. */
  readonly client: Client
  readonly membership: MembershipView
  /** By the agreed table. */
  readonly isFullPeer: (node: string) => boolean
  /** Where a request to a machine's kubelet goes, and by which certificates. */
  readonly address: (node: string) => RequestOptions | undefined
  /** The repositories in a folder or bucket of backups, given its address and the fields of its Secret. */
  readonly openPlace: (to: string, fields: ReturnType<typeof fieldsOf>) => Promise<RepositoryFiles>
  /** As in `FolderFiles`. */
  readonly makeRoom: () => Promise<boolean>
}

const surveyTimeoutMs = 60_000

const goneError = (node: string): Error => holderFailed.make({ reason: `${node} is gone` })

export class Holders {
  readonly #deps: HoldersDeps
  readonly #own: FolderFiles
  /** By the peers that were asked: what ends the requests to each. A machine that falls silent closes no connection. */
  readonly #asked = new Map<string, AbortController>()
  readonly #unfollow: () => void

  constructor(deps: HoldersDeps) {
    this.#deps = deps
    this.#own = new FolderFiles(deps.directory, deps.makeRoom)
    this.#unfollow = deps.membership.onChange(() => {
      for (const [node, requests] of this.#asked) {
        if (!this.#isDead(node)) continue
        this.#asked.delete(node)
        requests.abort(goneError(node))
      }
    })
  }

  /** The repositories of a holder; `signal` ends what is asked of them. Rejects with holderFailed. */
  async filesOf(holder: string, signal: AbortSignal): Promise<RepositoryFiles> {
    const { self, isFullPeer } = this.#deps
    if (holder === self) return this.#own
    const secret = placeSecretOf(holder)
    if (secret !== undefined && isFullPeer(self)) return this.#place(holder, secret, signal)
    return this.#through(isFullPeer(self) || isFullPeer(holder) ? holder : this.#anyFullPeer(), holder, signal)
  }

  /** The machines that may read the keys of all volumes, and are not known to be gone. */
  fullPeersAlive(): readonly string[] {
    const { membership, isFullPeer } = this.#deps
    const present = membership.members().filter(({ state }) => state === 'alive' || state === 'suspect')
    return present.map(({ name }) => name).filter(isFullPeer)
  }

  /** Asks another machine to read a copy, as `RemoteFiles.askToRead`. */
  askToRead(reader: string, { holder, repository, id }: CopyAddress, signal: AbortSignal): Promise<string | undefined> {
    return this.#through(reader, holder, signal).askToRead(repository, id)
  }

  /** Asks a node, which may be this one, about a host folder. Rejects with holderFailed. */
  survey(node: string, question: SurveyQuestion): Promise<Survey> {
    return this.#through(node, node, AbortSignal.timeout(surveyTimeoutMs)).survey(question)
  }

  /** Follows the members no more. */
  close(): void {
    this.#unfollow()
  }

  #through(peer: string, holder: string, signal: AbortSignal): RemoteFiles {
    return new RemoteFiles({ holder, address: () => this.#addressOf(peer), signal })
  }

  async #place(holder: string, name: string, signal: AbortSignal): Promise<RepositoryFiles> {
    const fields = fieldsOf(
      await this.#deps.client.resource(secrets).get(name, copiesNamespace).catch(ifNotFound(undefined)),
    )
    if (fields['to'] === undefined)
      throw holderFailed.make({ reason: `the Secret ${copiesNamespace}/${name} with its location is missing` })
    // A folder may be on one machine only.
    const { peer = this.#deps.self } = fields
    if (peer !== this.#deps.self) return this.#through(peer, holder, signal)
    return this.#deps.openPlace(fields['to'], fields)
  }

  #anyFullPeer(): string {
    const { membership, isFullPeer } = this.#deps
    const found = membership.members().find(({ name, state }) => state === 'alive' && isFullPeer(name))
    if (found === undefined)
      throw holderFailed.make({ reason: 'a guest needs a full peer to access it, and none is reachable' })
    return found.name
  }

  #isDead(node: string): boolean {
    return this.#deps.membership.members().some(({ name, state }) => name === node && state === 'dead')
  }

  #addressOf(node: string): ReturnType<Remote['address']> {
    const found = this.#isDead(node) ? undefined : this.#deps.address(node)
    if (found === undefined) throw goneError(node)
    const requests = this.#asked.getOrInsertComputed(node, () => new AbortController())
    return { options: found, gone: requests.signal }
  }
}
