// The states of all members as a holder tells them to its machines: changes are numbered, and each machine says up to
// which it has them. So an idle cluster's answers are empty, and a lost message is made up for by the next. It sends
// nothing.
import type { PeerId } from '../../base/ids.ts'
import type { MemberStates, StateOf } from '../../message/attachment.ts'

type Told = Pick<MemberStates, 'from' | 'to' | 'states'>
type Change = StateOf & { readonly version: number }

export class StateFeed {
  /** The last change of each member. */
  readonly #changes = new Map<PeerId, Change>()
  readonly #firstVersion: number
  #version: number
  /** All members that are not alive, until the next change: if a holder dies, hundreds ask for them at once. */
  #absent: readonly StateOf[] | undefined

  /** Numbers from before `firstVersion` are those of an earlier life. */
  constructor(firstVersion: number) {
    this.#firstVersion = firstVersion
    this.#version = firstVersion
  }

  get version(): number {
    return this.#version
  }

  note({ peer, state }: StateOf): void {
    if (state === (this.#changes.get(peer)?.state ?? 'alive')) return
    this.#version++
    this.#absent = undefined
    this.#changes.set(peer, { peer, state, version: this.#version })
  }

  /** A member is removed. */
  forget(peer: PeerId): void {
    this.#changes.delete(peer)
    this.#absent = undefined
  }

  /** What somebody lacks who has all changes up to `seen`: those since, or else all members that are not alive. */
  since(seen: number): Told {
    const to = this.#version
    if (seen === to) return { from: seen, to, states: [] }
    const isOurs = seen >= this.#firstVersion && seen < to
    if (isOurs) return { from: seen, to, states: this.#states(({ version }) => version > seen) }
    this.#absent ??= this.#states(({ state }) => state !== 'alive')
    return { from: 0, to, states: this.#absent }
  }

  #states(isWanted: (change: Change) => boolean): readonly StateOf[] {
    return this.#changes
      .values()
      .filter(isWanted)
      .map(({ peer, state }) => ({ peer, state }))
      .toArray()
  }
}
