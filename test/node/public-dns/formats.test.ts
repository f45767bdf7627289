// The stored formats of public DNS, who may use DNS-01 by them, and how the responses of providers are read.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { mayUseDns } from '../../../node/acme/dns-challenge.ts'
import { dataOf } from '../../../node/objects/secrets/data.ts'
import {
  endpointIn,
  readDnsSettings,
  settingsData,
  settingsMistake,
  tsigKeyIn,
  zoneOf,
} from '../../../node/public-dns/model/settings.ts'
import { readDnsStatus, servingAddresses } from '../../../node/public-dns/model/status.ts'
import { callFor } from '../../../node/public-dns/providers/lexicon-calls.ts'
import { faultOfFailure, recordOfListed } from '../../../node/public-dns/providers/lexicon.ts'
import { sign, signatureFault, uint16 } from '../../../node/public-dns/providers/tsig.ts'

/** Version 1 of both formats. Every later release must read them. */
const storedSettings = dataOf({
  version: '1',
  revision: '7',
  provider: 'cloudflare',
  token: 'secret',
  options: 'zone_id=a=b',
  domains: 'example.org,apps.example.net',
  zones: 'example.net',
  ttl: '120',
  assignments: '*.example.org=shop',
  allow: 'free',
})
const storedStatus = `{"version":1,"cluster":"one","revision":"7","verifiedRevision":"7","domains":["example.org"],"writes":3,
  "nodes":[{"name":"a","public":["198.51.100.1"],"private":[],"state":"serving","sinceMs":1,"outages":0}],
  "hosts":[{"host":"app.example.org","namespace":"shop","scope":"public","state":"managed","addresses":["198.51.100.1"]},
    {"host":"mail.example.org","namespace":"shop","scope":"public","state":"unmanaged","addresses":[]}],
  "challenges":[{"name":"_acme-challenge.example.org","value":"abc","isPublished":true}]}`

describe('public DNS / formats', () => {
  const settings = readDnsSettings({ metadata: {}, data: storedSettings })
  const statusIn = (status: string) => readDnsStatus({ metadata: {}, data: { status } })

  it('reads version 1, and no damaged status', () => {
    deepEqual(settingsData(settings), storedSettings)
    deepEqual(servingAddresses(statusIn(storedStatus)?.nodes ?? [], 'public'), ['198.51.100.1'])
    for (const damaged of ['{', 'null', '{"version":1}']) equal(statusIn(damaged), undefined)
  })

  it('a zone gives no access to names outside the domains', () => {
    const names = ['a.apps.example.net', 'www.example.net', 'notexample.org']
    deepEqual(
      names.map((name) => zoneOf(name, settings)),
      ['example.net', undefined, undefined],
    )
  })

  it('only the namespace that has a name may prove it by DNS', () => {
    const hosts = ['app', '*', 'mail', '*.app', 'unserved'].map((label) => `${label}.example.org`)
    const granted = (namespace: string) =>
      hosts.filter((host) => mayUseDns(host, namespace, { settings, status: statusIn(storedStatus) }))
    deepEqual([granted('shop'), granted('blog')], [['app.example.org', '*.example.org'], []])
  })

  it('refuses settings that would not be honoured', () => {
    equal(settingsMistake(settings), undefined)
    match(settingsMistake({ ...settings, nameServer: 'ns' }) ?? '', /only to rfc2136/)
    match(settingsMistake({ ...settings, allow: 'asigned' }) ?? '', /--allow/)
    match(settingsMistake({ ...settings, domains: ['*.example.org'] }) ?? '', /not a domain/)
  })

  it('reads keys and name servers as people write them', () => {
    const file = '# key for DNS\r\nkey "Shoal." {\r\n\talgorithm hmac-sha512;\r\n\tsecret "a/B+";\r\n};'
    deepEqual(tsigKeyIn(file), { algorithm: 'hmac-sha512', name: 'shoal', secret: 'a/B+' })
    deepEqual(['2001:db8::1', '[::1]:54', ''].map(endpointIn), [
      { host: '2001:db8::1', port: 53 },
      { host: '::1', port: 54 },
      undefined,
    ])
  })

  it('accepts no response that is unsigned or signed for another request', () => {
    const key = { algorithm: 'hmac-sha256', name: 'shoal', secret: 'abcd' }
    const message = uint16(1, 0, 0, 0, 0, 0)
    const { signed, mac } = sign(message, key, 0)
    deepEqual(
      [message, signed].map((one) => signatureFault(one, mac, key)),
      ['the response is not signed', 'the signature is wrong'],
    )
  })

  it("keeps credentials out of a provider's errors", () => {
    const text = 'bad key p&ss at https://me:word@api.test/p%26ss?signature=xyz, Basic bWU6d29yZG1lOndvcmRtZTp3b3Jk'
    doesNotMatch(faultOfFailure({ kind: 'HTTPError', text }, ['p&ss']).detail, /p&ss|p%26ss|word|xyz|bWU6/)
  })

  it('adds to the bare domain at Hetzner as @, with the TTL of its set', () => {
    const record = { name: 'example.org', type: 'A', value: '192.0.2.1' } as const
    const sibling = { ...record, value: '192.0.2.2' }
    const calls = [[], [{ ...sibling, ttlSeconds: 3600 }], [sibling]].map((listed) =>
      callFor({ action: 'add', record }, listed, 'example.org', { ...settings, provider: 'hetzner' }),
    )
    deepEqual(
      calls,
      [120, 3600, '0'].map((ttl) => ({ call: 'add', record: ['A', '@.example.org', '192.0.2.1'], ttl })),
    )
  })

  it('reads the spellings of providers alike', () => {
    const read = (name: string) =>
      recordOfListed({ type: 'AAAA', name, content: '2001:DB8:0::1', ttl: 'None' }, 'example.org')
    for (const name of ['@', '', '@.example.org', 'Example.org.']) equal(read(name)?.name, 'example.org')
    equal(read('www')?.value, '2001:db8::1')
  })
})
