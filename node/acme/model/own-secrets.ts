// Which TLS Secrets are Shoal's to write. One is so as long as it holds the very certificate that Shoal put there:
// whoever writes another into it, by hand or as cert-manager does, has taken it over. Pure.
import type { Secret } from '../../objects/generated/core-v1.ts'
import { shortHash } from '../../objects/pods/fnv.ts'
import { dataOf } from './secret-data.ts'

const digestAnnotation = 'shoal.dev/acme-digest'
const directoryAnnotation = 'shoal.dev/acme-directory'
const hostsAnnotation = 'shoal.dev/acme-hosts'

const longestName = 253

/** A name of an object that begins so and is made of `rest`, cut if it would be too long. */
export function nameOf(beginning: string, rest: string): string {
  const whole = `${beginning}.${rest}`
  if (whole.length <= longestName) return whole
  const hash = shortHash(rest)
  const kept = whole.slice(0, longestName - hash.length - 1).replace(/[-.]+$/, '')
  return `${kept}.${hash}`
}

/** The Secret of a host for which its Ingress names none. */
export const defaultSecretName = (host: string): string => nameOf('shoal-tls', host.replace('*', 'wildcard'))

/** Objects do not change, and the proxies ask of each Secret for each of their tables. */
const judged = new WeakMap<Secret, boolean>()

/** Whether Shoal has written what the Secret holds. */
export function isOwnSecret(secret: Secret): boolean {
  const digest = secret.metadata.annotations?.[digestAnnotation]
  if (digest === undefined) return false
  const isOwn = judged.get(secret) ?? digest === shortHash(secret.data?.['tls.crt'] ?? '')
  judged.set(secret, isOwn)
  return isOwn
}

/** The directory of the authority that issued what one of Shoal's Secrets holds. */
export const directoryOf = ({ metadata }: Secret): string => metadata.annotations?.[directoryAnnotation] ?? ''

/** The names in the certificate of one of Shoal's Secrets. */
export const hostsIn = (secret: Secret | undefined): readonly string[] =>
  secret?.metadata.annotations?.[hostsAnnotation]?.split(',') ?? []

/** A certificate with its chain and its key, as PEM, and where it came from. */
export interface Issued {
  readonly chain: string
  readonly key: string
  readonly hosts: readonly string[]
  readonly directory: string
}

/** The Secret with a new certificate. What else `before` has, such as labels of other tools, stays. */
export function withCertificate(before: Secret, { chain, key, hosts, directory }: Issued): Secret {
  const data = { ...before.data, ...dataOf({ 'tls.crt': chain, 'tls.key': key }) }
  const annotations = {
    ...before.metadata.annotations,
    [digestAnnotation]: shortHash(data['tls.crt'] ?? ''),
    [hostsAnnotation]: hosts.join(','),
    [directoryAnnotation]: directory,
  }
  return { ...before, metadata: { ...before.metadata, annotations }, type: 'kubernetes.io/tls', data }
}
