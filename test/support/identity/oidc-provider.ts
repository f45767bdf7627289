// A real OpenID provider (npm's oidc-provider) over HTTPS with an authority of its own: one client, some people,
// keys that a test can rotate, and outages. Its page asks for a name and no password, and loads nothing from elsewhere.
import { generateKeyPairSync, type KeyObject, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, request as httpRequest, type RequestListener, type ServerResponse } from 'node:http'
import { createServer, request as httpsRequest, type Server } from 'node:https'
import { text } from 'node:stream/consumers'
import { SignJWT } from 'jose'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, servingRequest } from '../../../node/identity/certificates.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { reservePort } from '../network/ports.ts'

/** As much of the package as is used here; it comes without types. */
interface Provider {
  callback(): RequestListener
  interactionDetails(
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<{ readonly params: { readonly scope: string } }>
  interactionFinished(request: IncomingMessage, response: ServerResponse, result: object): Promise<void>
  readonly Grant: new (owners: object) => { addOIDCScope(scope: string): void; save(): Promise<string> }
}

const packageName = 'oidc-provider'
const { Provider }: { readonly Provider: new (issuer: string, configuration: object) => Provider } = await import(
  packageName
)

/** The client that the cluster has there. */
export const clientId = 'shoal'

const people: { readonly [name: string]: JsonObject } = {
  ann: { email: 'ann@example.org', email_verified: true, groups: ['shop'] },
  bob: { email: 'bob@example.org', email_verified: false, groups: [] },
}

interface SigningKey {
  readonly kid: string
  readonly key: KeyObject
}

const newKey = (): SigningKey => ({
  kid: randomUUID(),
  key: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey,
})

const signInPage =
  '<!doctype html><html lang="en"><title>Provider</title><form method="post"><label>Name <input name="name"></label><button>Go on</button></form>'

export class TestProvider {
  readonly url: string
  /** PEM. */
  readonly ca: string
  /** `silent` takes connections and answers nothing. */
  state: 'there' | 'silent' | 'failing' = 'there'
  idTokenSeconds = 3_600
  /** The path of every request. */
  readonly asked: string[] = []
  readonly #server: Server
  readonly #redirects: readonly string[]
  /** The first signs. */
  #keys = [newKey()]
  #credentials: JsonObject = { token_endpoint_auth_method: 'none' }
  #provider: Provider

  private constructor(url: string, ca: string, server: Server, redirects: readonly string[]) {
    this.url = url
    this.ca = ca
    this.#server = server
    this.#redirects = redirects
    this.#provider = this.#newProvider()
    server.on('request', (request, response) => void this.#serve(request, response))
  }

  /**
   * `redirects` are the addresses to which its client may be sent back. Its certificate is also good for the
   * `otherAddresses`.
   */
  static async start(
    redirects: readonly string[] = ['http://localhost:8000'],
    otherAddresses: readonly string[] = [],
    host = '127.0.0.1',
  ): Promise<TestProvider> {
    const authority = await createAuthority('provider', Date.now())
    const key = createPrivateKeyPem()
    const cert = await issueCertificate(
      authority,
      servingRequest('provider', [host, ...otherAddresses], await createCsr(key)),
      Date.now(),
    )
    const port = await reservePort()
    const server = createServer({ cert, key })
    await once(server.listen(port, host), 'listening')
    return new TestProvider(`https://${host}:${port}`, authority.certificate, server, redirects)
  }

  /** How often its keys were fetched. */
  get keyFetches(): number {
    return this.asked.filter((path) => path === '/jwks').length
  }

  /** Makes the client a confidential one, which must send its secret by this method. */
  requireSecret(secret: string, method: 'client_secret_basic' | 'client_secret_post'): void {
    this.#credentials = { client_secret: secret, token_endpoint_auth_method: method }
    this.#provider = this.#newProvider()
  }

  /** Signs with a new key from now on; the earlier ones stay published or are withdrawn. */
  rotate(earlier: 'published' | 'withdrawn'): void {
    this.#keys = [newKey(), ...(earlier === 'published' ? this.#keys : [])]
    this.#provider = this.#newProvider()
  }

  /**
   * A token of Ann under the present key, with claims and header as the test wants them. `undefined` takes one away.
   */
  token(claims: JsonObject = {}, header: JsonObject = {}): Promise<string> {
    const [{ kid, key } = newKey()] = this.#keys
    const usual = {
      iss: this.url,
      aud: clientId,
      sub: 'ann',
      exp: Math.floor(Date.now() / 1000) + 3_600,
      ...people['ann'],
    }
    return new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg: 'RS256', kid, ...header }).sign(key)
  }

  /** An AuthenticationConfiguration for this provider; `changes` replace fields of its one authenticator. */
  configuration(changes: JsonObject = {}, more: JsonObject = {}): JsonObject {
    const issuer = { url: this.url, audiences: [clientId], certificateAuthority: this.ca }
    const claimMappings = {
      username: { claim: 'email', prefix: 'oidc:' },
      groups: { claim: 'groups', prefix: 'oidc:' },
    }
    return {
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AuthenticationConfiguration',
      jwt: [{ issuer, claimMappings, ...changes }],
      ...more,
    }
  }

  /**
   * Does what a browser and a person do from this address on, up to the page of whoever has sent them; answers its
   * text. `siteCa` is the authority of that page.
   */
  async signIn(start: string, name: string, siteCa = this.ca): Promise<string> {
    const cookies = new Map<string, string>()
    let [url, body] = [start, '']
    for (;;) {
      const headers = { cookie: [...cookies].map((pair) => pair.join('=')).join('; ') }
      const options = { method: body === '' ? 'GET' : 'POST', headers, ca: [this.ca, siteCa], agent: false }
      const sent = url.startsWith('https:') ? httpsRequest(url, options) : httpRequest(url, options)
      const answer = await new Promise<IncomingMessage>(
        (resolve, reject) => void sent.on('response', resolve).on('error', reject).end(body),
      )
      for (const [, cookie = '', value = ''] of (answer.headers['set-cookie'] ?? []).map(
        (line) => /^([^=]+)=([^;]*)/.exec(line) ?? [],
      ))
        cookies.set(cookie, value)
      const page = await text(answer)
      body = page === signInPage ? `name=${name}` : ''
      if (answer.headers.location !== undefined) url = new URL(answer.headers.location, url).href
      else if (body === '') return page
    }
  }

  async stop(): Promise<void> {
    const closed = once(this.#server.close(), 'close')
    this.#server.closeAllConnections()
    await closed
  }

  #newProvider(): Provider {
    const client = {
      client_id: clientId,
      ...this.#credentials,
      redirect_uris: this.#redirects,
      grant_types: ['authorization_code', 'refresh_token'],
    }
    const hour = 3_600
    return new Provider(this.url, {
      clients: [client],
      clientAuthMethods: [this.#credentials['token_endpoint_auth_method']],
      jwks: { keys: this.#keys.map(({ kid, key }) => ({ ...key.export({ format: 'jwk' }), kid })) },
      claims: { openid: ['sub'], email: ['email', 'email_verified'], groups: ['groups'] },
      conformIdTokenClaims: false,
      cookies: { keys: ['test'] },
      features: { devInteractions: { enabled: false } },
      ttl: {
        IdToken: () => this.idTokenSeconds,
        AccessToken: hour,
        RefreshToken: hour,
        Grant: hour,
        Session: hour,
        Interaction: hour,
      },
      findAccount: (_context: unknown, accountId: string) => ({
        accountId,
        claims: () => ({ sub: accountId, ...people[accountId] }),
      }),
    })
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname } = new URL(request.url ?? '/', this.url)
    this.asked.push(pathname)
    if (this.state === 'silent') return
    if (this.state === 'failing') return void response.writeHead(503).end()
    if (!pathname.startsWith('/interaction/')) return this.#provider.callback()(request, response)
    if (request.method === 'GET') return void response.writeHead(200, { 'content-type': 'text/html' }).end(signInPage)
    const accountId = new URLSearchParams(await text(request)).get('name') ?? ''
    if (people[accountId] === undefined)
      return this.#provider.interactionFinished(request, response, {
        error: 'access_denied',
        error_description: `no <b>${accountId}</b> here`,
      })
    const { params } = await this.#provider.interactionDetails(request, response)
    const grant = new this.#provider.Grant({ accountId, clientId })
    grant.addOIDCScope(params.scope)
    await this.#provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    })
  }
}
