// The resources of the core group of which nothing is stored. To add one is to add a file and a line here.
import { bindings } from './bindings.ts'
import { componentStatuses } from './component-statuses.ts'
import type { Unstored } from './types.ts'

/** All of them. */
export const unstored: readonly Unstored[] = [bindings, componentStatuses]

/** The one that is served there, or undefined. */
export const unstoredOf = (group: string, version: string, resource: string): Unstored | undefined =>
  unstored.find(
    ({ definition }) =>
      definition.resource === resource && definition.group === group && definition.version === version,
  )
