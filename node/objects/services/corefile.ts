// Splits the text of a CoreDNS configuration into directives and their blocks. It does not know what any of them mean.
// Pure. Source: corefile(5).

/** One line, with the block in braces that follows it. */
export interface Directive {
  readonly name: string
  readonly args: readonly string[]
  readonly block: readonly Directive[]
}

interface OpenDirective extends Directive {
  readonly args: string[]
  readonly block: OpenDirective[]
}

/** A line break, a comment, a quoted text, or a word. A brace counts only as a word of its own. */
const tokens = /\n|#.*|"[^"\n]*"|[^\s#]+/g

/** The outermost directives; undefined if the braces do not match. */
export function parseCorefile(text: string): readonly Directive[] | undefined {
  const outermost: OpenDirective[] = []
  const openBlocks = [outermost]
  let line: OpenDirective | undefined
  for (const [token] of text.matchAll(tokens)) {
    const block = openBlocks.at(-1)
    if (block === undefined) return undefined
    if (token === '{') {
      const owner = block.at(-1)
      if (owner === undefined) return undefined
      openBlocks.push(owner.block)
    } else if (token === '}') openBlocks.pop()
    if (['{', '}', '\n'].includes(token) || token.startsWith('#')) {
      line = undefined
      continue
    }
    const word = token.replace(/^"(.*)"$/, '$1')
    if (line === undefined) {
      line = { name: word, args: [], block: [] }
      block.push(line)
    } else line.args.push(word)
  }
  return openBlocks.length === 1 ? outermost : undefined
}
