// Why a deployment or a rollback is refused for the sake of a database.
import { defineError } from '../../base/errors.ts'

/** A running database would be replaced by a version that cannot open its data. */
export const databaseIncompatible = defineError<{ readonly reasons: readonly string[] }>({
  code: 'SHOAL_DATABASE_INCOMPATIBLE',
  message: ({ reasons }) => reasons.join('\n  '),
  remedy:
    'Nothing was stopped. docs/databases.md shows how to upgrade, and how to go back. ' +
    'To continue anyway, pass --no-database-check.',
})
