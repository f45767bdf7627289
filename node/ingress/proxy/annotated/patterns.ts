// The regular expressions of Ingresses, compiled when they are first needed. They are RE2's, whose time is linear in
// the length of the text, so that no request can keep the proxy busy. Source: ingress-nginx documentation, "Ingress
// Path Matching".
import { RE2JS } from 're2js'
import { asAscii, mostPatternLength } from '../../model/ingress/paths.ts'
import type { Canary, Replacement } from '../../model/ingress/settings.ts'

/** What of a route its pattern is made of. */
interface Patterned {
  readonly pattern?: string
  readonly match: 'exact' | 'prefix'
}

/** By what has the expression, so that it goes with its table. */
const compiled = new WeakMap<object, RE2JS | undefined>()

function compile(owner: object, written: string, expressionOf: (written: string) => string): RE2JS | undefined {
  if (compiled.has(owner) || written.length > mostPatternLength) return compiled.get(owner)
  try {
    // By itself first: within a group, `a)|(b` would pass for an expression.
    RE2JS.compile(written)
    compiled.set(owner, RE2JS.compile(expressionOf(written)))
  } catch {
    // Admission and the controller tell people that it is no expression.
    compiled.set(owner, undefined)
  }
  return compiled.get(owner)
}

/** What tests the normal form of a path; undefined if the route's pattern is none. */
export const pathPattern = (route: Patterned): RE2JS | undefined =>
  compile(route, route.pattern ?? '', (written) => `(?i)^(?:${asAscii(written)})${route.match === 'exact' ? '$' : ''}`)

/** The groups of the route's pattern in a path, the first at 1. */
export function groupsOf(route: Patterned, path: string): readonly string[] {
  const matcher = route.pattern === undefined ? undefined : pathPattern(route)?.matcher(path)
  if (matcher?.find() !== true) return []
  return Array.from({ length: matcher.groupCount() + 1 }, (_, at) => matcher.group(at) ?? '')
}

/** Whether the pattern of a canary is found in the value of a header. */
export const hasHeaderPattern = (rule: Canary, value: string): boolean =>
  compile(rule, rule.headerPattern ?? '', (written) => written)?.test(value) ?? false

/** Undefined if the expression is none. */
export const replacementPattern = (rule: Replacement): RE2JS | undefined =>
  compile(rule, rule.regex, (written) => written)

/** The text with every match replaced, as by Go's `Regexp.ReplaceAllString`: an unknown group is empty. */
export function replaced(rule: Replacement, text: string): string {
  const pattern = replacementPattern(rule)
  if (pattern === undefined) return text
  const matcher = pattern.matcher(text)
  const groupOf = (name: string): string => {
    if (/^\d+$/.test(name)) return Number(name) > matcher.groupCount() ? '' : (matcher.group(Number(name)) ?? '')
    return Object.hasOwn(pattern.namedGroups(), name) ? (matcher.group(name) ?? '') : ''
  }
  const expand = (_: string, braced?: string, bare?: string): string => {
    const name = braced ?? bare
    return name === undefined ? '$' : groupOf(name)
  }
  let result = ''
  let end: number | undefined
  while (matcher.find()) {
    // An empty match directly after another one does not count.
    if (matcher.end() === end) continue
    result += text.slice(end, matcher.start()) + rule.replacement.replace(/\$(?:\$|\{(\w+)\}|(\w+))/g, expand)
    end = matcher.end()
  }
  return result + text.slice(end)
}
