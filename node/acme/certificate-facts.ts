// What is read out of certificates and keys. Packages are imported late, for the reason that requests.ts gives.
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'
import { timestamp } from '../base/clock.ts'
import type { CertificateFacts } from './renewal.ts'

/**
 * RFC 9773, 4.1: the issuer's key id and the serial number as DER has it. Empty if the certificate names no such key.
 */
async function idOf(certificate: X509Certificate): Promise<string> {
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const keyId = new x509.X509Certificate(certificate.toString()).getExtension(
    x509.AuthorityKeyIdentifierExtension,
  )?.keyId
  if (keyId === undefined) return ''
  const serial = certificate.serialNumber.replace(/^[89A-F]/, '00$&')
  return [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.')
}

/** The facts of the first certificate of a chain; undefined if that is none, or is not for this key. */
export async function factsOf(chain: string, key: string): Promise<CertificateFacts | undefined> {
  try {
    const certificate = new X509Certificate(chain)
    if (!certificate.checkPrivateKey(createPrivateKey(key))) return undefined
    const names = (certificate.subjectAltName ?? '').split(', ').filter((name) => name.startsWith('DNS:'))
    return {
      id: await idOf(certificate),
      hosts: names.map((name) => name.slice('DNS:'.length).toLowerCase()).toSorted(),
      notBefore: timestamp(certificate.validFromDate.getTime()),
      notAfter: timestamp(certificate.validToDate.getTime()),
    }
  } catch (error) {
    if (error instanceof Error && 'code' in error && String(error.code).startsWith('ERR_OSSL')) return undefined
    throw error
  }
}

/** The thumbprint of an account's key (RFC 7638). */
export async function thumbprintOf(key: string): Promise<string> {
  const { calculateJwkThumbprint } = await import('jose/jwk/thumbprint')
  return calculateJwkThumbprint(createPublicKey(key))
}
