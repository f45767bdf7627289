// The certificates that objects of Gateway API name: pairs of certificate and key in Secrets, and authorities in
// ConfigMaps or Secrets. It finds them, or says why not; whether what it finds is sound, the peers find out when they
// load it. Pure.
// Source: Gateway API reference, SecretObjectReference, FrontendTLSValidation, GatewayBackendTLS; RFC 7468 (PEM).
import type { ConfigMap, Secret } from '../../../objects/generated/core-v1.ts'
import { isGranted, keyOfReference, type Referrer } from './names.ts'
import type { Fault, Gateway, ObjectReference, ReferenceGrant } from './types.ts'

/** Where certificates are looked up, by `namespace/name`. */
export interface CertificateWorld {
  readonly grants: readonly ReferenceGrant[]
  readonly secret: (key: string) => Secret | undefined
  /** Absent: there are none. */
  readonly configMap?: ((key: string) => ConfigMap | undefined) | undefined
}

/** What a reference leads to, or why it leads nowhere. */
export type Resolved =
  | { readonly found: string; readonly fault?: undefined }
  | { readonly found?: undefined; readonly fault: Fault }

/**
 * Explanatory text may stand before it, as `openssl pkcs12` and `openssl x509 -text` write it (RFC 7468, section 5.2).
 */
const pemBegin = /-----BEGIN [A-Z0-9 ]+-----/
const pemCertificates = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

const broken = (reason: string, message: string): Resolved => ({ fault: { reason, message } })

const notPermitted = (from: Referrer, kind: string, key: string): Resolved =>
  broken('RefNotPermitted', `No ReferenceGrant in the namespace of the ${kind} ${key} lets this ${from.kind} use it.`)

/**
 * The key of the Secret with a certificate and its key. `invalid` is the reason that the API has for a reference to
 * anything else.
 */
export function resolvePair(
  from: Referrer,
  reference: ObjectReference,
  invalid: string,
  world: CertificateWorld,
): Resolved {
  const { group = '', kind = 'Secret' } = reference
  const key = keyOfReference(from, reference)
  if (group !== '' || kind !== 'Secret')
    return broken(invalid, `A certificate is a ${kind}${group === '' ? '' : ` of ${group}`}. Name a Secret.`)
  if (!isGranted(from, { ...reference, kind }, world.grants)) return notPermitted(from, kind, key)
  const data = world.secret(key)?.data
  if (data === undefined) return broken(invalid, `There is no Secret ${key}. Make it with kubectl create secret tls.`)
  const isPem = [data['tls.crt'], data['tls.key']].every((text = '') => pemBegin.test(atob(text)))
  if (isPem) return { found: key }
  return broken(
    invalid,
    `The Secret ${key} has no PEM certificate and key under tls.crt and tls.key. Make it with kubectl create secret tls.`,
  )
}

/** The Secret with the certificate that a Gateway shows to backends; undefined if it names none. */
export function clientCertificateOf({ metadata, spec }: Gateway, world: CertificateWorld): Resolved | undefined {
  const reference = spec.tls?.backend?.clientCertificateRef
  if (reference === undefined) return undefined
  return resolvePair(
    { kind: 'Gateway', namespace: metadata.namespace ?? '' },
    reference,
    'InvalidClientCertificateRef',
    world,
  )
}

function authorityText(kind: 'ConfigMap' | 'Secret', key: string, world: CertificateWorld): string | undefined {
  if (kind === 'Secret') {
    const secret = world.secret(key)
    return secret && atob(secret.data?.['ca.crt'] ?? '')
  }
  const map = world.configMap?.(key)
  return map && (map.data?.['ca.crt'] ?? atob(map.binaryData?.['ca.crt'] ?? ''))
}

function resolveAuthority(
  from: Referrer,
  reference: ObjectReference,
  invalidKind: string,
  world: CertificateWorld,
): Resolved {
  const { group = '', kind } = reference
  const key = keyOfReference(from, reference)
  if (group !== '' || (kind !== 'ConfigMap' && kind !== 'Secret'))
    return broken(invalidKind, `The CA certificate ${key} is a ${kind}. Name a ConfigMap or a Secret.`)
  if (!isGranted(from, { ...reference, kind }, world.grants)) return notPermitted(from, kind, key)
  const text = authorityText(kind, key, world)
  if (text === undefined)
    return broken(
      'InvalidCACertificateRef',
      `There is no ${kind} ${key}. Make it, with the CA certificate under ca.crt.`,
    )
  const certificates = text.match(pemCertificates)
  if (certificates === null)
    return broken('InvalidCACertificateRef', `The ${kind} ${key} has no PEM certificate under ca.crt.`)
  return { found: `${certificates.join('\n')}\n` }
}

/** Certificate authorities, as far as they were found. */
export interface Authorities {
  /** Empty if none was. */
  readonly pem: string
  /** Of the first reference that leads nowhere. */
  readonly fault: Fault | undefined
}

/**
 * The authorities that the references name. `invalidKind` is the reason that the API has for a reference to an unknown
 * kind.
 */
export function resolveAuthorities(
  from: Referrer,
  references: readonly ObjectReference[],
  invalidKind: string,
  world: CertificateWorld,
): Authorities {
  const all = references.map((reference) => resolveAuthority(from, reference, invalidKind, world))
  return {
    pem: all.map(({ found = '' }) => found).join(''),
    fault: all.find(({ fault }) => fault !== undefined)?.fault,
  }
}

/** Why something that has no authority at all is not accepted. */
export const noAuthority = ({ fault }: Authorities): Fault => ({
  reason: 'NoValidCACertificate',
  message: fault?.message ?? 'It names no CA certificate: caCertificateRefs is empty.',
})
