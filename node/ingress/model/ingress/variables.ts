// The variables of nginx that annotations may use in URLs, paths and headers, such as `$host` and `$1`. Pure.
// Source: nginx documentation, ngx_http_core_module, "Embedded Variables".
import { encodeRawBytes } from './paths.ts'

/** What variables are made of. */
export interface RequestFacts {
  readonly scheme: string
  /** Without port, in lower case. */
  readonly host: string
  /** As the client wrote it. */
  readonly authority: string
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly path: string
  readonly address: string
  /** The groups of the path's pattern, the first at 1. */
  readonly groups: readonly string[]
}

/** What follows the question mark. */
export const queryOf = (target: string): string => (target.includes('?') ? target.slice(target.indexOf('?') + 1) : '')

const variables = new Map<string, (facts: RequestFacts) => string>([
  ['scheme', ({ scheme }) => scheme],
  ['pass_access_scheme', ({ scheme }) => scheme],
  ['host', ({ host }) => host],
  ['http_host', ({ authority }) => authority],
  ['best_http_host', ({ authority }) => authority],
  ['request_method', ({ method }) => method],
  ['request_uri', ({ target }) => target],
  ['escaped_request_uri', ({ target }) => encodeRawBytes(target.replace(/[^\x80-\xff]+/g, encodeURIComponent))],
  ['uri', ({ path }) => path],
  ['args', ({ target }) => queryOf(target)],
  ['query_string', ({ target }) => queryOf(target)],
  ['is_args', ({ target }) => (queryOf(target) === '' ? '' : '?')],
  ['remote_addr', ({ address }) => address],
])

const variable = /\$(?:(\d)|\{(\w+)\}|(\w+))/g

/** The first variable of a template that has no value here. */
export function unknownVariable(template: string): string | undefined {
  const names = [...template.matchAll(variable)].flatMap(([, , braced, bare]) => braced ?? bare ?? [])
  return names.find((name) => !variables.has(name) && !/^\d$/.test(name))
}

/** The template with the values of a request. */
export function expanded(template: string, facts: RequestFacts): string {
  return template.replace(
    variable,
    (_, digit: string | undefined, braced: string | undefined, bare: string | undefined) => {
      const name = digit ?? braced ?? bare ?? ''
      return variables.get(name)?.(facts) ?? facts.groups[Number(name)] ?? ''
    },
  )
}
