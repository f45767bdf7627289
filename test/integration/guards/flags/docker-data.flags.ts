// The flags that answer the question about Docker's volumes.
import type { FlagTable } from '../flag-table.ts'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  ordinary: {
    'chooses what a new volume begins with, and changes no existing data; e2e-existing-data tests both': [
      'deploy --copy-docker-volumes --no-copy-docker-volumes',
    ],
  },
}
