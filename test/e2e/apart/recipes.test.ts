// The recipes of CONTRIBUTING.md, followed word for word in a copy of the sources: what they change is there once, the
// result has no type error, and the tests that they name pass.
import { equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { recipeSteps, recipeTests } from '../../support/docs/recipes.ts'
import { root } from '../../tidy/sources.ts'

describe('e2e / recipes', () => {
  let copy: string
  /** What a program says if it fails; nothing otherwise. */
  const complaint = (program: string, ...words: readonly string[]): string => {
    const { status, stdout, stderr } = spawnSync(join(root, 'node_modules/.bin', program), words, {
      cwd: copy,
      encoding: 'utf8',
    })
    return status === 0 ? '' : `${program}: ${stdout}${stderr}`
  }

  before(() => {
    copy = mkdtempSync(join(tmpdir(), 'shoal-recipes-'))
    for (const part of ['.ci', 'node', 'protocol', 'sim', 'test', 'package.json', 'tsconfig.json', '.mocharc.json'])
      cpSync(join(root, part), join(copy, part), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  })
  after(() => rmSync(copy, { recursive: true, force: true }))

  it('all of them can be followed, one after the other', function () {
    this.timeout(300_000)
    for (const { file, before, after } of recipeSteps()) {
      const path = join(copy, file)
      mkdirSync(dirname(path), { recursive: true })
      const text = before === undefined ? '' : readFileSync(path, 'utf8')
      if (before !== undefined) equal(text.split(`${before}\n`).length - 1, 1, `how often ${file} has\n${before}`)
      writeFileSync(path, before === undefined ? after : text.replace(`${before}\n`, () => `${after}\n`))
    }
    equal(complaint('tsc', '--noEmit'), '')
    equal(complaint('mocha', ...recipeTests()), '')
  })
})
