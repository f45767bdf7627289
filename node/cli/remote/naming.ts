// Makes a command name its cluster before it changes it. The code that finds the cluster always calls `nameCluster`;
// whether that prints anything is decided here.
import type { CliContext, CommonFlags, Verb } from '../verb.ts'

/** Whether this run of the verb changes a cluster. */
export const changesCluster = ({ changes = false }: Verb, flags: CommonFlags): boolean =>
  flags.dryRun !== true && (typeof changes === 'boolean' ? changes : changes(flags))

/** The context for one run of a verb: it names the cluster once, and only if this run changes it. */
export function namingOnce(context: CliContext, verb: Verb, flags: CommonFlags): CliContext {
  let isDue = changesCluster(verb, flags)
  const nameCluster = (description: string): void => {
    if (isDue) context.nameCluster?.(description)
    isDue = false
  }
  return { ...context, nameCluster }
}
