// What `shoal --help` says of the verbs, as plain data. The linked program has its value in place of this module
// (../../installing/linking.ts), so that listing the verbs loads none of them.
import type { VerbGroup, VerbHeading } from '../../verb.ts'
import { verbGroups } from '../registry.ts'

/** The registry without flags and actions. */
export const outline: readonly VerbGroup<VerbHeading>[] = verbGroups.map((group) => ({
  ...group,
  verbs: group.verbs.map(({ usage, summary, hidden = false }) => ({ usage, summary, hidden })),
}))
