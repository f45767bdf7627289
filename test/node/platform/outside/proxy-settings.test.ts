// Which requests take the proxy: as Go decides it, and never those for Services or private addresses.
import { equal, throws } from 'node:assert/strict'
import { badProxy } from '../../../../node/platform/outside/errors.ts'
import { proxyFor, type Variables } from '../../../../node/platform/outside/proxy-settings.ts'

const proxyOf = (url: string, variables: Variables): string | undefined => proxyFor(new URL(url), variables)?.href
const isDirect = (url: string, NO_PROXY: string): boolean =>
  proxyOf(url, { HTTPS_PROXY: 'proxy:3128', NO_PROXY }) === undefined

describe('platform / outside / proxy settings', () => {
  it('each scheme has its variable, in either case, with or without quotes and http://', () => {
    equal(proxyOf('https://a.example', { HTTP_PROXY: 'http://p:1' }), undefined)
    equal(proxyOf('http://a.example', { HTTPS_PROXY: 'http://p:1' }), undefined)
    equal(proxyOf('http://a.example', { http_proxy: 'p:1' }), 'http://p:1/')
    equal(
      proxyOf('https://a.example', { HTTPS_PROXY: ' "https://u:p%40@[2001:db8::1]:1/"\r', https_proxy: 'other:2' }),
      'https://u:p%40@[2001:db8::1]:1/',
    )
    equal(proxyOf('https://a.example', { HTTPS_PROXY: '', https_proxy: 'other:2' }), 'http://other:2/')
  })

  const cases: readonly (readonly [url: string, entries: string, direct: boolean])[] = [
    ['https://a.example', '', false],
    ['https://a.example', '*', true],
    ['https://a.example', 'b.example, A.Example', true],
    ['https://x.a.example.', 'a.example', true],
    ['https://xa.example', 'a.example', false],
    ['https://x.a.example', '.a.example', true],
    ['https://x.a.example', '*.a.example', true],
    ['https://a.example', '.a.example', false],
    ['https://a.example', 'a.example:443', true],
    ['https://a.example:8443', 'a.example:443', false],
    ['https://192.0.2.7', '192.0.2.0/24', true],
    ['https://192.0.2.7', '2.7 192.0.2.0/33 192.0.2.0/ 192.0.3.0/24', false],
    ['https://192.0.2.7:9000', '192.0.2.7:9000', true],
    ['https://[2001:db8::7]', '2001:DB8:0::7', true],
    ['https://[2001:db8::7]:9000', '[2001:db8::7]:9000', true],
    ['https://[2001:db8::7]', '2001:db8::/32', true],
  ]
  it('reads NO_PROXY', () => {
    for (const [url, entries, direct] of cases) equal(isDirect(url, entries), direct, `${url} with ${entries}`)
  })

  it('leaves out the cluster, whatever NO_PROXY forgets', () => {
    const hosts = [
      'localhost',
      '127.0.0.1',
      '10.96.0.1',
      '10.244.1.2',
      '192.168.1.5',
      '[fd00::1]',
      'minio.shop.svc',
      'minio.shop.svc.cluster.local',
    ]
    for (const host of hosts) equal(isDirect(`https://${host}`, ''), true, host)
  })

  it('refuses a proxy that it cannot use, and does not repeat its password', () => {
    for (const HTTPS_PROXY of [
      'socks5://u:secret@p:1',
      'http://u:secret#1@p:1',
      'http://u:1/secret@p:1',
      'http://u:secret%@p:1',
    ]) {
      throws(
        () => proxyOf('https://a.example', { HTTPS_PROXY }),
        (error) => badProxy.is(error) && !error.message.includes('secret'),
        HTTPS_PROXY,
      )
      equal(proxyOf('https://localhost', { HTTPS_PROXY }), undefined)
    }
  })
})
