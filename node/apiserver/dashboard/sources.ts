// Our own TypeScript as browsers run it. One source loses its types and comments and keeps its lines. A source with all
// that it imports becomes one module: the explanations of `shoal why` are some seventy files, which would come one
// behind the other and compress badly. That takes no bundler, since the house rules allow only named imports and
// exports, and no cycles. What the entry does not need is left out.
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { dirname, join } from 'node:path'
import { assert, required } from '../../../protocol/base/assert.ts'

/** Comments that have lines of their own. */
const comments = /^ *(?:\/\/.*|\/\*\*(?:(?!\*\/)[^])*\*\/) *$/gm
/** `import { a, b as c } from './d.ts'`, and the same with `export`. */
const taken = /^(import|export) *\{([^}]*)\} *from *'([^']+)'/gm
const declaration = /^(?:export +)?(?:const|let|class|function\*?|async function\*?) +(\w+)/
/** Only statements at the top of a file begin with a letter in the first column. */
const beforeStatement = /^(?=[a-z])/im

/** A source as JavaScript, line by line. */
export function plainSource(file: string): string {
  const source = readFileSync(file, 'utf8')
  // Node leaves blanks where types were. Those that were written, as in a string, stay.
  const isWritten = (blanks: string, at: number): boolean => source.startsWith(blanks, at)
  const code = stripTypeScriptTypes(source).replaceAll(/ {2,}/g, (blanks, at: number) =>
    isWritten(blanks, at) ? blanks : ' ',
  )
  return code.replaceAll(comments, (comment) => comment.replaceAll(/[^\n]/g, '')).replaceAll(/ +$/gm, '')
}

const hasOpenTemplate = (code: string): boolean => code.split('\n').some((line) => line.split('`').length % 2 === 0)

/** A simple string or template, or the rest of a line from anything else that may begin a text; or else punctuation. */
const textOrPunctuation = /('[^'\\\n]*'|`(?:[^`\\$\n]|\$\{[^`{}\n]*\})*`|['"`/].*)| *([{}(),;:=?&|<>[\]!*]) */g
/** What may be a comment, with its line break; or else a line break that cannot end a statement. */
const commentOrInnerBreak = /(\/\/.*\n)|,?\n(?=[)\]}])|\n(?=[.?:])|(?<=[{(,[=>?:&|;])\n/g

/** JavaScript without indentation, and with only the line breaks that may matter. */
export const joined = (code: string): string => code.replaceAll(/\n\s*/g, '\n').replaceAll(commentOrInnerBreak, '$1')

/** JavaScript without the blanks around its punctuation. */
export const compacted = (code: string): string =>
  hasOpenTemplate(code) ? code : code.replaceAll(textOrPunctuation, '$1$2')

/** JavaScript without its indentation, unless a template may span lines: there the blanks are part of a text. */
export function unindented(code: string): string {
  return hasOpenTemplate(code) ? code : code.replaceAll(/^ +/gm, '')
}

/** Where a name of a file comes from. */
interface Origin {
  readonly file: string
  readonly name: string
}

/** One file, and how much of it is needed. */
interface Part {
  readonly imports: ReadonlyMap<string, Origin>
  /** A statement without a name is always needed. */
  readonly statements: readonly { readonly name: string | undefined; readonly text: string }[]
  readonly exports: readonly string[]
  /** Names that it declares or imports. */
  readonly needed: Set<string>
}

function readPart(file: string): Part {
  const imports = new Map<string, Origin>()
  const exports: string[] = []
  const body = plainSource(file).replaceAll(taken, (_, word: string, list: string, from: string) => {
    assert(from.startsWith('.'), `${file} imports ${from}, which browsers are not given`)
    for (const entry of list
      .split(',')
      .map((one) => one.trim())
      .filter((one) => one !== '')) {
      const [name = '', alias = name] = entry.split(' as ')
      imports.set(alias, { file: join(dirname(file), from), name })
      if (word === 'export') exports.push(alias)
    }
    return ''
  })
  const statements = body.split(beforeStatement).map((text) => {
    const name = declaration.exec(text)?.[1]
    assert(
      name !== undefined || !/^(import|export)\b/.test(text),
      `${file} imports or exports in a way that cannot be linked`,
    )
    if (name !== undefined && text.startsWith('export')) exports.push(name)
    return { name, text: text.replace(/^export +/, '') }
  })
  return { imports, statements, exports, needed: new Set() }
}

/** The files that the exports of `entry` need. A name counts as needed if it stands as a word in something that is. */
function neededParts(entry: string): ReadonlyMap<string, Part> {
  const parts = new Map<string, Part>()
  const needWords = (file: string, text: string): void => {
    for (const [word] of text.matchAll(/\w+/g)) need(file, word)
  }
  const partOf = (file: string): Part => {
    const known = parts.get(file)
    if (known !== undefined) return known
    const part = readPart(file)
    parts.set(file, part)
    for (const { name, text } of part.statements) if (name === undefined) needWords(file, text)
    return part
  }
  function need(file: string, name: string): void {
    const { imports, statements, needed } = partOf(file)
    if (needed.has(name)) return
    needed.add(name)
    const origin = imports.get(name)
    if (origin !== undefined) need(origin.file, origin.name)
    for (const statement of statements) if (statement.name === name) needWords(file, statement.text)
  }
  for (const name of partOf(entry).exports) need(entry, name)
  return parts
}

/** One module with the exports of `entry`. A file keeps a scope of its own unless all of its names are free. */
export function linkedSource(entry: string): string {
  const parts = neededParts(entry)
  const texts: string[] = []
  const variables = new Map<string, string>()
  /** Names that all files see, and so need not import: by name, the file that was first to have it. */
  const shared = new Map<string, string>()
  const isFree = (name: string): boolean =>
    !shared.has(name) && !(name in globalThis) && parts.get(entry)?.exports.includes(name) !== true
  /** Follows re-exports, so that a file that has nothing else is left out. */
  const declared = (origin: Origin): Origin => {
    const next = parts.get(origin.file)?.imports.get(origin.name)
    return next === undefined ? origin : declared(next)
  }
  const usedBy = ({ imports, needed }: Pick<Part, 'imports' | 'needed'>): readonly (readonly [string, Origin])[] =>
    [...imports].filter(([alias]) => needed.has(alias)).map(([alias, origin]) => [alias, declared(origin)])
  const renamed = [...parts.values()].flatMap(usedBy).filter(([alias, { name }]) => alias !== name)
  const link = (file: string): string => {
    const known = variables.get(file)
    if (known !== undefined) return known
    const { imports, statements, exports, needed } = required(parts.get(file), 'a file that is needed')
    const used = usedBy({ imports, needed })
    for (const [, origin] of used) link(origin.file)
    const byFile = Map.groupBy(
      used.filter(([alias, origin]) => alias !== origin.name || shared.get(alias) !== origin.file),
      ([, origin]) => origin.file,
    )
    const heads = [...byFile].map(
      ([from, names]) =>
        `const { ${names.map(([alias, { name }]) => (alias === name ? name : `${name}: ${alias}`)).join(', ')} } = ${link(from)};\n`,
    )
    const kept = statements.filter(({ name }) => name === undefined || needed.has(name))
    const body = kept.map(({ text }) => text).join('')
    const variable = `$${variables.size}`
    variables.set(file, variable)
    const needsScope =
      heads.length > 0 ||
      file === entry ||
      renamed.some(([, origin]) => origin.file === file) ||
      kept.some(({ name, text }) => (name === undefined ? text.trim() !== '' : !isFree(name)))
    if (!needsScope) {
      for (const { name } of kept) if (name !== undefined) shared.set(name, file)
      texts.push(`${joined(compacted(body))}\n;`)
      return variable
    }
    texts.push(
      `const ${variable} = (() => {\n${heads.join('')}${joined(compacted(body))}\nreturn { ${exports.filter((name) => needed.has(name)).join(', ')} }\n})();`,
    )
    const toShare = exports.filter((name) => needed.has(name) && isFree(name))
    for (const name of toShare) shared.set(name, file)
    texts.push(`const { ${toShare.join(', ')} } = ${variable};`)
    return variable
  }
  const variable = link(entry)
  return `${texts.join('\n')}\nexport const { ${parts.get(entry)?.exports.join(', ')} } = ${variable}\n`
}
