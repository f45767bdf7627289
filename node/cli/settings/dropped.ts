// Commands that store settings keep what the command line leaves out. Where a change takes other settings with it, as a
// new provider does the old one's credentials, the command names them. Pure.
import type { CliContext } from '../verb.ts'

/** A setting by its flag, before and after a command. A list is a setting of each of its values. */
export type SettingChange = readonly [
  flag: string,
  before: string | readonly string[],
  after: string | readonly string[],
]

/** The flags whose value is gone, and the values that a list has lost. A single value may be secret. */
export function droppedSettings(changes: readonly SettingChange[]): readonly string[] {
  return changes.flatMap(([flag, before, after]) => {
    if (typeof before === 'string') return before !== '' && after === '' ? [flag] : []
    return before.filter((value) => ![after].flat().includes(value)).map((value) => `${flag} ${value}`)
  })
}

/** Warns of what a command has dropped, if anything. */
export function warnOfDropped({ err }: Pick<CliContext, 'err'>, dropped: readonly string[]): void {
  if (dropped.length > 0) err(`warning: no longer set: ${dropped.join(', ')}. To keep a setting, give it again.`)
}
