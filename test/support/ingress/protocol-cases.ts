// The cases that must end alike for every protocol of client and backend, and the site that serves them.
import { hash, randomBytes } from 'node:crypto'
import { ServerResponse } from 'node:http'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { testCertificates } from '../identity/test-certificates.ts'
import { ingressOf, IngressSite, secretOf } from './ingress-site.ts'
import {
  backendProtocols,
  type CaseRequest,
  type CaseResponse,
  type Client,
  type ClientProtocol,
  clientProtocols,
  createBackend,
  createClient,
  type Handler,
} from './protocol-pairs.ts'

/** One request, and what its client must see. */
export interface ProtocolCase {
  readonly request?: CaseRequest
  readonly serve: Handler
  /** By default the status and the body. */
  readonly observe?: (response: CaseResponse) => unknown
  /** After this time the outcome is `nothing`. */
  readonly waitMs?: number
  readonly expected: unknown
}

/** Text as HTTP's parsers hand it over: a character for each byte of its UTF-8. */
export const asBytes = (unicode: string): string => Buffer.from(unicode).toString('latin1')
const disposition = asBytes('attachment; filename="отчёт März.pdf"')
const cookies = Array.from({ length: 5 }, (_, index) => `c${index}=${'x'.repeat(3_900)}`)
const manyHeaders = Object.fromEntries(Array.from({ length: 150 }, (_, index) => [`x-${index}`, 'a']))
const large = randomBytes(300_000)
const digest = hash('sha256', large)
const link = '</a.css>; rel=preload; as=style'
const post = { method: 'POST', body: Buffer.from('abc') }

const statusAndBody = async ({ status, body }: CaseResponse): Promise<string> => `${status} ${await text(body)}`
const statusAlone = ({ status }: CaseResponse): unknown => status
const header = (name: string) => (response: CaseResponse) => response.headers[name] ?? response.status
const digestOfBody = async ({ body }: CaseResponse): Promise<string> => hash('sha256', await buffer(body))
const echoBody: Handler = async (request, response) => response.end(await buffer(request))
const echoUrl: Handler = ({ url = '' }, response) => response.end(url, 'latin1')

function echoHeader(name: string): Handler {
  return ({ headers }, response) => response.end(String(headers[name]), 'latin1')
}

function withHeaders(status: number, headers: CaseRequest['headers']): Handler {
  return (request, response) => request.resume().on('end', () => response.writeHead(status, headers).end())
}

/** By their titles. */
export const protocolCases: { readonly [title: string]: ProtocolCase } = {
  'an encoded URL': { request: { path: '/a%2Fb?q=%C3%A4' }, serve: echoUrl, expected: '200 /a%2Fb?q=%C3%A4' },
  'a URL in plain UTF-8': { request: { path: asBytes('/ö?q=ä') }, serve: echoUrl, expected: '200 /ö?q=ä' },
  'a method of WebDAV': { request: { ...post, method: 'PROPFIND' }, serve: echoBody, expected: '200 abc' },
  'an unregistered method': { request: { ...post, method: 'BAN' }, serve: echoBody, expected: '200 abc' },
  'a download with a name outside ASCII': {
    serve: (_, response) => {
      const [name, length] = [{ 'content-disposition': disposition }, { 'content-length': post.body.length }]
      // node:http itself cannot send them in the second order.
      response.writeHead(200, response instanceof ServerResponse ? { ...name, ...length } : { ...length, ...name })
      response.end(post.body)
    },
    observe: header('content-disposition'),
    expected: disposition,
  },
  'an upload with a name outside ASCII': {
    request: { ...post, headers: { 'content-disposition': disposition, 'content-length': 3 } },
    serve: echoHeader('content-disposition'),
    expected: '200 attachment; filename="отчёт März.pdf"',
  },
  'the head of a quiet event stream': {
    serve: (_, response) => response.writeHead(200, { 'content-type': 'text/event-stream' }).write(''),
    observe: header('content-type'),
    waitMs: 10_000,
    expected: 'text/event-stream',
  },
  '20 kB of cookies in a request': {
    request: { headers: { cookie: cookies.join('; ') } },
    serve: echoHeader('cookie'),
    expected: `200 ${cookies.join('; ')}`,
  },
  '20 kB of cookies in the response to a POST': {
    request: post,
    serve: withHeaders(200, { 'set-cookie': cookies }),
    observe: header('set-cookie'),
    expected: cookies,
  },
  '150 headers in a request': { request: { headers: manyHeaders }, serve: echoHeader('x-149'), expected: '200 a' },
  '150 headers in a response': { serve: withHeaders(200, manyHeaders), observe: header('x-149'), expected: 'a' },
  'too large headers in a response': {
    serve: withHeaders(200, { 'set-cookie': [...cookies, ...cookies] }),
    observe: statusAlone,
    expected: 502,
  },
  'a header with an underscore': {
    request: { headers: { api_key: 'a' } },
    serve: echoHeader('api_key'),
    expected: '200 a',
  },
  HEAD: {
    request: { method: 'HEAD' },
    serve: withHeaders(200, { 'content-length': 7 }),
    observe: header('content-length'),
    expected: '7',
  },
  'status 204': { request: post, serve: withHeaders(204, {}), expected: '204 ' },
  'status 205': { request: post, serve: withHeaders(205, {}), expected: '205 ' },
  'status 304': { serve: withHeaders(304, { etag: '"a"' }), expected: '304 ' },
  'an empty POST': { request: { method: 'POST' }, serve: echoBody, expected: '200 ' },
  'a GET with a body': {
    request: { body: post.body, headers: { 'content-length': 3 } },
    serve: echoBody,
    expected: '200 abc',
  },
  'an upload that expects 100': {
    request: { ...post, headers: { expect: '100-continue' } },
    serve: echoBody,
    expected: '200 abc',
  },
  'a large body with a length': {
    request: { method: 'PUT', body: large, headers: { 'content-length': large.length } },
    serve: echoBody,
    observe: digestOfBody,
    expected: digest,
  },
  'a large body without a length': {
    request: { method: 'PUT', body: large },
    serve: echoBody,
    observe: digestOfBody,
    expected: digest,
  },
  'an upload that the backend refuses': {
    request: { method: 'PUT', body: large },
    serve: (_, response) => response.writeHead(401).end('who?'),
    expected: '401 who?',
  },
  'early hints': {
    serve: (_, response) => {
      response.writeEarlyHints({ link })
      response.end()
    },
    observe: ({ status, hints }) => [status, ...hints],
    expected: [200, link],
  },
  trailers: {
    serve: (_, response) => {
      response.writeHead(200).addTrailers({ sum: '1' })
      response.end('a')
    },
    observe: async ({ body, trailers }) => `${await text(body)} ${String(trailers()['sum'])}`,
    expected: 'a 1',
  },
  'a response that breaks off': {
    serve: (_, response) => response.write('half', () => setTimeout(() => response.destroy(new Error('cut')), 20)),
    expected: 'broken',
  },
}

/** The proxy with a Service and a host `PROTOCOL.test` for each protocol of backends. */
export async function startProtocolSite(): Promise<IngressSite> {
  const site = await IngressSite.start()
  const { certificate: cert, key } = (await testCertificates()).server
  const handle: Handler = (request, response) => {
    const serve = protocolCases[String(request.headers['x-case'])]?.serve ?? echoBody
    return serve(request, response)
  }
  site.secrets.set('default/pair', secretOf({ 'tls.crt': cert, 'tls.key': key }))
  for (const protocol of backendProtocols) await site.add(protocol, createBackend(protocol, { cert, key }, handle))
  const ingresses = backendProtocols.map((service) => {
    // A handshake with a backend shares this thread with both ends of all others.
    const annotations = { 'backend-protocol': service.toUpperCase(), 'proxy-connect-timeout': '20' }
    return ingressOf(annotations, { host: `${service}.test`, service, tls: 'pair' })
  })
  site.use(ingresses)
  return site
}

/** On a connection that has carried a POST. */
async function outcomeOf(client: Client, title: string, { request, observe, waitMs }: ProtocolCase): Promise<unknown> {
  try {
    await statusAndBody(await client.ask(post))
    const response = client.ask({ ...request, headers: { ...request?.headers, 'x-case': title } })
    const outcome = response.then(observe ?? statusAndBody).catch(() => 'broken')
    if (waitMs === undefined) return await outcome
    return await Promise.race([outcome, sleep(waitMs, 'nothing', { ref: false })])
  } finally {
    client.close()
  }
}

/** Runs a case through all pairs of protocols. The result has what was not expected, by `CLIENT to BACKEND`. */
export async function deviationsOf(
  title: string,
  one: ProtocolCase,
  ports: Readonly<Record<ClientProtocol, number>>,
): Promise<object> {
  const runs = clientProtocols.flatMap((from) =>
    backendProtocols.map(async (to) => {
      const outcome = await outcomeOf(createClient(from, ports[from], `${to}.test`), title, one)
      return [`${from} to ${to}`, outcome] as const
    }),
  )
  const outcomes = await Promise.all(runs)
  return Object.fromEntries(outcomes.filter(([, outcome]) => !isDeepStrictEqual(outcome, one.expected)))
}

/** The same deviation for all pairs that match. */
export function deviating(pairs: RegExp, outcome: unknown): object {
  const all = clientProtocols.flatMap((from) => backendProtocols.map((to) => `${from} to ${to}`))
  return Object.fromEntries(all.filter((pair) => pairs.test(pair)).map((pair) => [pair, outcome]))
}
