// Signs a person in at an OpenID provider by the authorization code flow with PKCE, as a client without a secret. The
// command and the dashboard both use it. It does not check the signature of the token that comes of it: the API server
// does.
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

/** Begins a sign-in: where the browser must go, and what must be kept meanwhile. Throws SHOAL_OIDC_PROVIDER_FAILED. */
export async function beginSignIn(
  client: ProviderClient,
  redirectUri: string,
  scopes: readonly string[],
): Promise<{ readonly url: string; readonly attempt: Attempt }> {
  const url = URL.parse(client.metadata.authorizationEndpoint)
  if (url?.protocol !== 'https:')
    throw providerFailed.make({ url: client.address.url, why: 'it names no page at which people sign in' })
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
    if (status >= 500) throw providerFailed.make({ url, why: `it answers with status ${status}` })
    return new Response(text, { status, headers: { 'content-type': contentType } })
  }
  return [server, { client_id: clientId }, { [oauth.customFetch]: send }]
}

function tokensOf(answer: oauth.TokenEndpointResponse): ProviderTokens {
  const claims = oauth.getValidatedIdTokenClaims(answer)
  if (answer.id_token === undefined || claims === undefined)
    throw signInRefused.make({ why: 'its answer has no ID token' })
  return { idToken: answer.id_token, expiresMs: claims.exp * 1000, refreshToken: answer.refresh_token }
}

function explained(error: unknown): Error {
  if (error instanceof ShoalError) return error
  const isProviders = error instanceof oauth.ResponseBodyError || error instanceof oauth.AuthorizationResponseError
  const why = isProviders ? [error.error, error.error_description ?? []].flat().join(': ') : messageOf(error)
  return signInRefused.make({ why }, error)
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
    const answer = await oauth.authorizationCodeGrantRequest(
      server,
      self,
      oauth.None(),
      checked,
      redirectUri,
      attempt.verifier,
      options,
    )
    return tokensOf(
      await oauth.processAuthorizationCodeResponse(server, self, answer, {
        expectedNonce: attempt.nonce,
        requireIdToken: true,
      }),
    )
  } catch (error) {
    throw explained(error)
  }
}

/** New tokens without the person. Throws as {@link finishSignIn}. */
export async function refreshSignIn(client: ProviderClient, refreshToken: string): Promise<ProviderTokens> {
  const [server, self, options] = partiesOf(client)
  try {
    const answer = await oauth.refreshTokenGrantRequest(server, self, oauth.None(), refreshToken, options)
    const tokens = tokensOf(await oauth.processRefreshTokenResponse(server, self, answer))
    return { ...tokens, refreshToken: tokens.refreshToken ?? refreshToken }
  } catch (error) {
    throw explained(error)
  }
}
