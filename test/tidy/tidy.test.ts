// The house rules as tests. Each names the file and the fix.
import { ok, deepEqual } from 'node:assert/strict'
import { dirname } from 'node:path'
import { drivers, isPure } from './imports.ts'
import { type Source, sources } from './sources.ts'

const product = sources(['protocol', 'node', 'sim'])
const all = [...product, ...sources(['test'])]
const handWritten = all.filter((source) => !source.path.includes('/generated/'))
const isProtocol = (path: string): boolean => path.startsWith('protocol/')

const isProject = (specifier: string): boolean => /^(protocol|node|sim|test)\//.test(specifier)

/** Lines whose code matches a pattern, as `path:line`. */
function lines(files: readonly Source[], pattern: RegExp): string[] {
  return files.flatMap((source) => source.code.split('\n').flatMap((line, i) => (pattern.test(line) ? [`${source.path}:${i + 1}`] : [])))
}

/** The prose at the top of a file, without the slashes. */
function header(source: Source): string {
  const found = /^(?:#!.*\n)?((?:\/\/.*\n)+)/.exec(source.text)?.[1] ?? ''
  return found.replaceAll(/^\/\/ ?/gm, '').trim()
}

describe('tidy / protocol', () => {
  it('cannot reach the world', () => {
    const pattern = /\b(Date\b(?!:)|Math\.random|setTimeout|setInterval|setImmediate|queueMicrotask|process\.|console\.|crypto\b|async\b|await\b|Promise\b|performance\b)/
    deepEqual(lines(product.filter((s) => isProtocol(s.path)), pattern), [])
  })
  it('pure code takes time and chance as arguments', () => {
    const middle = product.filter((s) => isPure(s.path) && !drivers.test(s.path))
    deepEqual(lines(middle, /\bDate\.now|new Date\(\)|Math\.random|\bsetTimeout|\bsetInterval/), [])
  })
})

describe('tidy / daemon', () => {
  it('only one file asks Node for the interfaces: each question may wait for the kernel for seconds', () => {
    deepEqual(lines(product, /\bnetworkInterfaces\b/).filter((line) => !line.startsWith('node/platform/kernel/interfaces.ts:')), [])
  })
})

describe('tidy / files', () => {
  it('open by saying what they are, in prose that ends with a full stop', () => {
    const bad = all.filter((source) => {
      const prose = header(source)
      return prose.length < 40 || !/[.:]$/.test(prose)
    })
    deepEqual(bad.map((s) => s.path), [])
  })
  it('stay under 500 lines', () => {
    deepEqual(handWritten.filter((s) => s.text.split('\n').length > 500).map((s) => `${s.path} ${s.text.split('\n').length}`), [])
  })
  it('are at most 30 in a folder; beyond that, files that belong together get a folder of their own', () => {
    const folders = Map.groupBy(product.filter((s) => handWritten.includes(s)), (s) => dirname(s.path))
    deepEqual([...folders].filter(([, files]) => files.length > 30).map(([folder, files]) => `${folder} ${files.length}`), [])
  })
  it('have names that say something', () => {
    deepEqual(all.filter((s) => /\/(utils?|helpers?|common|misc|index)\.ts$/.test(s.path)).map((s) => s.path), [])
  })
})

describe('tidy / dialect', () => {
  const files = handWritten
  it('no any', () => deepEqual(lines(files, /(:|<|\bas|,)\s*any\b(?!\w|\s*:)/), []))
  // Parameter properties are refused by erasableSyntaxOnly.
  it('no enum, namespace, default export or decorator', () => {
    deepEqual(lines(files, /^\s*(export )?(const )?enum\s|^\s*(export )?namespace\s+\w+\s*\{|^export default\b/), [])
  })
  it('relative imports name their .ts file', () => {
    deepEqual(all.flatMap((s) => s.imports.filter((i) => isProject(i) && !/\.(ts|json)$/.test(i)).map((i) => `${s.path}: ${i}`)), [])
  })
  it('no FIXME, and no TODO without an owner', () => {
    deepEqual(all.filter((s) => s.path !== 'test/tidy/tidy.test.ts' && /\bFIXME\b|\bTODO\b(?!\(#\d+\))/.test(s.text)).map((s) => s.path), [])
  })
  it('no check is switched off', () => {
    deepEqual(all.filter((s) => s.path !== 'test/tidy/tidy.test.ts' && /@ts-(ignore|expect-error|nocheck)/.test(s.text)).map((s) => s.path), [])
  })
  it('no skipped or lonely test', () => deepEqual(lines(all, /\b(it|describe)\.(skip|only)\b|\bx(it|describe)\(/), []))
  it('a test that the machine cannot run says why, by skipBecause', () => {
    const tests = all.filter(({ path }) => path.startsWith('test/'))
    deepEqual(lines(tests, /\bthis\.skip\(/), [])
  })
})

describe('tidy / errors and logs', () => {
  it('errors come from a catalogue', () => deepEqual(lines(product, /throw new Error\(/), []))
  it('console belongs to the command line', () => {
    deepEqual(lines(product.filter((s) => !/^node\/(cli|main)|^sim\/main/.test(s.path)), /\bconsole\./), [])
  })
  it('the environment is read in node/config', () => {
    const elsewhere = product.filter((s) => !/^node\/(config|platform|cli)\//.test(s.path))
    deepEqual(lines(elsewhere, /process\.env\b/), [])
  })
  it('log messages are constants with fields', () => {
    deepEqual(lines(product, /\b(logger|log)\.(debug|info|warn|error)\(\s*`/), [])
  })
})

describe('tidy / itself', () => {
  it('reads the sources', () => ok(product.length > 50))
})
