// Says in the Node's status which attached volumes this machine uses (volumesInUse), before it uses them. Who detaches
// volumes takes none that is listed there, and shows in the same status (volumesAttached) which ones are attached: one
// that is listed at a version of the Node that names it as in use stays until it is let go here.
import type { Clock } from '../../../base/clock.ts'
import { CoalescedRun } from '../../../base/coalesced-run.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Client } from '../../../client/client.ts'
import { nodes } from '../../../client/resource-types.ts'
import type { Node } from '../../../objects/generated/core-v1.ts'
import { csiNodeRetryMs } from '../../limits.ts'

export interface UsedVolumesDeps {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly node: () => Node | undefined
}

export class UsedVolumes {
  readonly #deps: UsedVolumesDeps
  readonly #nodeName: string
  readonly #names = new Set<string>()
  readonly #status: CoalescedRun
  /** The Node as it was when the list was last written. */
  #written: Node | undefined

  constructor(deps: UsedVolumesDeps, nodeName: string) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#status = new CoalescedRun(
      {
        clock: deps.clock,
        run: () => this.#write(),
        failed: (error) =>
          deps.logger.debug('the Node could not be told which volumes are in use and will be', { error }),
      },
      csiNodeRetryMs,
    )
  }

  stop(): Promise<void> {
    return this.#status.stop()
  }

  /** Others may have written the Node, or made it anew. `names` are known from before this daemon. */
  look(names: readonly string[] = []): void {
    for (const name of names) this.#names.add(name)
    const listed = this.#deps.node()?.status?.volumesInUse ?? []
    if (listed.length !== this.#names.size || listed.some((name) => !this.#names.has(name))) this.#status.changed()
  }

  /** Resolves when the Node says that the volume is in use. Rejects if that cannot be written. */
  async take(name: string): Promise<void> {
    this.#names.add(name)
    if (this.#written?.status?.volumesInUse?.includes(name) === true) return
    this.#status.changed()
    await this.#status.whenDone()
  }

  /** Whether a volume that was taken is attached, and stays so until it is let go. */
  async isAttached(name: string): Promise<boolean> {
    const isListed = (node: Node | undefined): boolean =>
      node?.status?.volumesAttached?.some((each) => each.name === name) === true
    if (!isListed(this.#deps.node()) && !isListed(this.#written)) return false
    // This peer's own copy may be from before a time in which others held this machine for dead, and took the volume
    // away.
    const agreed = await this.#deps.client.resource(nodes).get(this.#nodeName)
    return isListed(agreed) && agreed.status?.volumesInUse?.includes(name) === true
  }

  release(name: string): void {
    if (this.#names.delete(name)) this.#status.changed()
  }

  async #write(): Promise<void> {
    const names = [...this.#names].sort()
    this.#written = await this.#deps.client
      .resource(nodes)
      .patch(
        this.#nodeName,
        undefined,
        { status: { volumesInUse: names.length === 0 ? null : names } },
        { subresource: 'status' },
      )
  }
}
