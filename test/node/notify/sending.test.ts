// What goes over the wire to webhooks, and how failures are described. ntfy and mail are tested against real servers,
// in test/e2e/unattended/conda-receivers.test.ts.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Receiver } from '../../../node/notify/model/receivers.ts'
import { send } from '../../../node/notify/sending.ts'
import { reservePort } from '../../support/network/ports.ts'
import { messageAbout, oddText, receiverWith } from '../../support/notify/fixtures.ts'

describe('notify / sending', function () {
  this.timeout(30_000)
  let host: string
  let last: { readonly request: IncomingMessage; readonly body: string }
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      last = { request, body }
      const says = new URLSearchParams(request.url?.slice(1)).get('says')
      if (says === 'endless') response.write(says)
      else if (says !== null) response.end(says)
      else if (request.url !== '/hangs')
        response.writeHead(request.url === '/moved' ? 307 : 204, { location: '/' }).end()
    })
  })
  before(async () => {
    const port = await reservePort()
    host = `127.0.0.1:${port}`
    await once(server.listen(port, '127.0.0.1'), 'listening')
  })
  after(() => server.close().closeAllConnections())

  const sendTo = (fields: Partial<Receiver>, count = 1, signal = new AbortController().signal): Promise<string> =>
    send(receiverWith({ url: `http://${host}/`, ...fields }), messageAbout(oddText, count), signal)

  it('posts JSON with the credentials of the URL', async () => {
    equal(await sendTo({ url: `http://me:p%40ss%@${host}/hook?key=1` }), '')
    deepEqual([last.request.url, last.request.headers.authorization], ['/hook?key=1', `Basic ${btoa('me:p@ss%')}`])
    const { version, status, problems } = JSON.parse(last.body)
    deepEqual([version, status, problems[0].id, problems[0].until], [1, 'problem', 'Deployment/shop/web-0/', null])
  })

  it('gives Slack one code block without control sequences', async () => {
    await sendTo({ type: 'slack' })
    match(JSON.parse(last.body).text, /^```\n[^`<>]*&lt;!channel&gt;[^`<>]*\n```$/)
  })

  it('gives Discord one code block within its limit, and allows no mentions', async () => {
    await sendTo({ type: 'discord' }, 100)
    const body = JSON.parse(last.body)
    match(body.content, /^```\n[^`]*And \d+ more[^`]*\n```$/)
    ok(body.content.length <= 2_000)
    deepEqual(body.allowed_mentions, { parse: [] })
  })

  it('pings with an empty GET', async () => {
    await sendTo({ type: 'ping' })
    deepEqual([last.request.method, last.body], ['GET', ''])
  })

  it('fails a ping that Healthchecks has ignored with status 200', async () => {
    const ping = (says: string): Promise<string> =>
      sendTo({ type: 'ping', url: `http://${host}/?says=${encodeURI(says)}` })
    match(await ping('OK (not found)'), /no check with this URL/)
    match(await ping('OK (rate limited)'), /too many/)
    for (const says of ['OK', '', '{"ok":true}', 'endless']) equal(await ping(says), '')
  })

  it('follows no redirect, and names no secret in a failure', async () => {
    equal(await sendTo({ url: `http://${host}/moved` }), 'HTTP 307 Temporary Redirect')
    const refused = await sendTo({ url: `http://me:hunter2@127.0.0.1:${await reservePort()}/hunter2` })
    match(refused, /ECONNREFUSED/)
    doesNotMatch(refused, /hunter2/)
  })

  it('gives up on a server that hangs, and closes the connection', async () => {
    const mail = { type: 'mail', url: `smtp://${host}`, to: ['a@example.test'], from: 'a@example.test' }
    const timeout = new AbortController()
    const sent = sendTo(mail, 1, timeout.signal)
    const [socket] = await once(server, 'connection')
    const closed = once(socket, 'close')
    equal(await sendTo({ url: `http://${host}/hangs` }, 1, AbortSignal.timeout(100)), 'no answer in time')
    timeout.abort()
    equal(await sent, 'no answer in time')
    await closed
  })
})
