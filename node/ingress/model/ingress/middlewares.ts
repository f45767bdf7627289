// The annotation for what Traefik's middlewares do and ingress-nginx's annotations cannot say. `shoal deploy` writes
// it. Pure.
import { isEqual, isTrue, objectIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import { addresses, type Format, token } from './values.ts'

/** By its domain and its name, a node that does not know it closes the route (unhonoured.ts). */
export const middlewaresAnnotation = 'shoal.ingress.kubernetes.io/middlewares'

/** Closes the routes of an Ingress, on older nodes too. Its value says why. */
export const closedAnnotation = 'shoal.ingress.kubernetes.io/closed-by-middlewares'

/** Every match of an RE2 expression is replaced. The replacement may have `$1`, `${1}` and `${name}`, as in Go. */
export interface Replacement {
  readonly regex: string
  readonly replacement: string
}

/** A request is redirected if the replacement changes its URL. */
export interface Redirect extends Replacement {
  readonly permanent: boolean
}

/** Changes the path for the backend: removes the first of the prefixes that it has, or replaces in it. */
export type PathChange = { readonly strip: readonly string[] } | Replacement

/** Values by the names of headers. An empty one removes the header. */
export type HeaderValues = Readonly<Record<string, string>>

/** The value of the annotation, as JSON. */
export interface Middlewares {
  /** Paths of the type ImplementationSpecific match all that begins with their text. */
  readonly textPrefixes?: boolean | undefined
  /** The paths answer 404, so that a shorter prefix does not serve them. */
  readonly notFound?: boolean | undefined
  /** Further lists of addresses, with commas. A client must be in each, and in the allowlist of the Ingress. */
  readonly allowlists?: readonly string[] | undefined
  /** The backend gets the header Authorization of basic authentication. */
  readonly keepsAuthorization?: boolean | undefined
  /** The header in which the backend gets the user of basic authentication. */
  readonly userHeader?: string | undefined
  /** The client gets a refusal of the external server as it is, such as a redirect to a sign-in page. */
  readonly relaysRefusals?: boolean | undefined
  readonly redirects?: readonly Redirect[] | undefined
  readonly paths?: readonly PathChange[] | undefined
  readonly requestHeaders?: HeaderValues | undefined
  readonly responseHeaders?: HeaderValues | undefined
}

/** Whether a header can have this name and this value. */
export const isHeader = (name: string, value: string): boolean =>
  token.read(name) !== undefined && /^[\t -~]*$/.test(value)

/** Whether a text can be part of a URL. */
export const isUrlText = (text: string): boolean => /^[!-~]*$/.test(text)

const replacementIn = (json: JsonObject): Replacement => ({
  regex: stringIn(json, 'regex'),
  replacement: stringIn(json, 'replacement'),
})
const hasUrlText = (json: JsonObject): boolean => isUrlText(stringIn(json, 'replacement'))

function pathChangeIn(json: JsonObject): PathChange {
  return 'strip' in json ? { strip: stringsIn(json, 'strip').filter(isUrlText) } : replacementIn(json)
}

function headersIn(json: JsonObject): HeaderValues {
  const entries = Object.keys(json).map((name) => [name, stringIn(json, name)] as const)
  return Object.fromEntries(entries.filter(([name, value]) => isHeader(name, value)))
}

/** The valid parts of each field. */
function validIn(json: JsonObject): Middlewares {
  return {
    textPrefixes: isTrue(json, 'textPrefixes'),
    notFound: isTrue(json, 'notFound'),
    allowlists: stringsIn(json, 'allowlists').filter((list) => addresses.read(list) !== undefined),
    keepsAuthorization: isTrue(json, 'keepsAuthorization'),
    userHeader: token.read(stringIn(json, 'userHeader')),
    relaysRefusals: isTrue(json, 'relaysRefusals'),
    redirects: objectsIn(json, 'redirects')
      .filter(hasUrlText)
      .map((one) => ({ ...replacementIn(one), permanent: isTrue(one, 'permanent') })),
    paths: objectsIn(json, 'paths').filter(hasUrlText).map(pathChangeIn),
    requestHeaders: headersIn(objectIn(json, 'requestHeaders')),
    responseHeaders: headersIn(objectIn(json, 'responseHeaders')),
  }
}

/** Undefined if the text is no JSON. */
export function parsedJson(text: string): Json | undefined {
  try {
    return JSON.parse(text)
  } catch {
    // Callers take this for a missing value, which closes the route with a message.
    return undefined
  }
}

/** A field that is unknown, or has an invalid part, makes the whole value invalid: it may be one that protects. */
export const middlewaresFormat: Format<Middlewares> = {
  expected: 'the JSON that `shoal deploy` of this version writes',
  read: (text) => {
    const json = parsedJson(text)
    const written = objectIn(json)
    const valid = validIn(written)
    const kept = Object.entries(valid).filter(([field]) => field in written)
    return isEqual(json, Object.fromEntries(kept)) ? valid : undefined
  },
}

/** The regular expressions in the annotation. */
export function replacementsOf({ redirects = [], paths = [] }: Middlewares = {}): readonly Replacement[] {
  return [...redirects, ...paths.filter((change) => 'regex' in change)]
}
