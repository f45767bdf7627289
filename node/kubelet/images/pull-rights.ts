// Who may use an image that is on this machine already. One that was pulled with a Pod's Secret is only for Pods that
// have such a Secret too; others must pull it themselves, which the registry may refuse. Images that came otherwise are
// for all: pulled without credentials or with the machine's, loaded, or there from before. Registries grant rights by
// repository, and so does this.
// Source: Kubernetes documentation, Images, "Ensure image pull credential verification" (NeverVerifyPreloadedImages);
// KEP-2535.
import { createHash } from 'node:crypto'
import { Slots } from '../../base/slots.ts'
import { keep, readKept } from '../kept-file.ts'
import { pullProofsKept } from '../limits.ts'
import type { ImageCredentials, Runtime, RuntimeImage } from '../runtime/types.ts'
import { isLoaded, repositoryOf } from './names.ts'

/** Credentials for a registry. */
export interface PullCredentials extends ImageCredentials {
  /** The uid of the Pod's Secret that has them; undefined for those of the machine. */
  readonly secretUid?: string | undefined
}

/** Of a repository from which somebody has pulled with a Secret, or tried to. */
interface Rights {
  /** What the registry has accepted: digests of credentials, and uids of Secrets, whose passwords may be renewed. */
  readonly proofs: readonly string[]
  /** Ids of its images that all may use. */
  readonly open: readonly string[]
}

/** What identifies the credentials of a Secret without giving them away. */
export function proofsOf({ username, password, secretUid }: PullCredentials): readonly string[] {
  return secretUid === undefined
    ? []
    : [
        secretUid,
        createHash('sha256')
          .update(JSON.stringify([username, password]))
          .digest('hex'),
      ]
}

const withNewest = (known: readonly string[], newest: readonly string[]): readonly string[] =>
  [...known.filter((each) => !newest.includes(each)), ...newest].slice(-pullProofsKept)

const isOf = (repository: string, { tags, digests }: RuntimeImage): boolean =>
  [...tags, ...digests].some((name) => repositoryOf(name) === repository)

/** The rights to all images of this machine. Names of images are complete. */
export class PullRights {
  readonly #runtime: Pick<Runtime, 'listImages'>
  readonly #path: string
  readonly #turns = new Slots(1)
  /** By repository; read when first needed. */
  #rights: ReadonlyMap<string, Rights> | undefined

  constructor(runtime: Pick<Runtime, 'listImages'>, path: string) {
    this.#runtime = runtime
    this.#path = path
  }

  /** Whether a Pod with these credentials may use the image without asking its registry. */
  async allows(name: string, image: RuntimeImage, credentials: readonly PullCredentials[]): Promise<boolean> {
    const all = this.#rights ?? (await this.#turns.run(() => this.#read()))
    const rights = all.get(repositoryOf(name))
    if (rights === undefined || isLoaded(image) || rights.open.includes(image.id)) return true
    return credentials.flatMap(proofsOf).some((proof) => rights.proofs.includes(proof))
  }

  /**
   * Whether another machine may have the image. It will take its proofs as accepted by the registry, so they must have
   * been, even if the image needs none.
   */
  async allowsCopy(name: string, image: RuntimeImage, proofs: readonly string[]): Promise<boolean> {
    if (proofs.length === 0) return this.allows(name, image, [])
    const rights = (await this.#turns.run(() => this.#read())).get(repositoryOf(name))
    return proofs.some((proof) => rights?.proofs.includes(proof))
  }

  /**
   * Before a pull with a Secret: whatever arrives is guarded, also if the daemon is killed before it can note who
   * pulled it.
   */
  guard(name: string): Promise<void> {
    const repository = repositoryOf(name)
    return this.#change(repository, async (rights) => {
      if (rights !== undefined) return rights
      const present = (await this.#runtime.listImages()).filter((image) => isOf(repository, image))
      return { proofs: [], open: present.map(({ id }) => id) }
    })
  }

  /** The registry has given the image to these credentials, or without any. */
  pulled(name: string, image: RuntimeImage, credentials: PullCredentials | undefined): Promise<void> {
    return this.#change(repositoryOf(name), (rights) => {
      if (rights === undefined) return undefined
      if (credentials?.secretUid === undefined) return { ...rights, open: withNewest(rights.open, [image.id]) }
      return { ...rights, proofs: withNewest(rights.proofs, proofsOf(credentials)) }
    })
  }

  #change(
    repository: string,
    change: (rights: Rights | undefined) => Promise<Rights> | Rights | undefined,
  ): Promise<void> {
    return this.#turns.run(async () => {
      const all = await this.#read()
      const before = all.get(repository)
      const after = await change(before)
      if (after === undefined || JSON.stringify(after) === JSON.stringify(before)) return
      const changed = new Map(all).set(repository, after)
      await keep(this.#path, Object.fromEntries(changed))
      this.#rights = changed
    })
  }

  /** No pull is under way at the first reading, so repositories of which nothing is here are forgotten then. */
  async #read(): Promise<ReadonlyMap<string, Rights>> {
    if (this.#rights !== undefined) return this.#rights
    const kept = Object.entries((await readKept<{ readonly [repository: string]: Rights }>(this.#path)) ?? {})
    const images = kept.length === 0 ? [] : await this.#runtime.listImages()
    this.#rights = new Map(kept.filter(([repository]) => images.some((image) => isOf(repository, image))))
    return this.#rights
  }
}
