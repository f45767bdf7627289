// Certificates are read as Node's own crypto reads them, and damaged ones make nothing throw.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { rootCertificates } from 'node:tls'
import * as fc from 'fast-check'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate } from '../../../node/identity/certificates.ts'
import { readCertificate } from '../../../node/why/x509.ts'

describe('why / x509', () => {
  it('the dates and issuers of all authorities that Node knows', () => {
    for (const pem of rootCertificates) {
      const { validFromDate, validToDate, issuer } = new X509Certificate(pem)
      const facts = readCertificate(pem)
      deepEqual([facts?.notBeforeMs, facts?.notAfterMs], [validFromDate.getTime(), validToDate.getTime()])
      ok(facts?.issuer !== '' && issuer.replaceAll('\\', '').includes(`=${facts?.issuer}`), issuer)
    }
  })

  it('the names of the first certificate of a chain, with text before it and line ends of Windows', async () => {
    const authority = await createAuthority('test', 0)
    const names = [
      { type: 'dns', value: 'Shop.example.test' },
      { type: 'ip', value: '192.0.2.1' },
      { type: 'dns', value: '*.example.test' },
    ] as const
    const own = await issueCertificate(
      authority,
      {
        commonName: 'shop',
        organizations: [],
        csr: await createCsr(createPrivateKeyPem()),
        names,
        days: 1,
        usage: 'server',
      },
      0,
    )
    deepEqual(readCertificate(`Bag Attributes\n${own}\n${authority.certificate}`.replaceAll('\n', '\r\n'))?.hosts, [
      'shop.example.test',
      '*.example.test',
    ])
  })

  it('what is cut off is no certificate, and a changed byte throws nothing', async () => {
    const { raw } = new X509Certificate(rootCertificates[0] ?? '')
    const pemOf = (base64: string): string => `-----BEGIN CERTIFICATE-----\n${base64}\n-----END CERTIFICATE-----`
    await fc.assert(
      fc.property(fc.nat(raw.length - 1), fc.nat(255), (at, byte) => {
        equal(readCertificate(pemOf(raw.toString('base64').slice(0, at))), undefined)
        readCertificate(pemOf(Buffer.from(raw.with(at, byte)).toString('base64')))
      }),
      { seed: 1, numRuns: 300 },
    )
  })
})
