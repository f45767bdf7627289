// Finds the lines that are longer than 120 columns and newer than that rule. The older ones are known by the hashes in
// long-lines.txt and not from git, so the result is the same in a shallow clone and in an archive of the sources.
// `node test/tidy/columns.ts CHECKOUT` prints that list for a checkout.
import { hash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const maxColumns = 120
const hashLength = 6
const hashesPerLine = 17

const checked = [
  '{.ci,.github,docs,node,protocol,sim,test}/**/*.{css,html,md,mjs,py,service,sh,ts,yml}',
  '*.{md,sh,yml}',
  '{shoal,Dockerfile,.ci/run,.ci/prepare-runner,node/cli/installing/debian/*}',
]
const generated = /\/generated\/|^test\/golden\/|^docs\/(commands|errors|findings|metrics|options)\.md$/

/** A line that is too long. */
export interface LongLine {
  /** As in `node/main.ts:7`. */
  readonly place: string
  readonly hash: string
}

/** Markdown cannot wrap the rows of a table, or the lines of a fenced block. */
function wrappable(path: string, text: string): readonly string[] {
  const lines = text.split('\n')
  if (!path.endsWith('.md')) return lines
  let isFenced = false
  return lines.map((line) => {
    if (/^\s*```/.test(line)) isFenced = !isFenced
    return isFenced || /^\s*\|/.test(line) ? '' : line
  })
}

/** All long lines of the handwritten files in a checkout. */
export function longLinesIn(folder: string): readonly LongLine[] {
  const paths = globSync(checked, { cwd: folder }).filter((path) => !generated.test(path))
  return paths.toSorted().flatMap((path) =>
    wrappable(path, readFileSync(join(folder, path), 'utf8')).flatMap((line, at) => {
      if (line.length <= maxColumns) return []
      return { place: `${path}:${at + 1}`, hash: hash('sha256', line, 'base64url').slice(0, hashLength) }
    }),
  )
}

/** The text of long-lines.txt that permits these lines. */
export function listOf(lines: readonly LongLine[]): string {
  const hashes = lines.map((line) => line.hash).toSorted()
  const rows = Map.groupBy(hashes, (_, at) => Math.floor(at / hashesPerLine))
  const head = '# Hashes of the lines of 0.3.0 that are longer than 120 columns (columns.ts). Never add one.'
  return [head, ...rows.values().map((row) => row.join(' '))].join('\n')
}

/** The places of the lines that the list does not permit. An old line may move, but a copy of it is new. */
export function newAmong(lines: readonly LongLine[], list: string): readonly string[] {
  const permitted = Map.groupBy(list.replace(/^#.*/, '').split(/\s+/), (one) => one)
  const groups = [...Map.groupBy(lines, (line) => line.hash)]
  return groups
    .filter(([one, same]) => same.length > (permitted.get(one)?.length ?? 0))
    .flatMap(([, same]) => same.map(({ place }) => place))
}

if (import.meta.main) console.log(listOf(longLinesIn(process.argv[2] ?? '.')))
