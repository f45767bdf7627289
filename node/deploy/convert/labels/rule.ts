// Parses the rule of a Traefik router, and says whether it matches a host and a path. Pure.
// Source: Traefik documentation, "HTTP Routers Rules and Priority", in the syntax of versions 2 and 3.
import { normalPath } from '../../../ingress/model/ingress/paths.ts'
import { hostNameOf } from '../network/host-names.ts'

/** One path, or all paths that begin with a text. */
export interface PathMatcher {
  readonly kind: 'exact' | 'prefix'
  readonly path: string
}

/** `unsupported` is a matcher that an Ingress cannot express, such as `Method`. */
export type Matcher =
  | PathMatcher
  | { readonly kind: 'host'; readonly host: string }
  | { readonly kind: 'unsupported'; readonly text: string }

/** Matchers with `&&`, `||` and `!`. */
export type Rule =
  | Matcher
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Rule[] }
  | { readonly kind: 'not'; readonly part: Rule }

/** A longer rule counts as unsupported. This also limits the depth of parentheses. */
const maxRuleLength = 4_000

const tokenPattern = /`[^`]*`|"[^"\\]*"|&&|\|\||[A-Za-z]+|\S/g

/** The matcher for a host, as a label spells it. */
export function hostMatcher(written: string): Matcher {
  const host = hostNameOf(written)
  return host === undefined ? { kind: 'unsupported', text: `the host "${written}"` } : { kind: 'host', host }
}

/** The matcher for a path, as a label spells it. */
export function pathMatcher(kind: PathMatcher['kind'], path: string): Matcher {
  const isPlain = /^\/[\w.~@:+=,/-]*$/.test(path) && normalPath(path) === path && !/\/\.\.?(\/|$)/.test(path)
  return isPlain ? { kind, path } : { kind: 'unsupported', text: `the path "${path}"` }
}

function matcherOf(name: string, value: string): Matcher {
  switch (name.toLowerCase()) {
    case 'host':
    case 'hostheader':
      return hostMatcher(value)
    case 'path':
      return pathMatcher('exact', value)
    case 'pathprefix':
      return pathMatcher('prefix', value)
    default:
      return { kind: 'unsupported', text: name }
  }
}

/** Each method takes its tokens from the front, and answers undefined for a syntax error. */
class Parser {
  readonly #tokens: string[]

  constructor(text: string) {
    this.#tokens = (text.match(tokenPattern) ?? []).toReversed()
  }

  whole(): Rule | undefined {
    const rule = this.#joined('or')
    return this.#tokens.length === 0 ? rule : undefined
  }

  #takes(token: string): boolean {
    return this.#tokens.at(-1) === token && this.#tokens.pop() === token
  }

  #joined(kind: 'and' | 'or'): Rule | undefined {
    const parts: Rule[] = []
    do {
      const part = kind === 'or' ? this.#joined('and') : this.#term()
      if (part === undefined) return undefined
      parts.push(part)
    } while (this.#takes(kind === 'or' ? '||' : '&&'))
    return parts.length === 1 ? parts[0] : { kind, parts }
  }

  #term(): Rule | undefined {
    if (this.#takes('!')) {
      const part = this.#term()
      return part && { kind: 'not', part }
    }
    if (!this.#takes('(')) return this.#call()
    const inner = this.#joined('or')
    return this.#takes(')') ? inner : undefined
  }

  /** In version 2, a matcher may have several values. */
  #call(): Rule | undefined {
    const name = this.#tokens.pop() ?? ''
    if (!/^[a-z]+$/i.test(name) || !this.#takes('(')) return undefined
    const parts: Matcher[] = []
    do {
      const quoted = this.#tokens.pop() ?? ''
      if (!/^[`"]./s.test(quoted)) return undefined
      parts.push(matcherOf(name, quoted.slice(1, -1)))
    } while (this.#takes(','))
    return this.#takes(')') ? { kind: 'or', parts } : undefined
  }
}

/** Undefined if the text is no rule. */
export function parseRule(text: string): Rule | undefined {
  return text.length > maxRuleLength ? undefined : new Parser(text).whole()
}

/** All matchers in a rule. */
export function matchersOf(rule: Rule): readonly Matcher[] {
  if ('parts' in rule) return rule.parts.flatMap(matchersOf)
  return rule.kind === 'not' ? matchersOf(rule.part) : [rule]
}

/**
 * Whether the rule matches these requests: for a prefix, those that no longer path of any rule matches. Undefined if
 * that depends on an unsupported matcher.
 */
export function matches(rule: Rule, host: string, requests: PathMatcher): boolean | undefined {
  switch (rule.kind) {
    case 'host':
      return rule.host === host || rule.host === host.replace(/^[^.]*/, '*')
    case 'exact':
      return requests.kind === 'exact' && requests.path === rule.path
    case 'prefix':
      return requests.path.startsWith(rule.path)
    case 'unsupported':
      return undefined
    case 'not': {
      const inner = matches(rule.part, host, requests)
      return inner === undefined ? undefined : !inner
    }
    case 'and':
    case 'or': {
      const results = rule.parts.map((part) => matches(part, host, requests))
      const deciding = rule.kind === 'or'
      if (results.includes(deciding)) return deciding
      return results.includes(undefined) ? undefined : !deciding
    }
  }
}
