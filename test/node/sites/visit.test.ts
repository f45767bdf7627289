// Visits through the real proxy: how the two recognise each other, and how redirects are followed.
import { deepEqual, equal } from 'node:assert/strict'
import { createServer, type RequestListener } from 'node:http'
import { visitAnswerer, visitThrough } from '../../../node/sites/remote-visits.ts'
import { visitAddress } from '../../../node/sites/visit.ts'
import { eventually } from '../../support/eventually.ts'
import { classOf, ingressOf, IngressSite } from '../../support/ingress/ingress-site.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const address = '127.0.0.1'

describe('sites / visit', () => {
  let site: IngressSite
  let respond: RequestListener
  beforeEach(async () => {
    site = await IngressSite.start()
    respond = (_, response) => response.end()
    await site.add(
      'own',
      createServer((request, response) => respond(request, response)),
    )
    const classes = [{ ...classOf(), metadata: { name: 'shoal', uid: 'key' } }]
    site.use([ingressOf({ 'shoal.dev/access-log': 'true' }, { service: 'own' })], { classes })
  })
  afterEach(() => site.stop())

  const urlOf = (host = 'web.test'): URL => new URL(`http://${host}:${site.proxy.ports().http}/`)
  const visit = (key = 'key') => visitAddress(urlOf(), address, key)

  it('is neither counted nor logged, and knows the responses of backends and of the proxy', async () => {
    equal((await visit()).source, 'cluster')
    const { source, status } = await visitAddress(urlOf('unknown.test'), address, 'key')
    deepEqual([source, status], ['cluster', 404])
    deepEqual([site.traffic.take(), site.accessLog], [[], []])
  })

  it('is a visitor like any other to another cluster', async () => {
    equal((await visit('another key')).source, 'other')
    await eventually('the log', () => site.accessLog.length === 1)
    equal(site.traffic.take().length, 1)
  })

  it('tells a cache or a filter from a CDN that asked another server', async () => {
    for (const [status, headers, source] of [
      [200, { age: '7' }, 'intermediary'],
      [403, {}, 'intermediary'],
      [200, { 'cf-ray': '1', 'cf-cache-status': 'DYNAMIC' }, 'other'],
    ] as const) {
      respond = (_, response) => response.writeHead(status, headers).end()
      equal((await visit('another key')).source, source)
    }
  })

  it('accepts the large headers that Ingress passes on', async () => {
    respond = (_, response) => response.writeHead(200, { link: 'x'.repeat(30_000) }).end()
    equal((await visit()).status, 200)
  })

  it('finds a loop, but not where a cookie ends it', async () => {
    const headers = { location: '/', 'set-cookie': 'seen=1; Path=/' }
    respond = (_, response) => response.writeHead(302, headers).end()
    equal((await visit()).isLoop, true)
    respond = (request, response) => response.writeHead(request.headers.cookie === 'seen=1' ? 500 : 302, headers).end()
    const { isLoop, status } = await visit()
    deepEqual([isLoop, status], [false, 500])
  })

  it('follows no redirect to another host or port', async () => {
    const other = new URL(urlOf())
    other.port = String(site.proxy.ports().https)
    for (const location of [urlOf('other.test').href, other.href]) {
      respond = (_, response) => response.writeHead(302, { location }).end()
      equal((await visit()).status, 302)
    }
  })

  it('is sent once by another node, also if it outlasts a question', async () => {
    const clock = new ManualClock(0)
    const answer = visitAnswerer(clock)
    const counts = { questions: 0, requests: 0 }
    const repeated = Promise.withResolvers<void>()
    respond = (_, response) => {
      counts.requests++
      void clock.advance(3_000)
      void repeated.promise.then(() => response.writeHead(503).end())
    }
    const ask = async (question: object) => {
      if (++counts.questions === 2) repeated.resolve()
      return JSON.parse(JSON.stringify(await answer({ ...question })))
    }
    const order = { url: urlOf().href, address, checkKey: 'key' }
    equal((await visitThrough(ask, order))?.status, 503)
    deepEqual(counts, { questions: 2, requests: 1 })
    equal(await visitThrough(async () => undefined, order), undefined)
  })
})
