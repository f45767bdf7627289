// Node and the packages are used through their public APIs, apart from the exceptions in docs/internals/runtime.md.
import { deepEqual } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root, sources } from './sources.ts'

const product = sources(['protocol', 'node'])
const page = readFileSync(join(root, 'docs/internals/runtime.md'), 'utf8')

const signs = {
  // Event handlers and an agent's createConnection are meant to be assigned.
  'replaces a method':
    /^ *(?!this\.)\w+\.(?!on|createConnection)\w+ = (new Proxy|(async )?\([^(\n]*\) =>)|Reflect\.set\(/m,
  'changes a built-in': /Object\.(assign|defineProperty)\((\w+\.prototype|globalThis|document|process|os|fs),/,
  'reads a private field': /Reflect\.get\(\w+, '_|process\.binding/,
  'emits an event in the name of Node': /\.emit\('(listening|data|end)'/,
  'forces memory to be freed': /globalThis\.gc|malloc_trim/,
}

const filesWith = (pattern: RegExp): readonly string[] =>
  product.filter(({ text }) => pattern.test(text)).map(({ path }) => path)

describe('tidy / runtime', () => {
  it("no source changes V8's flags", () => {
    deepEqual(filesWith(/setFlagsFromString/), [])
  })

  for (const [what, pattern] of Object.entries(signs)) {
    it(`a source that ${what} is listed as an exception`, () => {
      const unlisted = filesWith(pattern).filter((path) => !page.includes(`\n| \`${path}\` |`))
      deepEqual(unlisted, [])
    })
  }
})
