// Which web pages of other origins may ask, as a filter of an HTTPRoute says it, and the headers by which browsers
// learn it. Pure.
// Sources: Gateway API reference, HTTPCORSFilter; Fetch standard, CORS protocol.
import { type HeaderEdits, valuesOf } from './forwarding.ts'
import type { CrossOrigin } from './gateway-table.ts'

const headersOfAnswers = [
  'Access-Control-Allow-Origin',
  'Access-Control-Allow-Credentials',
  'Access-Control-Allow-Methods',
  'Access-Control-Allow-Headers',
  'Access-Control-Expose-Headers',
  'Access-Control-Max-Age',
]

/** `https://*.example.test` is every host below; ports that a scheme has anyway may be left out on either side. */
function isAllowed(patterns: readonly string[], origin: string): boolean {
  const plain = (text: string): string => text.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, '$1$2')
  const asked = plain(origin)
  return patterns.map(plain).some((pattern) => {
    const star = pattern.indexOf('*')
    if (star < 0) return pattern === asked
    const [before, after] = [pattern.slice(0, star), pattern.slice(star + 1)]
    // Something must stand for the star.
    return asked.length > before.length + after.length && asked.startsWith(before) && asked.endsWith(after)
  })
}

/** `*` where it may be said; with credentials browsers take it for a name, so then what was asked for is allowed. */
function listed(names: readonly string[], asked: string | undefined, withCredentials: boolean): string | undefined {
  if (names.length === 0) return undefined
  return names.includes('*') && withCredentials ? asked : names.join(', ')
}

/** Whether a browser only asks if it may ask. */
export const isPreflight = (method: string, headers: readonly string[]): boolean =>
  method === 'OPTIONS' &&
  valuesOf(headers, 'origin').length > 0 &&
  valuesOf(headers, 'access-control-request-method').length > 0

/** The headers for a page of the request's origin: none if it may not ask. A preflight learns more. */
export function crossOriginHeaders(
  { origins, withCredentials, methods, headers: names, exposed, maxAgeSeconds }: CrossOrigin,
  method: string,
  headers: readonly string[],
): readonly (readonly [name: string, value: string])[] {
  const [origin] = valuesOf(headers, 'origin')
  const varies = ['Vary', 'Origin'] as const
  if (origin === undefined || !isAllowed(origins, origin)) return [varies]
  const asked = (name: string): string | undefined => valuesOf(headers, name)[0]
  const all: readonly (readonly [name: string, value: string | undefined])[] = [
    ['Access-Control-Allow-Origin', origin],
    ['Access-Control-Allow-Credentials', withCredentials ? 'true' : undefined],
    [
      'Access-Control-Expose-Headers',
      withCredentials && exposed.includes('*') ? undefined : exposed.join(', ') || undefined,
    ],
    ...(isPreflight(method, headers)
      ? ([
          ['Access-Control-Allow-Methods', listed(methods, asked('access-control-request-method'), withCredentials)],
          ['Access-Control-Allow-Headers', listed(names, asked('access-control-request-headers'), withCredentials)],
          ['Access-Control-Max-Age', String(maxAgeSeconds)],
        ] as const)
      : []),
  ]
  return [varies, ...all.flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]))]
}

/** The change of an answer: the route's word counts, and not the program's. */
export const crossOriginEdits = (rule: CrossOrigin, method: string, headers: readonly string[]): HeaderEdits => ({
  remove: headersOfAnswers,
  set: [],
  add: crossOriginHeaders(rule, method, headers),
})
