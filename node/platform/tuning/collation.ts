// Keeps ICU's collation, 3 MiB, out of a thread whose libraries call `localeCompare` only to get some fixed order.
import { compareTexts } from '../../../protocol/base/text-order.ts'

/** From now on `localeCompare` compares code units in this thread. Not for a thread that sorts anything for people. */
export function avoidCollation(): void {
  Object.assign(String.prototype, {
    localeCompare(this: string, other: string): number {
      return compareTexts(this, other)
    },
  })
}
