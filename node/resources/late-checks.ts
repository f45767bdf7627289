// Kinds whose validation is loaded with the first write of one, since it brings the expression language or is large and
// seldom needed. Until then they can be read, watched and shown. The API server asks for the checked kind before it
// handles a write.
import { assert } from '../../protocol/base/assert.ts'
import type { ResourceDefinition } from './types.ts'

/** `define` declares the kind: once without its checks, and once with what `load` brings. */
export function withLateChecks<Checks>(
  define: (checks?: Checks) => ResourceDefinition,
  load: () => Promise<Checks>,
): ResourceDefinition {
  const kind = define()
  return {
    ...kind,
    validate: () => {
      assert(false, `the checks of ${kind.resource} are loaded before one is written`)
      return []
    },
    loadChecked: async () => define(await load()),
  }
}
