// Writes the generated files of the project anew from the packed facts: `npm run generate` writes all of them, and with
// names of generators (`npm run generate kinds types`) theirs alone. A test holds the committed files to what this
// writes.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Generated } from './facts.ts'

// In this order: the last one reads the registry of kinds, which reads what the others write. So each is loaded when
// its turn comes.
export const generators: { readonly [name: string]: () => Promise<Generated> } = {
  types: async () => (await import('./types.ts')).generated,
  fields: async () => (await import('./fields.ts')).generated,
  changes: async () => (await import('./changes.ts')).generated,
  kinds: async () => (await import('./kinds.ts')).generated,
  protobuf: async () => (await import('./protobuf.ts')).generated,
  inner: async () => (await import('./inner.ts')).generated,
  bootstrap: async () => (await import('./bootstrap.ts')).generated,
  golden: async () => (await import('./golden.ts')).generated,
}

if (import.meta.main) {
  const asked = process.argv.slice(2)
  const unknown = asked.filter((name) => !Object.hasOwn(generators, name))
  if (unknown.length > 0)
    throw new Error(`no generator ${unknown.join(', ')}; there are ${Object.keys(generators).join(', ')}`)
  for (const [name, generate] of Object.entries(generators)) {
    if (asked.length > 0 && !asked.includes(name)) continue
    const files = await generate()
    for (const [path, text] of files) writeFileSync(join(import.meta.dirname, '../..', path), text)
    process.stdout.write(`${name}: ${files.size === 1 ? [...files.keys()].join() : `${files.size} files`}\n`)
  }
}
