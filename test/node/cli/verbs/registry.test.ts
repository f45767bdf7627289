// The list of verbs: every call is one of its own, and every file of verbs is in it.
import { equal, ok } from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { verbs } from '../../../../node/cli/verbs/registry.ts'

const folder = join(import.meta.dirname, '../../../../node/cli/verbs')

describe('cli / verbs / registry', () => {
  it('has no call twice', () => equal(new Set(verbs.map((verb) => verb.usage.replace(/ [<[].*/, ''))).size, verbs.length))

  it('lists every exported verb', async () => {
    for (const file of globSync('**/*.ts', { cwd: folder })) {
      const declared = readFileSync(join(folder, file), 'utf8').matchAll(/^export const (\w+) = defineVerb/gm)
      for (const [, name = ''] of declared) {
        ok(verbs.includes((await import(join(folder, file)))[name]), `${name} of ${file}`)
      }
    }
  })
})
