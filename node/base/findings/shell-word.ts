// Quotes the words of a command that is shown for people to copy.

/** The word as a shell needs it: in quotes only if it has special characters. */
export const shellWord = (word: string): string =>
  /^[\w@.:/=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
