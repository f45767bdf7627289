// The flags that limit what `shoal diff` shows and `shoal undo` reverts.
import type { FlagTable } from '../flag-table.ts'
import { created, edited } from '../table/state.ts'
import { passesSecond } from './time.ts'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    {
      command: 'diff',
      unless: ['--namespace=other', '--since=1s'],
      effect: 'shows an earlier change in the namespace default',
      arrange: async (node) => {
        await created(node, 'earlier')
        await passesSecond()
        return (printed) => printed.includes('earlier')
      },
    },
    {
      command: 'undo',
      args: '--yes',
      unless: ['--namespace=other', '--since=1s'],
      refusal: /nothing|no change/i,
      effect: 'reverts an earlier change in the namespace default',
      arrange: async (node) => {
        await created(node, 'elsewhere')
        const probe = await edited(node, 'elsewhere')
        await passesSecond()
        return probe
      },
    },
  ],
}
