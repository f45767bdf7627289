// The flags that concern the checks of databases. databases.test.ts runs the commands with them and without.
import type { FlagTable } from '../../../integration/guards/flag-table.ts'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  ordinary: { 'overrides a refusal': ['deploy --no-database-check', 'rollback --no-database-check'] },
}
