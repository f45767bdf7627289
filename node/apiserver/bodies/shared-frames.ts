// Events of watches as lines. All who watch the same objects get the same bytes in the same turn, so each line is made
// once and kept until that turn has ended.
import { atEndOfTurn } from '../../platform/turn.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { WatchFrame } from '../call.ts'
import { sharedLinesBytes } from '../limits.ts'
import type { Representation } from './negotiate.ts'
import { renderFrame } from './render.ts'
import type { IncludeObject, Renderer } from './render.ts'

interface Line {
  readonly definition: ResourceDefinition
  readonly frame: WatchFrame & { readonly kind: 'object' }
  readonly bytes: Uint8Array
}

export class SharedFrames {
  readonly #renderer: Renderer
  /** By revision: one change may look different to different watchers. */
  readonly #lines = new Map<number, readonly Line[]>()
  #sizeBytes = 0

  constructor(renderer: Renderer) {
    this.#renderer = renderer
  }

  /** As renderFrame. */
  render(
    definition: ResourceDefinition,
    frame: WatchFrame,
    form: Representation,
    include: IncludeObject,
    columns: boolean,
  ): Uint8Array {
    if (frame.kind !== 'object' || form.as !== 'object')
      return renderFrame(this.#renderer, definition, frame, form, include, columns)
    const known = this.#lines.get(frame.revision) ?? []
    for (const line of known)
      if (line.definition === definition && line.frame.bytes === frame.bytes && line.frame.type === frame.type)
        return line.bytes
    const bytes = renderFrame(this.#renderer, definition, frame, form, include, columns)
    if (this.#sizeBytes >= sharedLinesBytes) return bytes
    if (this.#lines.size === 0) atEndOfTurn(() => this.#forget())
    this.#lines.set(frame.revision, [...known, { definition, frame, bytes }])
    this.#sizeBytes += bytes.length
    return bytes
  }

  #forget(): void {
    this.#lines.clear()
    this.#sizeBytes = 0
  }
}
