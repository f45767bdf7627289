// Finishes and refreshes the sign-in of `shoal oidc token` for a client with a secret, so that the secret stays in the
// cluster. The caller is anonymous. It must have a code with its PKCE verifier and nonce, or a refresh token, and it
// gets tokens only for a user whom the cluster accepts. It never gets the provider's access token.
import { ShoalError } from '../../base/errors.ts'
import { stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import {
  finishSignIn,
  type ProviderClient,
  type ProviderTokens,
  refreshSignIn,
} from '../../platform/openid/code-flow.ts'
import { signInRefused } from '../../platform/openid/errors.ts'
import { readRaw } from '../bodies/body.ts'
import type { Exchange } from '../exchange.ts'
import { maxSessionBodyBytes } from '../limits.ts'
import { badRequest, failure, methodNotAllowed, unauthorized } from '../status.ts'
import { sendJson } from './answers.ts'
import { bearerOf, clientOf, type ProviderClientDeps } from './provider-sign-in.ts'

function redeem(client: ProviderClient, request: Json): Promise<ProviderTokens> {
  const field = (name: string): string => stringIn(request, name)
  if (field('refreshToken') !== '') return refreshSignIn(client, field('refreshToken'))
  // Codes that were issued to the dashboard or to another site cannot be redeemed here.
  if (!/^http:\/\/localhost:\d+$/.test(field('redirectUri'))) throw badRequest('the redirect URI must be on localhost')
  const attempt = { state: field('state'), nonce: field('nonce'), verifier: field('verifier') }
  if (Object.values(attempt).includes('')) throw badRequest('state, nonce and verifier are required')
  return finishSignIn(client, field('redirectUri'), attempt, new URLSearchParams(field('query')))
}

/** Serves /dashboard/token. Throws 401 if the sign-in is refused, and 502 if the provider fails. */
export async function signInCommand(deps: ProviderClientDeps, exchange: Exchange): Promise<number> {
  if (exchange.method !== 'POST') throw methodNotAllowed()
  const body = { contentType: 'application/json', bytes: () => exchange.body(maxSessionBodyBytes) }
  const { value: request } = await readRaw(body, 'object')
  const client = await clientOf(deps, stringIn(request, 'issuer'))
  try {
    const tokens = await redeem(client, request)
    await bearerOf(deps, client, tokens.idToken)
    return sendJson(exchange, 200, tokens)
  } catch (error) {
    if (!(error instanceof ShoalError)) throw error
    const { message } = error
    throw signInRefused.is(error) ? unauthorized(error.details.why) : failure(502, 'InternalError', message)
  }
}
