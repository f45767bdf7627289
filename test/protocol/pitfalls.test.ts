// The pitfalls of systems like this one, as protocol/README.md lists them: each is held by tests, scenarios, scripts or
// wrong variants whose titles carry its number.
import { strict as assert } from 'node:assert'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../..')

function filesUnder(folder: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)).filter((path) => path.endsWith('.ts'))
}

/** Numbers in titles: of tests, scenarios and scripts, and in the names of wrong variants. */
function numbersOf(path: string): Set<number> {
  const text = readFileSync(join(root, path), 'utf8')
  const titles = text.match(/\b(?:it|describe|scenario)\((['"]).*?\1|\bname: (['"]).*?\2/g) ?? []
  return new Set(titles.flatMap((title) => [...title.matchAll(/\bP(\d+)\b/g)].map((match) => Number(match[1]))))
}

describe('protocol / pitfalls', () => {
  it('each is listed, and has a title that names it; no title names another', () => {
    const paths = [...filesUnder('test'), 'sim/scenarios.ts', 'sim/storm/scripts.ts']
    const held = new Set(paths.flatMap((path) => [...numbersOf(path)]))
    const page = readFileSync(join(root, 'protocol/README.md'), 'utf8')
    const listed = [...page.matchAll(/^- P(\d+): /gm)].map((match) => Number(match[1]))
    assert.deepEqual(listed, Array.from({ length: 26 }, (_, i) => i + 1))
    assert.deepEqual(held, new Set(listed))
  })
})
