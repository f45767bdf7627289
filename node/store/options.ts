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
    help: 'What the journal of changes may take on this disk; the oldest changes go first. With more, `shoal diff` and `shoal undo` reach further back: `shoal status` says how far. With 0 this peer keeps no journal, and deletes the one that it has.',
  },
} as const satisfies { readonly [key: string]: OptionSpec }
