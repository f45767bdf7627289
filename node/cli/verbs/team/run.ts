// What the verbs for a team share: each speaks to the cluster's API as the user of a kubeconfig, and loads its work
// when it runs.
import type { Connection } from '../../deploying/connection.ts'
import type { CliContext, FlagLists, Flags, Verb } from '../../verb.ts'

/** A verb that runs, with the cluster that its flags name. */
export interface Running {
  readonly context: CliContext
  readonly connection: Connection
  readonly args: readonly string[]
  readonly flags: Flags
  readonly lists: FlagLists
}

/** Of verbs that print a kubeconfig for others. */
export const addressFlag = [
  '--address <url>',
  "the API's address in the new kubeconfig (default: the one that you use)",
] as const

/** The `run` of a verb. It ends with status 1 if `work` answers false. */
export const connected =
  (work: (running: Running) => Promise<boolean | void>): Verb['run'] =>
  async (context, args, flags, lists = {}) => {
    const { withConnection } = await import('../../deploying/connection.ts')
    return (await withConnection(context, flags, (connection) => work({ context, connection, args, flags, lists }))) ===
      false
      ? 1
      : 0
  }
