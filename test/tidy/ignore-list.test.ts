// Keeps .prettierignore, the one list of files that the formatter, ShellCheck and the stricter lint rules skip, exact.
import { deepEqual } from 'node:assert/strict'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './sources.ts'

describe('tidy / ignore list', () => {
  it('every entry is one file that exists: a folder or a pattern would exempt new files too', () => {
    const lines = readFileSync(join(root, '.prettierignore'), 'utf8').split('\n')
    const entries = lines.filter((line) => line !== '' && !line.startsWith('#'))
    const isFile = (entry: string): boolean => statSync(join(root, entry), { throwIfNoEntry: false })?.isFile() === true
    const wrong = entries.filter((entry) => !entry.startsWith('/') || !isFile(entry))
    deepEqual(wrong, [])
  })
})
