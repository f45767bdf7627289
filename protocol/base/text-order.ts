// Orders texts without a locale. The first call of `localeCompare` loads 3 MiB of ICU's collation code and data.

/** An order of texts that is the same in every locale: by UTF-16 code units. */
export const compareTexts = (a: string, b: string): number => (a < b ? -1 : Number(a > b))
