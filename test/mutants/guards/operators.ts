// Finds the mutants of a source file, and rewrites the file so that each of them can be switched on (switches.ts).
// Pure.
import { stripTypeScriptTypes } from 'node:module'
import { type AnyNode, type BinaryExpression, type MemberExpression, parse } from 'acorn'
import { fullAncestor } from 'acorn-walk'

/** One small change of a source file. */
export interface Mutant {
  /** `FILE FUNCTION: CODE -> CHANGE`. It has no position in it, so it outlasts formatting and edits elsewhere. */
  readonly id: string
  readonly file: string
  readonly line: number
}

interface Mutation {
  readonly node: AnyNode
  readonly change: 'true' | 'false' | 'deleted' | 'boundary' | 'swapped'
}

/** Text that takes the place of the code from `start` to `end`. */
interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

const maxCodeChars = 70
const orderings = ['<', '<=', '>', '>=']
const comparisons = [...orderings, '===', '!==']
const searches = ['filter', 'find', 'findLast', 'findIndex', 'some', 'every']
/** Functions that are called for their refusal or their removal, and need no `await`. */
const guardCall = /^(check|refuse|require|verify|ensure|authorize|throwIf|abort$|rmSync$)/

const isFunction = ({ type }: AnyNode): boolean => type.includes('Function')

const isText = (node: AnyNode): boolean =>
  node.type === 'TemplateLiteral' || (node.type === 'Literal' && typeof node.value === 'string' && / /.test(node.value))

const junctionOf = (node: AnyNode | undefined): '&&' | '||' | undefined =>
  node?.type === 'LogicalExpression' && node.operator !== '??' ? node.operator : undefined

function calleeName(node: AnyNode | undefined): string {
  const call = node?.type === 'ChainExpression' ? node.expression : node
  if (call?.type !== 'CallExpression') return ''
  const callee = call.callee.type === 'MemberExpression' ? call.callee.property : call.callee
  return 'name' in callee ? callee.name : ''
}

const isDefault = (node: AnyNode): boolean =>
  node.type === 'Literal' || (node.type === 'Identifier' && node.name === 'undefined')

/** Whether the syntax suggests that this is true or false. `name || 'default'` is not. */
function isBoolean(node: AnyNode): boolean {
  if (node.type === 'LogicalExpression') {
    return (node.operator !== '??' && !isDefault(node.right)) || [node.left, node.right].some(isBoolean)
  }
  if (node.type === 'BinaryExpression') return comparisons.includes(node.operator)
  if (node.type === 'UnaryExpression') return node.operator === '!'
  const name = node.type === 'Identifier' ? node.name : calleeName(node)
  return /^((is|has|may)[A-Z]|(some|every|includes|has|test|startsWith|endsWith)$)/.test(name)
}

/** Whether the expression is a whole condition. `ancestors` begin with its parent. */
function isCondition(node: AnyNode, [parent, grandparent]: readonly AnyNode[]): boolean {
  if (parent?.type === 'IfStatement') return parent.test === node
  if (parent?.type === 'ConditionalExpression' && parent.test === node) {
    return ![parent.consequent, parent.alternate].every(isText)
  }
  const isResult = parent?.type === 'ArrowFunctionExpression' && parent.expression && parent.body === node
  if (isResult && searches.includes(calleeName(grandparent))) return true
  const isReturned = isResult || parent?.type === 'ReturnStatement'
  return isBoolean(node) && (isReturned || (junctionOf(node) !== undefined && junctionOf(parent) === undefined))
}

/** Drops each operand of `&&` and `||`, by giving it the value with which it has no effect. */
function droppedOperands(node: AnyNode): readonly Mutation[] {
  if (node.type !== 'LogicalExpression') return []
  const change = node.operator === '&&' ? 'true' : 'false'
  return [node.left, node.right].flatMap((operand): readonly Mutation[] => {
    if (isDefault(operand) || isText(operand)) return []
    if (junctionOf(operand) === node.operator) return droppedOperands(operand)
    return [{ node: operand, change }, ...(junctionOf(operand) === undefined ? [] : droppedOperands(operand))]
  })
}

/** A test that notices a dropped operand nearly always notices a constant in place of all operands, too. */
function conditionMutations(node: AnyNode): readonly Mutation[] {
  const junction = junctionOf(node)
  if (junction !== undefined) return [{ node, change: junction === '&&' ? 'false' : 'true' }, ...droppedOperands(node)]
  return [
    { node, change: 'true' },
    { node, change: 'false' },
  ]
}

function isDeletable(node: AnyNode): boolean {
  if (node.type !== 'ExpressionStatement') return false
  return node.expression.type === 'AwaitExpression' || guardCall.test(calleeName(node.expression))
}

/** Comparisons with 0 are left out: `length >= 0` is the same mutant as `true`. */
function hasBoundary(node: AnyNode): boolean {
  if (node.type !== 'BinaryExpression' || !orderings.includes(node.operator)) return false
  return node.right.type !== 'Literal' || node.right.value !== 0
}

/** The `list.some` or `list.every` that the expression calls. */
function quantifierOf(node: AnyNode): MemberExpression | undefined {
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return undefined
  return !node.callee.computed && ['some', 'every'].includes(calleeName(node)) ? node.callee : undefined
}

function mutationsAt(node: AnyNode, ancestors: readonly AnyNode[]): readonly Mutation[] {
  // Code outside functions has run before any switch is set, and code in a template only words a message.
  if (!ancestors.some(isFunction) || ancestors.some(isText)) return []
  if (isDeletable(node)) return [{ node, change: 'deleted' }]
  const boundaries: readonly Mutation[] = hasBoundary(node) ? [{ node, change: 'boundary' }] : []
  const swaps: readonly Mutation[] = quantifierOf(node) === undefined ? [] : [{ node, change: 'swapped' }]
  return [...boundaries, ...swaps, ...(isCondition(node, ancestors) ? conditionMutations(node) : [])]
}

/** The name of the method or top-level declaration. */
function scopeOf(outermostFirst: readonly AnyNode[]): string {
  for (const node of outermostFirst) {
    if ((node.type === 'MethodDefinition' || node.type === 'PropertyDefinition') && 'name' in node.key)
      return node.key.name
    const isDeclaration = node.type === 'FunctionDeclaration' || node.type === 'VariableDeclarator'
    if (isDeclaration && node.id?.type === 'Identifier') return node.id.name
  }
  return 'module'
}

/** The same text however a formatter has wrapped the code. */
function oneLine(code: string): string {
  return code
    .replace(/\s+/g, ' ')
    .replace(/,( [)\]}])/g, '$1')
    .replace(/(?<=[([]) | (?=[)\],]|\??\.[^.])| ?;$/g, '')
    .slice(0, maxCodeChars)
    .trimEnd()
}

/** The operator becomes an argument between the two operands. */
function operatorEdit(code: string, { left, operator }: BinaryExpression): Edit {
  const start = code.indexOf(operator, left.end)
  return { start, end: start + operator.length, text: `, '${operator}',` }
}

/** `.some` becomes a computed member, which leaves an optional chain whole. */
function quantifierEdit(code: string, { property: { start, end }, optional }: MemberExpression, id: string): Edit {
  const text = `[$switches.quantifier(${JSON.stringify(id)}, '${code.slice(start, end)}')]`
  return { start: optional ? start : code.lastIndexOf('.', start), end, text }
}

/** What goes before and behind the mutated code. */
function wrapperOf({ change }: Mutation, id: string): readonly [string, string] {
  const key = JSON.stringify(id)
  if (change === 'deleted') return [`{ if ($switches.keeps(${key})) `, ' }']
  if (change === 'boundary') return [`$switches.compare(${key}, `, ')']
  return [`$switches.force(${key}, ${change}, `, ')']
}

/** The mutants of a TypeScript file, and JavaScript that has them all and expects `$switches` in its scope. */
export function instrument(
  file: string,
  source: string,
): { readonly mutants: readonly Mutant[]; readonly code: string } {
  const code = stripTypeScriptTypes(source)
  const found: (Mutation & { readonly scope: string })[] = []
  fullAncestor(parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true }), (node, _state, path) => {
    const mutations = mutationsAt(node, path.slice(0, -1).reverse())
    found.push(...mutations.map((mutation) => ({ ...mutation, scope: scopeOf(path) })))
  })
  // Outer mutations first. Of those of one comparison, the boundary is the innermost.
  const depth = ({ change }: Mutation): number => Number(change === 'boundary')
  found.sort((a, b) => a.node.start - b.node.start || b.node.end - a.node.end || depth(a) - depth(b))

  const mutants: Mutant[] = []
  const edits: Edit[] = []
  const counts = new Map<string, number>()
  for (const mutation of found) {
    const { node, change, scope } = mutation
    const name = `${file} ${scope}: ${oneLine(code.slice(node.start, node.end))} -> ${change}`
    const count = (counts.get(name) ?? 0) + 1
    counts.set(name, count)
    const id = count === 1 ? name : `${name} (${count})`
    mutants.push({ id, file, line: node.loc?.start.line ?? 0 })
    const quantifier = change === 'swapped' ? quantifierOf(node) : undefined
    if (quantifier !== undefined) {
      edits.push(quantifierEdit(code, quantifier, id))
      continue
    }
    const [before, behind] = wrapperOf(mutation, id)
    edits.push({ start: node.start, end: node.start, text: before })
    edits.unshift({ start: node.end, end: node.end, text: behind })
    if (change === 'boundary' && node.type === 'BinaryExpression') edits.push(operatorEdit(code, node))
  }
  edits.sort((a, b) => a.start - b.start)
  return {
    mutants,
    code: edits.reduceRight((all, { start, end, text }) => all.slice(0, start) + text + all.slice(end), code),
  }
}
