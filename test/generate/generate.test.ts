// The generated files are what the generators write.
import { equal } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { generators } from './main.ts'

describe('generate / committed files', () => {
  for (const [name, generate] of Object.entries(generators)) {
    it(`are what ${name} writes`, async () => {
      for (const [path, text] of await generate())
        equal(
          readFileSync(join(import.meta.dirname, '../..', path), 'utf8'),
          text,
          `${path} differs: npm run generate ${name}`,
        )
    }).timeout(20_000)
  }
})
