// The annotation for what Traefik's middlewares do and ingress-nginx's annotations cannot say. `shoal deploy` writes
// it. Pure.
import { isEqual, isTrue, objectIn, objectsIn, stringIn, stringsIn } from '../../../objects/access.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'
import type { HeaderValues, Middlewares, PathChange, Replacement } from './settings.ts'
import { addresses, type Format, token } from './values.ts'

/** By its domain and its name, a node that does not know it closes the route (unhonoured.ts). */
export const middlewaresAnnotation = 'shoal.ingress.kubernetes.io/middlewares'

/** Closes the routes of an Ingress, on older nodes too. Its value says why. */
export const closedAnnotation = 'shoal.ingress.kubernetes.io/closed-by-middlewares'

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
