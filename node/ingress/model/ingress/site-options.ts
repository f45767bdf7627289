// Reads the annotations for compression, HSTS, request IDs, the access log and site checks, which Ingresses and Gateway
// API share.
import { type Annotations, flag, type Format, nginxPrefix } from './values.ts'

/** What the proxy adds to the requests and responses of a route. */
export interface SiteOptions {
  readonly compression: boolean
  /** The value of Strict-Transport-Security. */
  readonly hsts: string | false
  readonly requestId: boolean
  readonly accessLog: boolean | 'with-query'
}

interface Option<T> extends Format<T> {
  readonly annotation: string
  /** The name that ingress-nginx has for it. */
  readonly alias?: string
}

const hstsForOneYear = 'max-age=31536000'
/** RFC 6797, section 6.1. */
const hstsValue = /^max-age=\d{1,10}(?:; ?includeSubDomains)?(?:; ?preload)?$/i

function readHsts(text: string): SiteOptions['hsts'] | undefined {
  if (hstsValue.test(text)) return text
  // A number was meant as seconds, and "1" must not bind browsers for a year.
  if (/^\d/.test(text)) return undefined
  return flag.read(text) && hstsForOneYear
}

/** The proxy does not need `check`, which is a path, or says whether the site is checked. */
type Settings = SiteOptions & { readonly check: string | boolean }

/** The annotation and the format of each option. */
export const siteOptions: { readonly [name in keyof Settings]: Option<Settings[name]> } = {
  compression: { annotation: 'shoal.dev/compression', ...flag },
  hsts: {
    annotation: 'shoal.dev/hsts',
    expected: '"true", "false" or a header value such as "max-age=63072000; includeSubDomains; preload"',
    read: readHsts,
  },
  requestId: { annotation: 'shoal.dev/request-id', ...flag },
  accessLog: {
    annotation: 'shoal.dev/access-log',
    alias: `${nginxPrefix}enable-access-log`,
    expected: '"true", "false" or "with-query"',
    read: (text) => (text === 'with-query' ? text : flag.read(text)),
  },
  check: {
    annotation: 'shoal.dev/check',
    expected: '"true", "false" or a path such as "/health"',
    read: (text) => (/^\/\S{0,1000}$/.test(text) ? text : flag.read(text)),
  },
}

/** Whether an annotation sets one of the options. */
export const isSiteOption = (key: string): boolean =>
  Object.values(siteOptions).some(({ annotation }) => annotation === key)

type Annotated = { readonly metadata: { readonly annotations?: Annotations | undefined } } | undefined

function firstValue<T>(option: Option<T>, objects: readonly Annotated[]): T | false {
  for (const object of objects) {
    const annotations = object?.metadata.annotations ?? {}
    const text = annotations[option.annotation] ?? annotations[option.alias ?? '']
    const value = text === undefined ? undefined : option.read(text.trim())
    if (value !== undefined) return value
  }
  return false
}

const checkedByDefault = { metadata: { annotations: { [siteOptions.check.annotation]: 'true' } } }

/** The path at which a site is checked, or whether it is. The first object that sets it wins. */
export const readSiteCheck = (...objects: readonly Annotated[]): string | boolean =>
  firstValue(siteOptions.check, [...objects, checkedByDefault])

/** The options of a route, or nothing if all are off. For each option, the first object that sets it wins. */
export function readSiteOptions(...objects: readonly Annotated[]): { readonly options?: SiteOptions } {
  const options: SiteOptions = {
    compression: firstValue(siteOptions.compression, objects),
    hsts: firstValue(siteOptions.hsts, objects),
    requestId: firstValue(siteOptions.requestId, objects),
    accessLog: firstValue(siteOptions.accessLog, objects),
  }
  return Object.values(options).some((value) => value !== false) ? { options } : {}
}
