// Answers what other machines ask of the repositories that this one holds, and on a full peer also of those of other
// holders, for guests. The kubelet's server has found out who asks.
import { text } from 'node:stream/consumers'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { CopyAddress } from '../model/copies.ts'
import { keyOfRepository } from '../model/names.ts'
import { surveyQuestionIn, surveyRoute } from '../model/folders.ts'
import { jsonIn } from '../model/stored.ts'
import { surveyPath } from '../folders/survey.ts'
import { holderFull, repositoryRefused } from '../errors.ts'
import { guestFileLeastBytes, guestSizeFactor, holderSilentMs } from '../limits.ts'
import { fileKinds, type RepositoryFiles } from '../repository/files.ts'
import { type Target, targetOf } from '../repository/rest-paths.ts'
import { answerFailure, type Exchange, serveFiles } from '../repository/rest-server.ts'
import { type GuestRight, guestRight } from './guest-rights.ts'
import type { Holders } from './holders.ts'

export interface DeskDeps {
  readonly self: string
  readonly volumesDirectory: string
  readonly holders: Pick<Holders, 'filesOf'>
  /** As `Readers.read`. */
  readonly readers: { read(copy: CopyAddress, asker: string, signal: AbortSignal): Promise<string> }
  /** As `Seeder.seed`. */
  readonly seeder: { seed(target: Omit<CopyAddress, 'id'>, signal: AbortSignal): Promise<void> }
  readonly isFullPeer: (node: string) => boolean
  readonly volumes: () => readonly PersistentVolume[]
}

/** A request for a holder's files. */
export interface Asked {
  /** The machine that asks; undefined for a user who may use kubelets as an API server does. */
  readonly machine: string | undefined
  readonly holder: string
  /** Below the holder. */
  readonly path: string
}

/** The paths that are not restic's: `REPOSITORY/read/SNAPSHOT` reads a copy on trial, and `REPOSITORY/seed` seeds it. */
const ownPaths = /^([^/]+)\/(?:read\/([0-9a-f]{8,64})|(seed))$/

const forbidden = (reason: string): Error => repositoryRefused.make({ httpStatus: 403, reason })

export class Desk {
  readonly #deps: DeskDeps
  /** What the repositories of guests' volumes take, by holder and key. */
  readonly #used = new Map<string, { bytes: number }>()

  constructor(deps: DeskDeps) {
    this.#deps = deps
  }

  /** Answers the request, also if it fails. */
  async answer(asked: Asked, exchange: Exchange): Promise<void> {
    const ended = new AbortController()
    exchange.response.once('close', () => ended.abort())
    try {
      if (asked.path === surveyRoute) await this.#survey(asked, exchange)
      else await this.#serve(asked, exchange, ended.signal)
    } catch (error) {
      answerFailure(exchange, error)
    }
  }

  /** Neither a guest nor a user with access to kubelets may look at a node's folders. */
  async #survey({ machine = '' }: Asked, { request, response }: Exchange): Promise<void> {
    if (!this.#deps.isFullPeer(machine)) throw forbidden('only full peers may ask about host folders')
    const question = surveyQuestionIn(jsonIn(await text(request)))
    response.end(JSON.stringify(await surveyPath(question, this.#deps.volumesDirectory)))
  }

  async #serve({ machine, holder, path }: Asked, exchange: Exchange, signal: AbortSignal): Promise<void> {
    const { self, holders, isFullPeer } = this.#deps
    const { method, headers } = exchange.request
    const [, repository = path, id, seed] = ownPaths.exec(path) ?? []
    const target = targetOf(repository)
    if (target === undefined) throw repositoryRefused.make({ httpStatus: 400, reason: 'invalid repository path' })
    if (holder !== self && !isFullPeer(self)) throw forbidden(`${self} is a guest, and does not forward requests`)
    const right = machine === undefined || isFullPeer(machine) ? undefined : this.#rightOf(machine, holder, target)
    const isReading = seed === undefined && (method === 'GET' || method === 'HEAD')
    if (right?.may === 'nothing' || (right?.may === 'read' && !isReading))
      throw forbidden(`${machine} is a guest, and this repository does not belong to its volumes`)
    if (id !== undefined) {
      exchange.response.end(await this.#deps.readers.read({ holder, repository, id }, machine ?? '', signal))
      return
    }
    if (seed !== undefined) return this.#seed({ holder, repository }, exchange, signal)
    const files = await holders.filesOf(holder, signal)
    if (right?.may === 'write' && target.is === 'file' && method === 'POST') {
      await this.#count(
        files,
        holder,
        keyOfRepository(target.repository),
        Number(headers['content-length']),
        right.mostBytes,
      )
    }
    await serveFiles(files, target, exchange)
  }

  /** A large repository takes longer than the asker waits for a silent holder. */
  async #seed(target: Omit<CopyAddress, 'id'>, { response }: Exchange, signal: AbortSignal): Promise<void> {
    using _keepAlive = setInterval(() => response.writeProcessing(), holderSilentMs / 3)
    await this.#deps.seeder.seed(target, signal)
    response.end()
  }

  #rightOf(guest: string, holder: string, target: Target): GuestRight {
    return target.is === 'holder'
      ? { may: 'nothing' }
      : guestRight(guest, holder, target.repository, this.#deps.volumes())
  }

  /** What was removed is not taken off: when the sum seems too large, it is counted anew. */
  async #count(
    files: RepositoryFiles,
    holder: string,
    key: string,
    sizeBytes: number,
    mostBytes: number,
  ): Promise<void> {
    const name = `${holder}/${key}`
    const addedBytes = Math.max(guestFileLeastBytes, sizeBytes || 0)
    const known = this.#used.get(name)
    const used =
      known !== undefined && known.bytes + addedBytes <= mostBytes ? known : { bytes: await usedBytes(files, key) }
    this.#used.set(name, used)
    if (used.bytes + addedBytes > mostBytes) {
      throw holderFull.make({
        reason: `copies of a guest's volume are limited to ${guestSizeFactor} times the size of its claim: raise spec.resources.requests.storage`,
      })
    }
    used.bytes += addedBytes
  }
}

async function usedBytes(files: RepositoryFiles, key: string): Promise<number> {
  const repositories = (await files.repositories()).filter((name) => keyOfRepository(name) === key)
  let bytes = 0
  for (const repository of repositories) {
    const sizes = [(await files.size(repository, { kind: 'config', name: '' })) ?? 0]
    for (const kind of fileKinds) for (const { size } of await files.list(repository, kind)) sizes.push(size)
    bytes += sizes.reduce((sum, size) => sum + Math.max(guestFileLeastBytes, size), 0)
  }
  return bytes
}
