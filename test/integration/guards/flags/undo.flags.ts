// The flags that limit what `shoal diff` shows and `shoal undo` reverts.
import type { FlagTable } from '../flag-table.ts'
import { created, edited } from '../table/state.ts'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    {
      command: 'undo',
      args: '--since 1h --yes',
      unless: ['--namespace=kube-public'],
      effect: 'reverts a change in the namespace default',
      arrange: async (node) => {
        await created(node, 'elsewhere')
        return edited(node, 'elsewhere')
      },
    },
  ],
  ordinary: { 'changes only how the result is printed': ['diff --json'] },
}
