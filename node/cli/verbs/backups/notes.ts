// What the commands that put older data into a volume tell the user about it.

/** A completed Job outlasts the data that it changed. Repeating it unasked could duplicate or overwrite rows. */
export const migrationNote =
  '`shoal deploy` does not repeat a completed migration. If the data is older than one, use `shoal run SERVICE`.'
