// Misspelt labels, such as those that a selector just misses: the usual reason why a Service has no endpoints. Pure.

type Labels = { readonly [key: string]: string }

/** How many letters have to change to make one word of the other. */
function distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i)
  for (let i = 1; i <= a.length; i++) {
    const next = [i]
    for (let j = 1; j <= b.length; j++)
      next.push(
        Math.min((row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1, (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1)),
      )
    row = next
  }
  return row[b.length] ?? 0
}

/** Words that differ in more letters are different words. */
const maxTypos = 2

/** The known name that is nearest to a misspelt one. Undefined if none is near. */
export function nearestName(written: string, known: Iterable<string>): string | undefined {
  const near = [...known]
    .filter((name) => Math.abs(name.length - written.length) <= maxTypos)
    .map((name) => ({ name, typos: distance(written, name) }))
    .filter(({ typos }) => typos <= maxTypos)
  return near.toSorted((a, b) => a.typos - b.typos)[0]?.name
}

const isAlike = (a: string, b: string): boolean =>
  a.includes(b) || b.includes(a) || distance(a.toLowerCase(), b.toLowerCase()) <= maxTypos

/**
 * What is wrong with labels that nearly fit, in words: `has app=wbe, not app=web`. Undefined if they fit, or are far
 * off.
 */
export function missOf(selector: Labels, labels: Labels): string | undefined {
  const wrong = Object.entries(selector).filter(([key, value]) => labels[key] !== value)
  const [first] = wrong
  if (first === undefined || wrong.length > 1) return undefined
  const [key, value] = first
  const has = labels[key]
  // If all other labels fit, anything in this place is a near miss; a selector of one label needs more than that.
  const isSure = Object.keys(selector).length > 1
  if (has !== undefined) return isSure || isAlike(has, value) ? `has ${key}=${has}, not ${key}=${value}` : undefined
  const [other] = Object.entries(labels).find(([, one]) => one === value) ?? []
  if (other !== undefined) return `has ${other}=${value}, not ${key}=${value}`
  return isSure ? `has no label ${key}` : undefined
}
