// The regular expressions of an Ingress that RE2 does not take. Its library is large, and is loaded only where there is
// an expression.
import { topicAnnotations } from '../../../base/findings/event-topics.ts'
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import type { IngressFault } from './faults.ts'
import { patternsOf, patternText } from './objections.ts'
import { mostPatternLength } from './paths.ts'

/** What people are told of them. */
export async function patternFaults(
  ingress: Ingress,
  classes: readonly IngressClass[],
): Promise<readonly IngressFault[]> {
  const patterns = patternsOf(ingress, classes)
  if (patterns.length === 0) return []
  const { isPattern } = await import('../gateway/patterns.ts')
  const invalid = patterns.filter((pattern) => pattern.length > mostPatternLength || !isPattern(pattern))
  return invalid.map((pattern) => ({
    reason: 'PatternInvalid',
    message: patternText(pattern),
    annotations: topicAnnotations([pattern]),
  }))
}
