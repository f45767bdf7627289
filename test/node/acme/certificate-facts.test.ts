// What is read out of a certificate, and what is none.
import { equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { factsOf } from '../../../node/acme/certificate-facts.ts'
import { createPrivateKeyPem } from '../../../node/identity/ca.ts'

describe('acme / certificate facts', () => {
  // The numbers of RFC 9773, 4.1: the serial has its highest bit set.
  const keyId = '69:88:5B:6B:87:46:40:41:E1:B3:7B:84:7B:A0:AE:2C:DE:01:C8:D4'
  const extensions = [
    `subjectKeyIdentifier=${keyId}`,
    `authorityKeyIdentifier=DER:30:16:80:14:${keyId}`,
    'subjectAltName=DNS:b.test,DNS:A.test',
  ].flatMap((one) => ['-addext', one])
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -set_serial 0x87654321 -keyout -'.split(
      ' ',
    )
  const both = execFileSync('openssl', [...request, ...extensions], { encoding: 'utf8', stdio: 'pipe' })

  it('has the id of the example in RFC 9773, and the names in order', async () => {
    const facts = await factsOf(both, both)
    equal(facts?.id, 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE')
    equal(facts.hosts.join(), 'a.test,b.test')
  })

  it('has none for what is no certificate, no key, or another key', async () => {
    for (const [chain, key] of [
      ['', both],
      ['<html>', both],
      [both, ''],
      [both, 'key'],
      [both, createPrivateKeyPem()],
    ] as const)
      equal(await factsOf(chain, key), undefined)
  })
})
