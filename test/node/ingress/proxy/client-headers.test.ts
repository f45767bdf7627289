// Headers by which a client could pose as the proxy reach no backend, however they are spelt.
import { deepEqual } from 'node:assert/strict'
import { type HeaderEdits, pairsOf, requestFields, requestHeaders } from '../../../../node/ingress/proxy/forwarding.ts'

const client = { address: '192.0.2.1', isEncrypted: false, host: 'app.example.org', port: 80 }

/** Which of these names reach a backend of HTTP/1.1, and one of HTTP/2. */
function passed(names: readonly string[], edits: readonly HeaderEdits[] = []): readonly (readonly string[])[] {
  const sent = names.flatMap((name) => [name, 'client'])
  const both = [requestHeaders(sent, client, undefined, edits), requestFields('GET', '/', sent, client, edits)]
  return both.map((headers) =>
    pairsOf(headers)
      .filter(([, value]) => value === 'client')
      .map(([name]) => name),
  )
}

describe('ingress / proxy / client headers', () => {
  it('drops those of proxies, and those that a backend would read as them', () => {
    const ofProxies = ['X-Scheme', 'X-Forwarded-Scheme', 'Proxy', 'X-Original-Forwarded-For']
    const lookalikes = ['X_Forwarded_For', 'x-real_ip', 'X.Forwarded.Host', 'Content_Length', 'Transfer_Encoding']
    deepEqual(passed([...ofProxies, ...lookalikes]), [[], []])
  })

  it('drops lookalikes of what a route sets or removes, and keeps other names with underscores', () => {
    const edits: HeaderEdits = { set: [['X-Tenant', 'a']], add: [], remove: ['X-Admin'] }
    deepEqual(passed(['X_Tenant', 'x_admin', 'api_key'], [edits]), [['api_key'], ['api_key']])
  })
})
