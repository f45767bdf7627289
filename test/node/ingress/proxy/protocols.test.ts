// One table of cases through every pair of a client's and a backend's protocol.
import { deepEqual } from 'node:assert/strict'
import type { IngressSite } from '../../../support/ingress/ingress-site.ts'
import { deviating, deviationsOf, protocolCases, startProtocolSite } from '../../../support/ingress/protocol-cases.ts'

/** node:http refuses both in the backends of this test, and the second in the proxy too. docs/ingress.md says so. */
const documented: { readonly [title: string]: object } = {
  'a URL in plain UTF-8': deviating(/to http/, '400 '),
  'an unregistered method': deviating(/http/, '400 '),
}

describe('ingress / proxy / protocols', function () {
  this.timeout(20_000)
  let site: IngressSite
  before(async () => (site = await startProtocolSite()))
  after(() => site.stop())

  for (const [title, one] of Object.entries(protocolCases)) {
    it(title, async () => {
      const { http, https } = site.proxy.ports()
      deepEqual(await deviationsOf(title, one, { http, https, h2c: http, h2: https }), documented[title] ?? {})
    })
  }
})
