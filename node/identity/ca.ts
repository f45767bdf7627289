// The cluster's certificate authority, made once by `shoal init` and kept in the agreed state, sealed to the voters. Keys are P-256, which every client of the API understands. Joiners pin the authority by the hash of its public key.
// The x509 library is loaded on first use: it takes a fifth of a second that a restarting daemon does not need.
import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes, webcrypto, X509Certificate } from 'node:crypto'
import { certificateRefused } from './errors.ts'
import { alwaysMs, caRenewDays, neverMs } from './limits.ts'

/** A certificate and its private key, both PEM. */
export interface KeyedCertificate {
  readonly certificate: string
  readonly privateKey: string
}

/** What verifies service account tokens (ES256, RFC 7518). */
export interface TokenVerifier {
  /** Digest of the public key; the `kid` of its tokens. */
  readonly keyId: string
  readonly publicKey: string
}

/** A key pair that signs service account tokens. */
export interface TokenKey extends TokenVerifier {
  readonly privateKey: string
}

/** The signing library, loaded when first needed. */
export async function loadX509(): Promise<typeof import('@peculiar/x509')> {
  await import('reflect-metadata')
  return import('@peculiar/x509')
}

/** ECDSA with P-256 and SHA-256, in the words of Web Crypto. */
export const signatureAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const

/** A new P-256 private key, PKCS #8 PEM. */
export function createPrivateKeyPem(): string {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'pem', type: 'pkcs8' }).toString()
}

/** Both halves of a PEM private key as Web Crypto keys. */
export async function webKeys(privateKeyPem: string): Promise<webcrypto.CryptoKeyPair> {
  const key = createPrivateKey(privateKeyPem)
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' }
  const privateKey = await webcrypto.subtle.importKey('pkcs8', key.export({ format: 'der', type: 'pkcs8' }), algorithm, true, ['sign'])
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' })
  const publicKey = await webcrypto.subtle.importKey('spki', spki, algorithm, true, ['verify'])
  return { privateKey, publicKey }
}

/** A random positive serial number of 16 bytes (RFC 5280, 4.1.2.2), hex. */
export function serialNumber(): string {
  const bytes = randomBytes(16)
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40
  return bytes.toString('hex')
}

/** Makes a cluster's authority, which is valid whatever a clock shows. `cluster` goes into its name, so that people can tell two apart. */
export async function createAuthority(cluster: string, _nowMs?: number): Promise<KeyedCertificate> {
  const x509 = await loadX509()
  const privateKey = createPrivateKeyPem()
  const keys = await webKeys(privateKey)
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: `CN=shoal-${cluster.slice(0, 8)}`,
    notBefore: new Date(alwaysMs),
    notAfter: new Date(neverMs),
    signingAlgorithm: signatureAlgorithm,
    keys,
    extensions: [
      // Without a bound on the length of the path: the authority that takes this one's place one day is vouched for by it.
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(authorityUsages(x509), true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate: `${certificate.toString('pem')}\n`, privateKey }
}

/** Whether an authority's certificate (PEM) is not valid yet, or ends soon. Those of earlier releases have dates. */
export function isAuthorityDue(certificatePem: string, nowMs: number): boolean {
  const { validFromDate, validToDate } = new X509Certificate(certificatePem)
  return nowMs < validFromDate.getTime() || nowMs > validToDate.getTime() - caRenewDays * 86_400_000
}

const authorityUsages = ({ KeyUsageFlags }: typeof import('@peculiar/x509')): number => KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign | KeyUsageFlags.digitalSignature

/** The next authority's certificate, signed by the present one: who trusts only the present one gets from it to the next (RFC 4210, 4.4). */
export async function vouchFor(present: KeyedCertificate, next: string, _nowMs?: number): Promise<string> {
  const x509 = await loadX509()
  const [issuer, subject] = [new x509.X509Certificate(present.certificate), new x509.X509Certificate(next)]
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: subject.subject,
    issuer: issuer.subject,
    notBefore: new Date(alwaysMs),
    notAfter: issuer.notAfter,
    signingAlgorithm: signatureAlgorithm,
    publicKey: subject.publicKey,
    signingKey: (await webKeys(present.privateKey)).privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(authorityUsages(x509), true),
      await x509.SubjectKeyIdentifierExtension.create(subject.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
    ],
  })
  return `${certificate.toString('pem')}\n`
}

/** SHA-256 of the authority's SubjectPublicKeyInfo, hex: what an invitation pins. Throws SHOAL_CERTIFICATE_REFUSED. */
export function authorityHash(certificatePem: string): string {
  let certificate
  try {
    certificate = new X509Certificate(certificatePem)
  } catch (error) {
    throw certificateRefused.make({ why: 'it is not a certificate' }, error)
  }
  return createHash('sha256').update(certificate.publicKey.export({ format: 'der', type: 'spki' })).digest('hex')
}

/** A new key pair for service account tokens. */
export function createTokenKey(): TokenKey {
  const privateKey = createPrivateKeyPem()
  const publicKey = createPublicKey(privateKey)
  const der = publicKey.export({ format: 'der', type: 'spki' })
  return {
    keyId: createHash('sha256').update(der).digest('base64url'),
    privateKey,
    publicKey: publicKey.export({ format: 'pem', type: 'spki' }).toString(),
  }
}
