// The warnings of an answer as its headers say them. Clients refuse headers that are too long, and a body of some
// megabytes can earn a warning for each field. Source: the reference server, which cuts them in the same way.

/** Characters of all warnings together; if there are more, each is cut, and those that find no room are left out. */
const allMost = 4 * 1024
/** Characters of one warning where they are cut. */
const oneMost = 256

/** The values of the header `Warning`, each text once. */
export function warningHeaders(warnings: readonly string[]): readonly string[] {
  const texts = [...new Set(warnings)]
  const length = (all: readonly string[]): number => all.reduce((sum, text) => sum + text.length, 0)
  const shown: string[] = length(texts) > allMost ? [] : texts
  if (shown !== texts) {
    let left = allMost
    for (const text of texts) {
      const cut = text.slice(0, oneMost)
      left -= cut.length
      if (left < 0) break
      shown.push(cut)
    }
  }
  return shown.map((text) => `299 - ${JSON.stringify(text)}`)
}
