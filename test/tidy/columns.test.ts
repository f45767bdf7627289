// New and changed lines keep to 120 columns, also in the old files that the formatter skips, and in comments and prose.
import { deepEqual, ok } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { listOf, longLinesIn, newAmong } from './columns.ts'
import { root } from './sources.ts'

const long = (word: string): string => word.padEnd(121, '.')

/** The long lines of a checkout with these files, and without git. */
function longLinesOf(files: { readonly [path: string]: readonly string[] }) {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-columns-'))
  try {
    for (const [path, lines] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), lines.join('\n'))
    }
    return longLinesIn(folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

describe('tidy / columns', () => {
  it('new and changed lines keep to 120 columns: wrap these', () => {
    const lines = longLinesIn(root)
    ok(lines.length > 0, 'no old long line is left, so delete long-lines.txt')
    deepEqual(newAmong(lines, readFileSync(join(import.meta.dirname, 'long-lines.txt'), 'utf8')), [])
  })

  it('finds lines that are added, changed or copied, but not those that stay or move', () => {
    const list = listOf(longLinesOf({ 'node/old.ts': ['stays', 'moves', 'changes', 'copied'].map(long) }))
    const now = longLinesOf({
      'node/old.ts': [long('added'), long('stays'), long('changed'), long('copied'), 'fits'.padEnd(120, '.')],
      'node/new.ts': [long('moves'), long('copied')],
    })
    deepEqual(newAmong(now, list).toSorted(), ['node/new.ts:2', 'node/old.ts:1', 'node/old.ts:3', 'node/old.ts:4'])
  })

  it('checks scripts and prose, but not generated files, tables and fenced blocks', () => {
    const lines = longLinesOf({
      '.ci/run': [long('script')],
      '.github/workflows/a.yml': [long('workflow')],
      'docs/a.md': [long('| row'), '```', long('output'), '```', long('prose')],
      'docs/errors.md': [long('generated')],
      'node/objects/generated/a.ts': [long('generated')],
    })
    deepEqual(newAmong(lines, ''), ['.ci/run:1', '.github/workflows/a.yml:1', 'docs/a.md:5'])
  })
})
