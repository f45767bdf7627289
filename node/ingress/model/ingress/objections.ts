// All that keeps the annotations of an Ingress from being honoured, Secrets and patterns included, and how people are
// told of it. Pure.
import type { Secret } from '../../../objects/generated/core-v1.ts'
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import { readAnnotations } from './annotations.ts'
import { hashKindOf, mostBcryptCost, textIn, usersIn } from './htpasswd.ts'
import { replacementsOf } from './middlewares.ts'
import { asAscii, mostPatternLength } from './paths.ts'
import { hostsOf, pathsOf } from './rules.ts'
import type { BackendEncryption, BasicAuth, Objection } from './settings.ts'
import { nginxPrefix } from './values.ts'

/** What an Ingress is judged by besides itself. */
export interface IngressWorld {
  readonly classes: readonly IngressClass[]
  /** By name, in the namespace of the Ingress. Without it, Secrets are not looked at. */
  readonly secret?: ((name: string) => Secret | undefined) | undefined
}

const closing = (name: string, why: string): Objection => ({ annotation: nginxPrefix + name, why, closes: 'paths' })

function toPasswords({ secret: name, isMap }: BasicAuth, secret: Secret | undefined): readonly Objection[] {
  if (secret === undefined) return [closing('auth-secret', `names the Secret ${name}, which does not exist`)]
  const hashes = [...usersIn(secret, isMap).values()]
  if (hashes.length === 0)
    return [closing('auth-secret', `names the Secret ${name}, which has no users${isMap ? '' : ' under the key auth'}`)]
  const unusable = hashes.filter((hash) => hashKindOf(hash) === undefined).length
  if (unusable === 0) return []
  const why = `names the Secret ${name}, in which ${unusable} of ${hashes.length} passwords cannot be checked (make them with htpasswd -B, at a cost of at most ${mostBcryptCost})`
  return [{ ...closing('auth-secret', why), closes: unusable === hashes.length ? 'paths' : 'nothing' }]
}

function toAuthorities(
  { secret: name, verifies }: BackendEncryption,
  secret: Secret | undefined,
): readonly Objection[] {
  if (secret === undefined) return [closing('proxy-ssl-secret', `names the Secret ${name}, which does not exist`)]
  const hasAuthority = textIn(secret, 'ca.crt').includes('-----BEGIN CERTIFICATE-----')
  return verifies && !hasAuthority
    ? [closing('proxy-ssl-secret', `names the Secret ${name}, which has no certificate under the key ca.crt`)]
    : []
}

/** The names of the Secrets that the annotations of an Ingress need. */
export function secretsOfAnnotations(ingress: Ingress, classes: readonly IngressClass[]): readonly string[] {
  const { basicAuth, encryption } = readAnnotations(ingress, classes).settings
  return [basicAuth?.secret, encryption?.secret].filter((name) => name !== undefined)
}

/** The annotations of an Ingress that are not honoured. */
export function objectionsTo(ingress: Ingress, { classes, secret }: IngressWorld): readonly Objection[] {
  const {
    settings: { basicAuth, encryption, externalAuth },
    objections,
  } = readAnnotations(ingress, classes)
  const all = [...objections]
  if (secret !== undefined && basicAuth !== undefined) all.push(...toPasswords(basicAuth, secret(basicAuth.secret)))
  if (secret !== undefined && encryption?.secret !== undefined)
    all.push(...toAuthorities(encryption, secret(encryption.secret)))
  const hasOpenHost =
    ingress.spec?.defaultBackend !== undefined || hostsOf(ingress).some((host) => host === '' || host.startsWith('*'))
  if (externalAuth !== undefined && externalAuth.host === undefined && hasOpenHost) {
    all.push(
      closing(
        'auth-url',
        'would let clients choose the server that admits them, since it has $host and not every rule names one host',
      ),
    )
  }
  return all
}

/** What the objection is and what follows from it, as sentences. */
export function objectionText({ annotation, why, closes }: Objection): string {
  const outcomes = {
    nothing: 'The Ingress is served without it.',
    paths: 'The paths of this Ingress answer 503 until that is put right or the annotation is removed.',
    hosts: 'All paths of its hosts answer 503 until that is put right or the annotation is removed.',
  }
  return `The annotation ${annotation} ${why}. ${outcomes[closes]}`
}

/** The regular expressions of an Ingress. */
export function patternsOf(ingress: Ingress, classes: readonly IngressClass[]): readonly string[] {
  const { settings } = readAnnotations(ingress, classes)
  const paths = pathsOf(ingress, settings)
    .filter(({ isPattern }) => isPattern)
    .map(({ written }) => written)
  const replacing = replacementsOf(settings.request.middlewares).map(({ regex }) => regex)
  return [...new Set([...paths, ...replacing, settings.canary?.headerPattern])].filter(
    (pattern) => pattern !== undefined,
  )
}

/** What people are told of an expression that RE2 does not take. */
export function patternText(pattern: string): string {
  const outcome = 'As a path it answers 503 to all that begins as it does; as the pattern of a canary it fits nothing.'
  if (pattern.length > mostPatternLength)
    return `A regular expression has more than ${mostPatternLength} characters. ${outcome}`
  return `${asAscii(pattern)} is no regular expression of RE2, which has no look-around and no back-references. ${outcome}`
}
