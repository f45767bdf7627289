// The account's settings out of flags, the environment and those that were there.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AcmeFlags, settingsFrom } from '../../../../node/cli/acme/settings.ts'
import { createAuthority } from '../../../../node/identity/ca.ts'
import { type AccountSettings, letsEncrypt, readSettings, settingsSecret } from '../../../../node/acme/model/account.ts'

const from = (flags: AcmeFlags, before?: AccountSettings, environment = {}): AccountSettings =>
  settingsFrom({ environment }, flags, before)

describe('cli / acme / settings', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-acme-'))
  after(() => rmSync(folder, { recursive: true }))

  it("takes Let's Encrypt unless a flag or a variable names another, and comes back from its Secret as it was", () => {
    const environment = { SHOAL_ACME_DIRECTORY: 'https://b.test/', SHOAL_ACME_DNS_SERVER: '192.0.2.1, [::1]:5353' }
    deepEqual([from({}).directory, from({}, undefined, environment).directory], [letsEncrypt, 'https://b.test/'])
    const settings = from({ directory: 'https://a.test/', email: 'jörg@example.test' }, undefined, environment)
    deepEqual([settings.directory, settings.dnsServers], ['https://a.test/', ['192.0.2.1', '[::1]:5353']])
    deepEqual(readSettings(settingsSecret(settings)), settings)
  })

  it('keeps what is not named, but gives another authority neither the agreement nor the secrets of the last', () => {
    const before = {
      ...from({ email: 'a@example.test', eabKeyId: 'id', eabHmacKey: 'key', profile: 'short' }),
      agreedTerms: 'terms',
    }
    deepEqual(from({ profile: '' }, before), { ...before, profile: '' })
    deepEqual(from({ directory: 'staging' }, before), from({ directory: 'staging', email: 'a@example.test' }))
  })

  it('refuses what cannot be meant', () => {
    const bad = [
      { email: 'me' },
      { directory: 'http://ca.test/' },
      { dnsServer: ['dns.test'] },
      { publicAddress: ['http://a.test'] },
      { eabKeyId: 'id' },
      { ca: join(folder, 'none') },
    ]
    for (const flags of bad) throws(() => from(flags), { code: 'SHOAL_BAD_ARGUMENT' })
  })

  it('reads a root however it was saved', async () => {
    const { certificate } = await createAuthority('test', Date.now())
    const parsed = new X509Certificate(certificate)
    const windows = `\ufeffsubject=test\r\n${certificate.replaceAll('\n', '\r\n')}`
    for (const content of [certificate, windows, Buffer.from(windows, 'utf16le'), parsed.raw]) {
      writeFileSync(join(folder, 'ca'), content)
      equal(from({ ca: join(folder, 'ca') }).ca, parsed.toString().trim())
    }
  })
})
