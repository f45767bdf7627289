// What the verbs for a team share: each speaks to the cluster's API as the user of a kubeconfig, and loads its work
// when it runs.
import type { Connection } from '../../deploying/connection.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import type { Action, CliContext } from '../../verb.ts'

/** A verb that runs, with the cluster that its flags name. */
export interface Running<Arguments, Values> {
  readonly context: CliContext
  readonly connection: Connection
  readonly args: Arguments
  readonly flags: Values
}

/** The `run` of a verb. It ends with status 1 if `work` answers false. */
export const connected =
  <Arguments, Values extends TargetFlags>(
    work: (running: Running<Arguments, Values>) => Promise<boolean | void>,
  ): Action<Arguments, Values> =>
  async (context, args, flags) => {
    const { withConnection } = await import('../../deploying/connection.ts')
    const outcome = await withConnection(context, flags, (connection) => work({ context, connection, args, flags }))
    return outcome === false ? 1 : 0
  }
