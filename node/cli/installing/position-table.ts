// Turns the source map of a linked file into the table that platform/source-positions.ts searches.
import type { SourceMapPayload } from 'node:module'
import { decode } from '@jridgewell/sourcemap-codec'

/** One record for each place where another source line begins. `numberOf` numbers the sources. */
export function positionTable(map: SourceMapPayload, numberOf: (source: string) => number): Uint32Array {
  const fields: number[] = []
  for (const [line, segments] of decode(map.mappings).entries()) {
    for (const [column, sourceIndex, sourceLine] of segments) {
      if (sourceIndex === undefined || sourceLine === undefined) continue
      const source = numberOf(map.sources[sourceIndex] ?? '')
      const isSameLine = fields.at(-2) === source && fields.at(-1) === sourceLine + 1
      // Source maps count from 0, and stack traces from 1.
      if (!isSameLine) fields.push(line + 1, column + 1, source, sourceLine + 1)
    }
  }
  return Uint32Array.from(fields)
}
