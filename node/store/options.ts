// The option of the store, declared once: flag, environment, file and manual follow from it.
import type { OptionSpec } from '../base/options.ts'

export const storeOptions = {
  journalSize: {
    name: 'journal-size',
    type: 'integer',
    default: 64,
    unit: 'MiB',
    least: 0,
    most: 1_048_576,
    help: "The disk space for the journal of changes; the oldest are deleted first. It limits how far back `shoal diff` and `shoal undo` reach, which `shoal status` shows. 0 disables and deletes this node's journal.",
  },
} as const satisfies { readonly [key: string]: OptionSpec }
