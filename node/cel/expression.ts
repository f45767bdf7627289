// Reads, checks and compiles an expression at once: what everybody else uses of this folder.
import { check, typeNames } from './check.ts'
import type { Checked, Declarations } from './check.ts'
import { compile } from './compile.ts'
import type { Program } from './compile.ts'
import { parse } from './parse.ts'
import { CelProblem } from './syntax.ts'
import type { Expression } from './syntax.ts'
import type { Type } from './types.ts'

/** An expression that may be evaluated. */
export interface Compiled {
  readonly type: Type
  readonly evaluate: Program
  readonly tree: Expression
  readonly checked: Checked
}

/** Answers what is wrong with an expression, in the reference's words, or the expression. */
export function compileExpression(text: string, declarations: Declarations): Compiled | { readonly problem: string } {
  try {
    const tree = parse(text)
    const checked = check(tree, text, declarations)
    if (checked.problems.length > 0) return { problem: checked.problems.join('\n') }
    return { type: checked.typeOf(tree), evaluate: compile(tree, checked, typeNames), tree, checked }
  } catch (error) {
    if (error instanceof CelProblem) return { problem: error.message }
    throw error
  }
}
