// A session of the dashboard needs both of its halves, and reaches no proxied page.
import { deepEqual, doesNotThrow, equal, throws } from 'node:assert/strict'
import { isOwnPage, refuseProxied, sessionAuthorization } from '../../../../node/apiserver/dashboard/session.ts'
import type { RequestInfo } from '../../../../node/apiserver/request-info.ts'

const host = 'peer.test:6443'
const cookie = '__Host-shoal-443=other; __Host-shoal-6443=head.claims'
const authorization = 'Bearer signature'

describe('apiserver / dashboard / session', () => {
  it('joins the cookie of its own port with the signature, and changes no other credentials', () => {
    equal(sessionAuthorization({ ':authority': host, cookie, authorization }), 'Bearer head.claims.signature')
    equal(sessionAuthorization({ host, cookie }), undefined)
    equal(sessionAuthorization({ host, cookie: '__Host-shoal-6443=', authorization }), authorization)
    equal(sessionAuthorization({ host, cookie, authorization: 'Bearer a.b.c' }), 'Bearer a.b.c')
  })

  it('tells its own pages from other origins and from links', () => {
    const own = { host, 'sec-fetch-site': 'same-origin' }
    deepEqual([own, { host, origin: `https://${host}` }].map(isOwnPage), [true, true])
    deepEqual(
      [{ host }, { ...own, origin: 'https://peer.test' }, { ...own, 'sec-fetch-mode': 'navigate' }].map(isOwnPage),
      [false, false, false],
    )
  })

  it('is refused at the proxy, unless the request has a token of its own', () => {
    const proxy: RequestInfo = {
      kind: 'resource',
      verb: 'get',
      group: '',
      version: 'v1',
      resource: 'pods',
      subresource: 'proxy',
      namespace: 'a',
      name: 'b',
      rest: '',
    }
    for (const headers of [
      { host, cookie },
      { host, cookie, authorization },
    ])
      throws(() => refuseProxied(headers, proxy), { code: 403 })
    for (const headers of [{ host }, { host, cookie, authorization: 'Bearer a.b.c' }])
      doesNotThrow(() => refuseProxied(headers, proxy))
    doesNotThrow(() => refuseProxied({ host, cookie }, { ...proxy, subresource: 'log' }))
  })
})
