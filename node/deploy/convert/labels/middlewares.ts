// What each of Traefik's middlewares becomes on an Ingress. A kind or an option that is not read here closes the route.
// Pure. Source: Traefik documentation, "HTTP Middlewares".
import { htpasswdAdvice, isHtpasswdLine } from '../../../ingress/model/ingress/htpasswd.ts'
import { siteOptions } from '../../../ingress/model/ingress/site-options.ts'
import { addresses, type Format, matching, nginxPrefix, oneOf, token } from '../../../ingress/model/ingress/values.ts'
import { parseDuration } from '../../compose/values.ts'
import { headersStep } from './headers.ts'
import { Options, suggestion } from './options.ts'
import type { Step, Texts } from './types.ts'

/** The URL at which the Ingress reaches a server that Traefik reached at this one, if it knows. */
export type Locate = (url: string) => string | undefined

type Reader = (options: Options, locate: Locate) => Omit<Step, 'name'>

const anyText = matching(/./, 'some text')
const urlText = matching(/^[!-~]+$/, 'ASCII without spaces')
const pathText = matching(/^\/[\w.~@:+=,/-]*$/, 'a path')
const duration: Format<number> = {
  expected: 'a duration, such as 1m',
  read: (text) => (/^\d+$/.test(text) ? Number(text) : parseDuration(text)) || undefined,
}

/** Annotations of ingress-nginx, by their short names. */
export function nginxAnnotations(values: Readonly<Record<string, string | undefined>>): Texts {
  const entries = Object.entries(values).flatMap(([name, value]) => (value ? [[nginxPrefix + name, value]] : []))
  return Object.fromEntries(entries)
}

function basicAuth(options: Options): Omit<Step, 'name'> {
  const users = options.list('users')
  const isValid = users.length > 0 && users.every(isHtpasswdLine)
  if (!isValid && options.unread().every((key) => key.toLowerCase() !== 'usersfile'))
    options.faults.push(`has users that are not USER:HASH (${htpasswdAdvice})`)
  return {
    users,
    annotations: nginxAnnotations({ 'auth-realm': options.text('realm') ?? 'traefik' }),
    middlewares: {
      keepsAuthorization: !options.flag('removeheader') || undefined,
      userHeader: options.value('headerfield', token),
    },
  }
}

function forwardAuth(options: Options, locate: Locate): Omit<Step, 'name'> {
  // The Ingress writes the X-Forwarded headers itself, and passes on all cookies of the server.
  options.ignore('trustforwardheader', 'addauthcookiestoresponse', 'preservelocationheader', 'headerfield')
  options.ignore('maxresponsebodysize', 'maxbodysize')
  const address = options.needed('address', matching(/^https?:\/\/[!-#%-~]+$/i, 'a URL'))
  const url = address === undefined ? undefined : locate(address)
  if (address !== undefined && url === undefined)
    options.faults.push(`asks ${address}, which is no service of its project (write the host as SERVICE.PROJECT)`)
  return {
    annotations: nginxAnnotations({
      'auth-url': url,
      'auth-response-headers': options.list('authresponseheaders').join(),
    }),
    middlewares: { relaysRefusals: true },
  }
}

function ipAllowList(options: Options): Omit<Step, 'name'> {
  options.needed('sourcerange', addresses)
  return { middlewares: { allowlists: [options.list('sourcerange').join()] } }
}

function redirectScheme(options: Options): Omit<Step, 'name'> {
  options.needed('scheme', oneOf('https'))
  options.value('port', oneOf('443'))
  options.ignore('permanent', 'forcepermanentredirect')
  return { toHttps: true }
}

function redirectRegex(options: Options): Omit<Step, 'name'> {
  const regex = options.needed('regex', anyText) ?? ''
  const replacement = options.needed('replacement', urlText) ?? ''
  return { middlewares: { redirects: [{ regex, replacement, permanent: options.flag('permanent') }] } }
}

function stripPrefix(options: Options): Omit<Step, 'name'> {
  options.ignore('forceslash')
  options.needed('prefixes', matching(/^\/[\w.~@:+=, /-]*$/, 'a list of paths'))
  return { middlewares: { paths: [{ strip: options.list('prefixes') }] } }
}

function replacing(regex: string | undefined, replacement: string | undefined): Omit<Step, 'name'> {
  return { middlewares: { paths: [{ regex: regex ?? '', replacement: replacement ?? '' }] } }
}

/** The Ingress counts by the minute, and allows bursts as multiples of that. */
function rateLimit(options: Options): Omit<Step, 'name'> {
  const perSecond = options.count('average') / (options.value('period', duration) ?? 1)
  const burst = options.count('burst')
  if (perSecond === 0) return {}
  const [name, rate] = perSecond >= 1 ? ['limit-rps', Math.ceil(perSecond)] : ['limit-rpm', Math.ceil(perSecond * 60)]
  const multiplier = Math.max(1, Math.ceil(burst / rate))
  return { annotations: nginxAnnotations({ [name]: String(rate), 'limit-burst-multiplier': String(multiplier) }) }
}

function buffering(options: Options): Omit<Step, 'name'> {
  options.ignore('memrequestbodybytes', 'memresponsebodybytes', 'maxresponsebodybytes', 'retryexpression')
  const limit = String(options.count('maxrequestbodybytes'))
  return { annotations: nginxAnnotations({ 'proxy-body-size': limit, 'proxy-request-buffering': 'on' }) }
}

/** The step that compresses responses. */
export const compressing = { annotations: { [siteOptions.compression.annotation]: 'true' } }

/** For kinds whose options only tune what they do. */
function tuned(step: Omit<Step, 'name'>): Reader {
  return (options) => {
    options.below('')
    return step
  }
}

const readers = new Map<string, Reader>([
  ['basicauth', basicAuth],
  ['forwardauth', forwardAuth],
  ['ipallowlist', ipAllowList],
  ['ipwhitelist', ipAllowList],
  ['redirectscheme', redirectScheme],
  ['redirectregex', redirectRegex],
  ['headers', headersStep],
  ['stripprefix', stripPrefix],
  ['addprefix', (options) => replacing('^', options.needed('prefix', pathText))],
  ['replacepath', (options) => replacing('^.*', options.needed('path', pathText))],
  [
    'replacepathregex',
    (options) => replacing(options.needed('regex', anyText), options.needed('replacement', urlText)),
  ],
  ['ratelimit', rateLimit],
  ['buffering', buffering],
  ['compress', tuned(compressing)],
  // The Ingress always tries another endpoint if one refuses the connection.
  ['retry', tuned({})],
])

/** The step of a middleware that is no chain. A fault goes on from its name. One without options does nothing. */
export function stepOf(name: string, definition: Texts, locate: Locate): Step {
  const kinds = new Set(Object.keys(definition).map((key) => key.toLowerCase().replace(/\..*/s, '')))
  const [kind] = kinds
  if (kind === undefined) return { name }
  const read = kinds.size === 1 ? readers.get(kind) : undefined
  if (read === undefined) {
    const unknown = [...kinds].find((one) => !readers.has(one))
    const hint = unknown === undefined ? '' : suggestion(unknown, readers.keys())
    return { name, fault: `is of a kind that is not supported (${[...kinds].join(' and ')})${hint}` }
  }
  if (Object.values(definition).some((value) => value.includes('{{')))
    return { name, fault: 'has a template, which is not filled in' }
  const options = new Options(new Options(definition).below(`${kind}.`))
  const step = read(options, locate)
  const [fault] = [...options.unsupported(), ...options.faults]
  return fault === undefined ? { name, ...step } : { name, fault }
}
