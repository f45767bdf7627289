// Each guard of the gate on its own, without sockets: the gate's answer, or that it has delivered the request.
import { PassThrough, Readable } from 'node:stream'
import { deepEqual, equal, match } from 'node:assert/strict'
import { admissionEdits, isAddressAllowed } from '../../../../../node/ingress/proxy/annotated/access.ts'
import { Rates, UnderWay } from '../../../../../node/ingress/proxy/annotated/counting.ts'
import { mayBeAsked } from '../../../../../node/ingress/proxy/annotated/external-auth.ts'
import { Gate } from '../../../../../node/ingress/proxy/annotated/gate.ts'
import type { AuthServer, Policy } from '../../../../../node/ingress/proxy/annotated/policy.ts'
import type { Exchange } from '../../../../../node/ingress/proxy/exchange.ts'
import type { Route } from '../../../../../node/ingress/proxy/routing.ts'
import type { BackendFailure, Manner } from '../../../../../node/ingress/proxy/types.ts'
import { addressRange } from '../../../../../node/objects/address-ranges.ts'

const rangesOf = (text: string) => [addressRange(text) ?? []].flat()
const [here, elsewhere] = [rangesOf('192.0.2.0/24'), rangesOf('198.51.100.0/24')]
const route: Route = {
  host: 'web.test',
  path: '/',
  match: 'prefix',
  isDefault: false,
  service: 'default/web',
  isHttp2: false,
  backends: [],
}
const realm = { name: '', users: new Map<string, string>() }
const server: AuthServer = {
  isEncrypted: false,
  host: '127.0.0.1',
  port: 80,
  target: '/',
  method: 'GET',
  signIn: undefined,
  requestRedirect: '/',
  responseHeaders: ['x-user'],
  alwaysSetsCookie: false,
}
const backends = [1, 2].map((port) => ({ address: '127.0.0.1', port }))
const external = (fields: Partial<AuthServer> = {}): Partial<Policy> => ({
  external: { server: { ...server, ...fields }, target: { ...route, backends } },
})
const byName = (fields: Partial<AuthServer>): Partial<Policy> => ({
  external: { server: { ...server, ...fields }, target: undefined },
})

describe('ingress / proxy / annotated / gate guards', () => {
  let gate: Gate
  /** What the server for authentication says to the next questions. */
  let answers: (number | BackendFailure)[]
  let asked: (Manner & { readonly headers: readonly string[]; readonly address: string; readonly port: number })[]
  /** The body of its answers. */
  let page: string
  let outcome: PromiseWithResolvers<string>
  let details: string

  function pass(
    policy: Partial<Policy>,
    request: Partial<Exchange> = {},
    routed: Partial<Route> = {},
  ): Promise<string> {
    outcome = Promise.withResolvers()
    const exchange: Exchange = {
      method: 'GET',
      target: '/',
      path: '/',
      headers: [],
      client: { address: '192.0.2.1', isEncrypted: false, host: 'web.test', port: 80 },
      body: new PassThrough(),
      hasBody: false,
      trailers: () => [],
      answer: new PassThrough(),
      isBegun: false,
      isOver: false,
      begin: () => true,
      end: () => {},
      abort: () => {},
      onOver: () => {},
      answerWhole(status, _message, headers) {
        details = headers.join()
        outcome.resolve(String(status))
        return true
      },
      ...request,
    }
    gate.pass(exchange, exchange.target, { ...route, ...routed }, { ingress: 'default/web', ...policy })
    return outcome.promise
  }

  function passWith(
    said: (number | BackendFailure)[],
    policy = external(),
    request: Partial<Exchange> = {},
  ): Promise<string> {
    answers = said
    return pass(policy, request)
  }

  beforeEach(() => {
    asked = []
    page = ''
    gate = new Gate({
      current: (target) => target,
      ownPorts: () => new Set([80, 443]),
      ask(sent, { address, port }, manner, asker) {
        asked.push({ ...manner, headers: sent.headers, address, port })
        const status = answers.shift() ?? 'broken'
        const headers = ['X-User', 'ann', 'X-Private', '1', 'Set-Cookie', 'session']
        const passTo = (sink: NodeJS.WritableStream): void => void Readable.from([Buffer.from(page)]).pipe(sink)
        if (typeof status === 'string') asker.failed(status)
        else asker.answered({ status, headers, message: '', hasBody: false, passTo, drop: () => {} })
        return () => {}
      },
      deliver(_exchange, { target }) {
        details = JSON.stringify(target.edits)
        outcome.resolve('delivered')
      },
    })
  })
  afterEach(() => gate.stop())

  for (const [what, policy, expected] of [
    ['no guard', {}, 'delivered'],
    ['a closed route', { isClosed: true }, '503'],
    ['HTTPS only', { toHttps: true }, '308'],
    ['an allowed address', { allowed: here, denied: elsewhere }, 'delivered'],
    ['an address that is not allowed', { allowed: elsewhere }, '403'],
    ['an address that is not denied', { denied: elsewhere }, 'delivered'],
    ['a denied address', { denied: here }, '403'],
    ['an allowed address without the password', { allowed: here, realm }, '401'],
    ['an allowed address, if that is enough', { allowed: here, realm, satisfiesAny: true }, 'delivered'],
    ['another address, if a password would do', { allowed: elsewhere, realm, satisfiesAny: true }, '401'],
    ['another address, if nothing else would do', { allowed: elsewhere, satisfiesAny: true }, '403'],
    ['an address that is only not denied', { denied: elsewhere, realm, satisfiesAny: true }, '401'],
    ['a rewrite that leaves the route', { rewrite: '/../x' }, '400'],
  ] as const) {
    it(`${what}: ${expected}`, async () => equal(await pass(policy), expected))
  }

  it('closes a route whose pattern cannot be compiled', async () => {
    deepEqual([await pass({}, {}, { pattern: '/(?=a)' }), await pass({}, {}, { pattern: '/.*' })], ['503', 'delivered'])
  })

  it('lets neither OPTIONS nor an unknown address past a guard', async () => {
    equal(await pass({ realm }, { method: 'OPTIONS' }), '401')
    equal(isAddressAllowed({ denied: elsewhere }, 'unknown'), false)
  })

  it('limits the size of a body', async () => {
    const sending = (bytes: string) => pass({ bodyBytes: 5 }, { headers: ['Content-Length', bytes] })
    deepEqual([await sending('5'), await sending('6')], ['delivered', '413'])
  })

  for (const limits of [
    { rates: [], concurrent: 1 },
    { rates: [{ requests: 1, periodMs: 1e9, burst: 0 }], concurrent: undefined },
  ]) {
    it(`limits the ${limits.concurrent === undefined ? 'rate' : 'connections'} of addresses that are not exempt`, async () => {
      const limited = (exempt = elsewhere) => pass({ limits: { ...limits, exempt } })
      deepEqual([await limited(), await limited(), await limited(here)], ['delivered', '503', 'delivered'])
    })
  }

  it('counts neither a refused request nor one that has ended', () => {
    const rates = new Rates()
    deepEqual(
      [0, 0, 1000].map((nowMs) => rates.admit('a', [{ requests: 1, periodMs: 1000, burst: 0 }], nowMs)),
      [true, false, true],
    )
    const underWay = new UnderWay()
    underWay.begin('a', 2)
    underWay.begin('a', 2)?.()
    deepEqual([typeof underWay.begin('a', 2), underWay.begin('a', 2)], ['function', undefined])
  })

  it('admits only on a 2xx of the external server', async () => {
    for (const [status, expected] of [
      [199, '500'],
      [200, 'delivered'],
      [300, '500'],
      [401, '401'],
      [403, '403'],
    ] as const)
      equal(await passWith([status]), expected)
    deepEqual([await passWith(['refused', 200]), await passWith(['broken', 200])], ['delivered', '500'])
    const signIn = external({ signIn: '/login' })
    deepEqual([await passWith([401], signIn), await passWith([403], signIn)], ['302', '403'])
    equal(await passWith([403], { ...external(), realm, satisfiesAny: true }), '401')
  })

  it('gives the backend the password and the user only as a middleware says, and no user that nobody checked', () => {
    const sent = ['Authorization', `Basic ${btoa('ann:secret')}`]
    const editsOf = (policy: Partial<Policy>) =>
      admissionEdits({ ingress: '', ...policy }, { headers: [], cookies: [] }, sent)
    const middlewares = { userHeader: 'x-name' }
    deepEqual(editsOf({ realm, middlewares: { keepsAuthorization: true } })[0]?.remove, [])
    deepEqual(editsOf({ realm, middlewares })[1], { set: [['x-name', 'ann']], add: [], remove: [] })
    deepEqual(editsOf({ realm, middlewares, satisfiesAny: true })[1], { set: [], add: [], remove: ['x-name'] })
    equal(editsOf({ ...external(), middlewares }).length, 1)
  })

  it("relays the server's refusals of up to 256 KiB, and aborts if the client cannot get one", async () => {
    const relaying = { ...external(), middlewares: { relaysRefusals: true } }
    deepEqual([await passWith([299], relaying), await passWith([300], relaying)], ['delivered', '300'])
    page = 'x'.repeat(256 * 1_024)
    equal(await passWith([403], relaying), '403')
    page += 'x'
    equal(await passWith([403], relaying), '500')
    page = ''
    equal(
      await passWith([403], relaying, { answerWhole: () => false, abort: () => outcome.resolve('aborted') }),
      'aborted',
    )
  })

  it('asks the port of the URL if the Service does not list it', async () => {
    await passWith([200], external({ port: 9091, isUnlistedPort: true }))
    equal(asked[0]?.port, 9091)
  })

  it("passes on only the server's headers that are named, and neither forged ones nor the password", async () => {
    await passWith([200], external(), { headers: ['x_user', 'root', 'Accept', '*/*'] })
    deepEqual(JSON.parse(details), [{ set: [], add: [['X-User', 'ann']], remove: ['x_user'] }])
    deepEqual(admissionEdits({ ingress: '', realm }, { headers: [], cookies: [] }, [])[0]?.remove, ['authorization'])
    for (const alwaysSetsCookie of [false, true]) {
      await passWith([403], external({ alwaysSetsCookie }))
      equal(details.includes('session'), alwaysSetsCookie)
    }
  })

  it('has a server outside the cluster prove its name', async () => {
    await passWith([200], byName({ isEncrypted: true, port: 443 }))
    await passWith([200], byName({}))
    await passWith([200], external({ isEncrypted: true }))
    deepEqual(
      asked.map(({ tls }) => tls?.trust),
      [{ names: [{ kind: 'dns', value: '127.0.0.1' }] }, undefined, undefined],
    )
    deepEqual(
      asked.map(({ edits }) => edits?.[0]?.set[0]?.[1]),
      ['127.0.0.1', '127.0.0.1', '127.0.0.1:80'],
    )
  })

  it('keeps the addresses and the TLS names of two servers apart, whichever user has asked before', async () => {
    const sites = ['127.0.0.2', '127.0.0.3'].map((host) => ({
      host,
      policy: byName({ host, isEncrypted: true, port: 443 }),
    }))
    for (const [user, status, expected] of [
      ['ann', 200, 'delivered'],
      ['bob', 401, '401'],
    ] as const) {
      for (const { host, policy } of sites) {
        equal(await passWith([status], policy, { headers: ['cookie', user] }), expected)
        deepEqual([asked.at(-1)?.address, asked.at(-1)?.tls?.serverName], [host, host])
      }
    }
  })

  it('asks no server that only this machine can reach, and none in a loop', async () => {
    const headers = Array.from({ length: 4 }, () => ['x-shoal-auth-depth', '1']).flat()
    deepEqual(
      [await passWith([200], byName({ port: 81 })), await passWith([200], external(), { headers })],
      ['500', '500'],
    )
    deepEqual(
      ['fe80::1', '192.0.2.1'].map((address) => mayBeAsked({ address, port: 81 }, new Set())),
      [false, true],
    )
  })

  it('shows that server the credentials, and announces no body', async () => {
    await passWith([200], external(), { headers: ['Cookie', 'a', 'Content-Length', '5'] })
    deepEqual(asked[0]?.headers, ['Cookie', 'a', 'x-shoal-auth-depth', '1'])
  })

  it('admits the right password, and nobody while passwords cannot be checked', async () => {
    const signIn = (password: string) =>
      pass(
        { realm: { name: '', users: new Map([['ann', '{PLAIN}x']]) } },
        { headers: ['Authorization', `Basic ${btoa(`ann:${password}`)}`] },
      )
    equal(await signIn('x'), 'delivered')
    const [, status] = await Promise.all([gate.stop(), signIn('y')])
    equal(status, '503')
  })

  it('answers a preflight itself, and guards the request that follows', async () => {
    const cors = {
      origins: ['*'],
      methods: 'GET',
      headers: '',
      exposed: undefined,
      withCredentials: false,
      maxAgeSeconds: 1,
    }
    const from = (method: string) => pass({ cors, realm }, { method, headers: ['Origin', 'https://a.test'] })
    deepEqual([await from('OPTIONS'), await from('GET')], ['204', '401'])
    match(details, /access-control-allow-origin/i)
  })
})
