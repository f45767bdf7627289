// Looks at what the runtime has of one Pod. The lists tell the state of containers, and nothing else of them changes: each is asked for once a
// state. So is a sandbox's address, which it has for life.
import type { Runtime, RuntimeContainerStatus, Sandbox } from '../runtime/types.ts'
import { isRuntimeNotFound } from '../errors.ts'

export interface Observed {
  /** Newest first. */
  readonly sandboxes: readonly Sandbox[]
  readonly addresses: readonly string[]
  /** Newest first. */
  readonly containers: readonly RuntimeContainerStatus[]
}

/** Then the runtime is asked anyway: a state may have come and gone between two listings, and be in the answer. */
const maxReuses = 9

export class Observer {
  readonly #runtime: Runtime
  readonly #podUid: string
  readonly #known = new Map<string, RuntimeContainerStatus>()
  #last: Observed | undefined
  #reuses = 0
  /** Of the newest sandbox. */
  #network: { readonly id: string; readonly addresses: readonly string[] } | undefined

  constructor(runtime: Runtime, podUid: string) {
    this.#runtime = runtime
    this.#podUid = podUid
  }

  /** If the caller knows that nothing has changed, the last answer is given again. */
  async observe(isUnchanged = false): Promise<Observed> {
    if (isUnchanged && this.#last !== undefined && this.#reuses++ < maxReuses) return this.#last
    this.#reuses = 0
    this.#last = await this.#ask()
    return this.#last
  }

  async #ask(): Promise<Observed> {
    const [sandboxes, listed] = await Promise.all([this.#runtime.listSandboxes(this.#podUid), this.#runtime.listContainers(this.#podUid)])
    const newestFirst = [...sandboxes].sort((a, b) => b.attempt - a.attempt || b.createdMs - a.createdMs)
    const containers: RuntimeContainerStatus[] = []
    for (const each of listed) {
      const known = this.#known.get(each.id)
      // The list may be older than what is known of an end.
      const status = known?.state === 'exited' || known?.state === each.state ? known : await this.#status(each.id)
      // The status of a container does not say in which sandbox it is; the list does.
      if (status !== undefined) containers.push({ ...status, sandboxId: each.sandboxId })
    }
    for (const id of this.#known.keys()) if (!listed.some((each) => each.id === id)) this.#known.delete(id)
    containers.sort((a, b) => b.attempt - a.attempt || b.createdMs - a.createdMs)
    const newest = newestFirst[0]
    const addresses = newest?.ready === true ? await this.#addresses(newest.id) : []
    return { sandboxes: newestFirst, addresses, containers }
  }

  async #addresses(id: string): Promise<readonly string[]> {
    if (this.#network?.id === id) return this.#network.addresses
    const addresses = await this.#runtime.sandboxAddresses(id)
    if (addresses.length > 0) this.#network = { id, addresses }
    return addresses
  }

  async #status(id: string): Promise<RuntimeContainerStatus | undefined> {
    try {
      const status = await this.#runtime.containerStatus(id)
      if (status.state !== 'unknown') this.#known.set(id, status)
      return status
    } catch (error) {
      if (isRuntimeNotFound(error)) return undefined
      throw error
    }
  }
}
