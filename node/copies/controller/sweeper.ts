// Asks all holders what they have, and removes the repositories and keys that nobody needs (sweep-plan.ts). A holder
// that is away is swept when it is back.
import { timestamp } from '../../base/clock.ts'
import { ShoalError } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { ifNotFound } from '../../client/errors.ts'
import { persistentVolumes, secrets } from '../../client/resource-types.ts'
import type { ControllerDeps } from '../../controllers/controller.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { assignmentOf } from '../model/assignment.ts'
import { keptUnusedMs, keyUnusedAnnotation } from '../model/expiry.ts'
import { keyOfRepository } from '../model/names.ts'
import { storedText } from '../model/stored.ts'
import { type Location, straysAnnotation, straysOf } from '../model/strays.ts'
import type { Holders } from '../holding/holders.ts'
import { type Holding, keyFinalizer, keyIn, maySeed, stateOfKey, type SweepView, verdictOn } from './sweep-plan.ts'

export interface SweeperDeps extends Pick<ControllerDeps, 'client' | 'clock'> {
  readonly logger: Logger
  readonly holders: () => Promise<Pick<Holders, 'filesOf'>>
  /** As things are now: asking holders takes time. */
  readonly view: () => SweepView
}

export class Sweeper {
  readonly #deps: SweeperDeps
  /** Since when each repository has been seen without a key, which a restore may yet bring. On the boot clock. */
  readonly #keyless = new Map<string, number>()
  #missed: readonly string[] = []

  constructor(deps: SweeperDeps) {
    this.#deps = deps
  }

  /** The holders that the last sweep did not reach. */
  get missed(): readonly string[] {
    return this.#missed
  }

  /** Sweeps these holders, which are all that there are. */
  async sweep(holders: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock, view } = this.#deps
    const left = await Promise.all(holders.map((holder) => this.#sweepHolder(holder, signal)))
    this.#missed = holders.filter((_, at) => left[at] === undefined)
    await this.#reportStrays(holders.map((holder, at) => ({ holder, repositories: left[at] ?? [] })))
    for (const secret of view().keys) {
      const state = stateOfKey(secret, view())
      const isNeeded = left.some(
        (repositories) =>
          repositories === undefined || repositories.some((name) => keyOfRepository(name) === keyIn(secret)),
      )
      const isMarked = secret.metadata.annotations?.[keyUnusedAnnotation] !== undefined
      if (state === 'used' && isMarked) await this.#patch(secret, { annotations: { [keyUnusedAnnotation]: null } })
      if (state === 'unmarked')
        await this.#patch(secret, { annotations: { [keyUnusedAnnotation]: timestamp(clock.wallMs()) } })
      if (state === 'expired' && !isNeeded && !maySeed(secret, view())) await this.#delete(secret)
    }
  }

  /** Answers the repositories of this cluster that the holder still has; undefined if that is not known. */
  async #sweepHolder(holder: string, signal: AbortSignal): Promise<readonly string[] | undefined> {
    const { holders, logger, view } = this.#deps
    try {
      const files = await (await holders()).filesOf(holder, signal)
      const holding = { holder, repositories: await files.repositories() }
      for (const repository of holding.repositories) {
        if (!this.#isToRemove(holding, repository)) continue
        signal.throwIfAborted()
        await files.removeAll(repository)
        logger.debug('a repository that nobody needs was removed', { holder, repository })
      }
      // A place keeps those that its backups name.
      return (await files.repositories()).filter((repository) => verdictOn(holding, repository, view()) !== 'foreign')
    } catch (error) {
      if (!(error instanceof ShoalError)) throw error
      logger.debug('a holder of copies was not swept', { holder, error })
      return undefined
    }
  }

  async #reportStrays(holdings: readonly Holding[]): Promise<void> {
    const view = this.#deps.view()
    const found = holdings.flatMap((holding): readonly Location[] =>
      holding.repositories
        .filter((repository) => verdictOn(holding, repository, view) === 'stray')
        .map((repository) => ({ holder: holding.holder, repository })),
    )
    for (const volume of view.volumes) {
      const { name = '', uid, annotations } = volume.metadata
      const strays = [
        ...found.filter(({ repository }) => keyOfRepository(repository) === assignmentOf(volume)?.key),
        ...straysOf(volume).filter(({ holder }) => this.#missed.includes(holder)),
      ]
      const text = strays.length === 0 ? null : storedText({ strays })
      if (text === (annotations?.[straysAnnotation] ?? null)) continue
      await this.#deps.client
        .resource(persistentVolumes)
        .patch(name, undefined, { metadata: { uid, annotations: { [straysAnnotation]: text } } })
        .catch(ifNotFound(undefined))
    }
  }

  #isToRemove(holding: Holding, repository: string): boolean {
    const verdict = verdictOn(holding, repository, this.#deps.view())
    const nowMs = this.#deps.clock.bootMs()
    const sinceMs = this.#keyless.get(repository) ?? nowMs
    const isWaiting = verdict === 'keyless' && nowMs - sinceMs < keptUnusedMs
    if (isWaiting) this.#keyless.set(repository, sinceMs)
    else this.#keyless.delete(repository)
    return verdict === 'remove' || (verdict === 'keyless' && !isWaiting)
  }

  async #patch({ metadata: { name = '', namespace, uid } }: Secret, metadata: JsonObject): Promise<void> {
    await this.#deps.client
      .resource(secrets)
      .patch(name, namespace, { metadata: { uid, ...metadata } })
      .catch(ifNotFound(undefined))
  }

  async #delete(secret: Secret): Promise<void> {
    const { name = '', namespace, uid, finalizers = [] } = secret.metadata
    await this.#patch(secret, { finalizers: finalizers.filter((one) => one !== keyFinalizer) })
    await this.#deps.client.resource(secrets).delete(name, namespace, { uid }).catch(ifNotFound(undefined))
  }
}
