// Makes a command name its cluster before it changes it. The code that finds the cluster always calls `nameCluster`;
// whether that prints anything is decided here.
import type { CliContext, CommonFlags, Verb } from '../verb.ts'

/** The context for one run of a verb: it names the cluster once, and only if this run changes it. */
export function namingOnce(context: CliContext, { changes = false }: Verb, flags: CommonFlags): CliContext {
  let isDue = flags.dryRun !== true && (typeof changes === 'boolean' ? changes : changes(flags))
  const nameCluster = (description: string): void => {
    if (isDue) context.nameCluster?.(description)
    isDue = false
  }
  return { ...context, nameCluster }
}
