// Expressions (CEL) about the claims of a token and about the user that is made of them: what they may name, and their
// values.
// Source: Kubernetes API reference, AuthenticationConfiguration.
import { compileExpression } from '../../cel/expression.ts'
import type { Compiled } from '../../cel/expression.ts'
import { kubernetesFunctions } from '../../cel/library/kubernetes.ts'
import { callCostMost } from '../../cel/limits.ts'
import { partsOf } from '../../cel/syntax.ts'
import type { Expression } from '../../cel/syntax.ts'
import { dynType, listOf, mapOf, objectType, stringType } from '../../cel/types.ts'
import { MapValue } from '../../cel/values.ts'
import type { Key, Value } from '../../cel/values.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json } from '../../objects/json.ts'

/** The one variable of an expression. */
export type Subject = 'claims' | 'user'

const userFields = new Map([
  ['username', stringType],
  ['uid', stringType],
  ['groups', listOf(stringType)],
  ['extra', mapOf(stringType, listOf(stringType))],
])

const subjectTypes = {
  claims: mapOf(stringType, dynType),
  user: objectType('kubernetes.UserInfo', (name) => userFields.get(name)),
}

/** Compiles an expression, or says why it is none. A condition must be known to be true or false. */
export function compileAbout(
  subject: Subject,
  text: string,
  isCondition: boolean,
): Compiled | { readonly problem: string } {
  const compiled = compileExpression(text, {
    functions: kubernetesFunctions,
    variables: new Map([[subject, subjectTypes[subject]]]),
  })
  if ('problem' in compiled) return { problem: `compilation failed: ${compiled.problem}` }
  return isCondition && compiled.type.kind !== 'bool' ? { problem: 'must evaluate to bool' } : compiled
}

/** Whether the expression has `claims.NAME` in it. */
export function usesClaim(tree: Expression, name: string): boolean {
  const isIt =
    tree.kind === 'select' &&
    tree.field === name &&
    tree.operand.kind === 'identifier' &&
    tree.operand.name === 'claims'
  return isIt || partsOf(tree).some((part) => usesClaim(part, name))
}

const escapes = new Map([
  ['underscores', '__'],
  ['dot', '.'],
  ['dash', '-'],
  ['slash', '/'],
])

/**
 * A map whose keys may be written as Kubernetes escapes names of fields: `a__dash__b` for `a-b`, and `__in__` for the
 * keyword.
 */
class EscapedMap extends MapValue {
  override get(key: Key): Value | undefined {
    if (typeof key !== 'string' || !key.includes('__')) return super.get(key)
    const plain = key.replaceAll(
      /__([a-z]+)__/g,
      (whole, word: string) => escapes.get(word) ?? (whole === key ? word : whole),
    )
    return super.get(key) ?? super.get(plain)
  }
}

/** All numbers of a token are doubles. */
function valueOf(json: Json): Value {
  if (typeof json !== 'object' || json === null) return json
  if (!isObject(json)) return json.map(valueOf)
  const map = new EscapedMap()
  for (const [name, value] of Object.entries(json)) map.insert(name, valueOf(value ?? null))
  return map
}

/** What evaluates expressions about these claims, or this user. It throws CelError. */
export function evaluatorOf(subject: Json): (expression: Compiled) => Value {
  const value = valueOf(subject)
  return (expression) => expression.evaluate(() => value, callCostMost).value
}
