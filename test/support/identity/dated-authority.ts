// An authority as earlier releases made it: valid from a day before it was made, for ten years.
import {
  createPrivateKeyPem,
  type KeyedCertificate,
  loadX509,
  serialNumber,
  signatureAlgorithm,
  webKeys,
} from '../../../node/identity/ca.ts'
import { backdateMs } from '../../../node/identity/limits.ts'

/** Life of the CA certificates that earlier releases made. */
const caLifeDays = 3650

/** One that was made at `madeMs`. */
export async function datedAuthority(madeMs: number): Promise<KeyedCertificate> {
  const x509 = await loadX509()
  const privateKey = createPrivateKeyPem()
  const keys = await webKeys(privateKey)
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: 'CN=shoal-dated',
    signingAlgorithm: signatureAlgorithm,
    keys,
    notBefore: new Date(madeMs - backdateMs),
    notAfter: new Date(madeMs + caLifeDays * 86_400_000),
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate: `${certificate.toString('pem')}\n`, privateKey }
}
