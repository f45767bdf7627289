// Signs a person in at an OpenID provider by the authorization code flow with PKCE. The command and the dashboard both
// use it. It does not check the signature of the token that comes of it: the API server does.
// Source: OpenID Connect Core 1.0, sections 3.1, 11 and 12; RFC 7636.
import * as oauth from 'oauth4webapi'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { providerFailed, signInRefused } from './errors.ts'
import { askProvider, offlineScope, type ProviderAddress, type ProviderMetadata } from './provider.ts'

/** Shoal as the client of one provider. */
export interface ProviderClient {
  readonly address: ProviderAddress
  readonly metadata: ProviderMetadata
  readonly clientId: string
  /** Only peers know it. Undefined for a public client. */
  readonly clientSecret?: string | undefined
}

/** The secrets of one sign-in, which whoever began it keeps until the browser comes back. */
export interface Attempt {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
}

/** What a sign-in gives. */
export interface ProviderTokens {
  readonly idToken: string
  readonly expiresMs: number
  readonly refreshToken: string | undefined
}

/** The two steps that need the client's secret, if it has one. */
export interface TokenSource {
  finish(redirectUri: string, attempt: Attempt, query: URLSearchParams): Promise<ProviderTokens>
  refresh(refreshToken: string): Promise<ProviderTokens>
}

/** Gets tokens directly from the provider. */
export const providerTokenSource = (client: ProviderClient): TokenSource => ({
  finish: (redirectUri, attempt, query) => finishSignIn(client, redirectUri, attempt, query),
  refresh: (refreshToken) => refreshSignIn(client, refreshToken),
})

/** Begins a sign-in: where the browser must go, and what must be kept meanwhile. Throws SHOAL_OIDC_PROVIDER_FAILED. */
export async function beginSignIn(
  client: ProviderClient,
  redirectUri: string,
  scopes: readonly string[],
): Promise<{ readonly url: string; readonly attempt: Attempt }> {
  const url = URL.parse(client.metadata.authorizationEndpoint)
  if (url?.protocol !== 'https:')
    throw providerFailed.make({ url: client.address.url, why: 'it has no authorization endpoint' })
  const attempt = {
    state: oauth.generateRandomState(),
    nonce: oauth.generateRandomNonce(),
    verifier: oauth.generateRandomCodeVerifier(),
  }
  const parameters = {
    response_type: 'code',
    client_id: client.clientId,
    redirect_uri: redirectUri,
    scope: [...new Set(['openid', ...scopes])].join(' '),
    state: attempt.state,
    nonce: attempt.nonce,
    code_challenge: await oauth.calculatePKCECodeChallenge(attempt.verifier),
    code_challenge_method: 'S256',
    ...(scopes.includes(offlineScope) ? { prompt: 'consent' } : {}),
  }
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value)
  return { url: url.href, attempt }
}

/** Provider, client and the way between them, as the library wants them. */
function partiesOf({
  address,
  metadata,
  clientId,
}: ProviderClient): readonly [oauth.AuthorizationServer, oauth.Client, oauth.TokenEndpointRequestOptions] {
  const server = {
    issuer: address.url,
    token_endpoint: metadata.tokenEndpoint,
    authorization_response_iss_parameter_supported: metadata.namesItself,
    ...(metadata.algorithms === undefined ? {} : { id_token_signing_alg_values_supported: [...metadata.algorithms] }),
  }
  const send = async (
    url: string,
    { method, headers, body }: oauth.CustomFetchOptions<'POST', URLSearchParams>,
  ): Promise<Response> => {
    const { status, contentType, text } = await askProvider(url, address.ca, { method, headers, body: body.toString() })
    if (status >= 500) throw providerFailed.make({ url, why: `it returned status ${status}` })
    return new Response(text, { status, headers: { 'content-type': contentType } })
  }
  return [server, { client_id: clientId }, { [oauth.customFetch]: send }]
}

/**
 * Sends a token request with the client's credentials. Discovery does not say which of the two methods of RFC 6749,
 * 2.3.1 a client is registered for. The form comes first, because providers disagree on how to decode the header.
 */
async function authenticated(
  { clientSecret }: ProviderClient,
  request: (authentication: oauth.ClientAuth) => Promise<Response>,
): Promise<Response> {
  if (clientSecret === undefined) return request(oauth.None())
  const answer = await request(oauth.ClientSecretPost(clientSecret))
  const isClientRefused = answer.status === 401 || (await answer.clone().text()).includes('"invalid_client"')
  return isClientRefused ? request(oauth.ClientSecretBasic(clientSecret)) : answer
}

function tokensOf(answer: oauth.TokenEndpointResponse): ProviderTokens {
  const claims = oauth.getValidatedIdTokenClaims(answer)
  if (answer.id_token === undefined || claims === undefined)
    throw signInRefused.make({ why: 'its response has no ID token' })
  return { idToken: answer.id_token, expiresMs: claims.exp * 1000, refreshToken: answer.refresh_token }
}

function explained(error: unknown, { clientSecret }: ProviderClient): Error {
  if (error instanceof ShoalError) return error
  const isProviders = error instanceof oauth.ResponseBodyError || error instanceof oauth.AuthorizationResponseError
  const why = isProviders ? [error.error, error.error_description ?? []].flat().join(': ') : messageOf(error)
  // Whoever tries to sign in sees this message, and a provider may quote the request.
  return signInRefused.make({ why: clientSecret === undefined ? why : why.replaceAll(clientSecret, '***') }, error)
}

/**
 * Ends a sign-in with the query with which the browser came back. Throws SHOAL_OIDC_SIGN_IN_REFUSED and
 * SHOAL_OIDC_PROVIDER_FAILED.
 */
export async function finishSignIn(
  client: ProviderClient,
  redirectUri: string,
  attempt: Attempt,
  query: URLSearchParams,
): Promise<ProviderTokens> {
  const [server, self, options] = partiesOf(client)
  try {
    const checked = oauth.validateAuthResponse(server, self, query, attempt.state)
    const answer = await authenticated(client, (authentication) =>
      oauth.authorizationCodeGrantRequest(
        server,
        self,
        authentication,
        checked,
        redirectUri,
        attempt.verifier,
        options,
      ),
    )
    return tokensOf(
      await oauth.processAuthorizationCodeResponse(server, self, answer, {
        expectedNonce: attempt.nonce,
        requireIdToken: true,
      }),
    )
  } catch (error) {
    throw explained(error, client)
  }
}

/** New tokens without the person. Throws as {@link finishSignIn}. */
export async function refreshSignIn(client: ProviderClient, refreshToken: string): Promise<ProviderTokens> {
  const [server, self, options] = partiesOf(client)
  try {
    const answer = await authenticated(client, (authentication) =>
      oauth.refreshTokenGrantRequest(server, self, authentication, refreshToken, options),
    )
    const tokens = tokensOf(await oauth.processRefreshTokenResponse(server, self, answer))
    return { ...tokens, refreshToken: tokens.refreshToken ?? refreshToken }
  } catch (error) {
    throw explained(error, client)
  }
}
