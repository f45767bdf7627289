// The one list of what Shoal answers otherwise than the real server of 1.34, on purpose or because it speaks 1.36. An entry is as
// narrow as it can be; one that matches nothing in a whole run fails that run.
import type { Difference, DifferenceSort } from './differences.ts'

/** Matches a difference if all of its patterns do. */
export interface KnownDifference {
  /** `meant`: Shoal does it otherwise on purpose. `newer`: Kubernetes 1.35 or 1.36 does what Shoal does. */
  readonly because: 'meant' | 'newer'
  readonly reason: string
  /** Set if it is met in the controllers' stories, and not in answers of the API server. */
  readonly inStories?: true
  /** For the id of the case: `Pod/plain update spec.hostname = "a.b"`. */
  readonly id?: RegExp
  readonly sorts?: readonly DifferenceSort[]
  readonly where?: RegExp
  readonly real?: RegExp
  readonly ours?: RegExp
}

/** The list. */
export const knownDifferences: readonly KnownDifference[] = [
  {
    because: 'meant', reason: 'Of the syntax errors of an expression Shoal names the first; the real parser goes on, and names those that follow from it.',
    sorts: ['cause'], real: /Syntax error.*\\nERROR: .*Syntax error/, ours: /Syntax error/,
  },
  {
    because: 'newer', reason: "1.34 names the namespace of a webhook's Service if its name is missing, and the other way round.",
    id: /clientConfig\.service\.name(space)? = /, sorts: ['cause'], where: /clientConfig\.service\.name(space)?$/,
  },
  {
    because: 'meant',
    reason: 'A cause that Kubernetes finds twice is listed once. The message is the same.',
    sorts: ['repeated'],
  },
  {
    because: 'meant',
    reason: 'A field that has no effect in Shoal gets a warning.',
    sorts: ['warning'], real: /^$/, ours: /(has no effect|is not supported) in Shoal/,
  },
  {
    because: 'meant',
    reason: 'A text of the wrong type is said to want a `string`, where Kubernetes names its own type for that text.',
    sorts: ['message', 'cause'], real: /cannot unmarshal .* of type (\[\]|map\[[\w.]+\])?\w+\.[\w.]+$/s, ours: /cannot unmarshal .* of type (\[\]|map\[string\].*)?(string|resource\.Quantity)$/s,
  },
  {
    because: 'meant',
    reason: 'The refusal of a change to a fixed spec has no line-by-line difference of Go structs at its end.',
    sorts: ['cause'], real: /^Forbidden: .*(may not|immutable).*\n@@ /, ours: /^Forbidden: .*(may not|immutable)/,
  },
  {
    because: 'meant',
    reason: 'A patch that names another `uid` is a conflict (409), as an update is, and not invalid (422).',
    id: / metadata\.uid = |uid/, sorts: ['code'], real: /^422 .*metadata\.uid: .*field is immutable/, ours: /^409 .*UID in precondition/,
  },
]

/** The entry that explains a difference in the case or story with this id. */
export function explanationOf(id: string, difference: Difference): KnownDifference | undefined {
  return knownDifferences.find((known) =>
    (known.sorts?.includes(difference.sort) ?? true)
    && (known.id?.test(id) ?? true)
    && (known.where?.test(difference.where) ?? true)
    && (known.real?.test(difference.real) ?? true)
    && (known.ours?.test(difference.ours) ?? true))
}
