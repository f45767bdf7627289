// Requests to an OpenID provider, each limited in time and size, and the document in which it says where its endpoints
// are.
// Source: OpenID Connect Discovery 1.0, sections 3 and 4.
import type { IncomingMessage } from 'node:http'
import { messageOf } from '../../base/errors.ts'
import { failureCode } from '../failures.ts'
import { askOutside } from '../outside/requests.ts'
import { providerFailed } from './errors.ts'

/** A provider that takes longer for one request counts as away. */
export const providerTimeoutMs = 5_000
/** A longer answer is refused. */
const answerMostBytes = 1024 * 1024
const redirectsMost = 3

/** Where a provider is. */
export interface ProviderAddress {
  readonly url: string
  /** Empty for the usual place below `url`. */
  readonly discoveryUrl: string
  /** PEM; empty for the authorities that the machine trusts. */
  readonly ca: string
}

/** What a provider says of itself. One that only signs tokens for machines has empty endpoints. */
export interface ProviderMetadata {
  readonly keysUrl: string
  readonly authorizationEndpoint: string
  readonly tokenEndpoint: string
  readonly scopes: readonly string[] | undefined
  readonly algorithms: readonly string[] | undefined
  /** It names itself when it sends the browser back (RFC 9207). */
  readonly namesItself: boolean
}

/** What is sent. */
export interface ProviderRequest {
  readonly method: string
  readonly headers: { readonly [name: string]: string }
  readonly body?: string
}

/** A whole answer. */
export interface ProviderAnswer {
  readonly status: number
  readonly contentType: string
  readonly location: string | undefined
  readonly text: string
}

async function readAnswer(answer: IncomingMessage): Promise<ProviderAnswer> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  const arriving: AsyncIterable<Buffer> = answer
  for await (const chunk of arriving) {
    chunks.push(chunk)
    sizeBytes += chunk.length
    if (sizeBytes > answerMostBytes) throw new RangeError(`its response is longer than ${answerMostBytes} bytes`)
  }
  const { location, 'content-type': contentType = '' } = answer.headers
  return { status: answer.statusCode ?? 0, contentType, location, text: Buffer.concat(chunks).toString() }
}

/** Node's own advice about unknown authorities is for those who start it. */
function wordsOf(error: unknown): string {
  const isUntrusted = /^UNABLE_TO_(VERIFY_LEAF|GET_ISSUER)|SELF_SIGNED/.test(failureCode(error) ?? '')
  return isUntrusted
    ? 'its certificate authority is not trusted. Specify it with --ca, or with certificateAuthority in the file'
    : messageOf(error)
}

/** One request, whatever its status. Throws SHOAL_OIDC_PROVIDER_FAILED. */
export async function askProvider(
  url: string,
  ca: string,
  { method, headers, body }: ProviderRequest,
): Promise<ProviderAnswer> {
  if (URL.parse(url)?.protocol !== 'https:')
    throw providerFailed.make({ url, why: 'the address does not begin with https://' })
  const signal = AbortSignal.timeout(providerTimeoutMs)
  try {
    return await readAnswer(await askOutside(new URL(url), { method, headers, body, ca, signal }))
  } catch (error) {
    throw providerFailed.make(
      { url, why: signal.aborted ? `no response within ${providerTimeoutMs / 1000} s` : wordsOf(error) },
      error,
    )
  }
}

/** The JSON object at an address. Throws SHOAL_OIDC_PROVIDER_FAILED. */
export async function providerDocument(
  url: string,
  ca: string,
  redirectsLeft = redirectsMost,
): Promise<{ readonly [field: string]: unknown }> {
  const { status, location, text } = await askProvider(url, ca, {
    method: 'GET',
    headers: { accept: 'application/json', 'user-agent': 'shoal' },
  })
  const next = status >= 300 && status < 400 && location !== undefined ? URL.parse(location, url) : null
  if (next !== null && redirectsLeft > 0) return providerDocument(next.href, ca, redirectsLeft - 1)
  if (status !== 200) throw providerFailed.make({ url, why: `it returned status ${status}` })
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    throw providerFailed.make({ url, why: 'its response is not valid JSON' }, error)
  }
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
const textsOf = (value: unknown): readonly string[] | undefined =>
  Array.isArray(value) ? value.map(textOf) : undefined

/**
 * Asks the provider what it says of itself. Throws SHOAL_OIDC_PROVIDER_FAILED, also if it is another than `url` names.
 */
export async function discoverProvider({ url: issuer, discoveryUrl, ca }: ProviderAddress): Promise<ProviderMetadata> {
  const url = discoveryUrl || `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`
  const said = await providerDocument(url, ca)
  if (said['issuer'] !== issuer) {
    throw providerFailed.make({
      url,
      why: `its issuer is ${JSON.stringify(textOf(said['issuer']))}, not ${JSON.stringify(issuer)}`,
    })
  }
  return {
    keysUrl: textOf(said['jwks_uri']),
    authorizationEndpoint: textOf(said['authorization_endpoint']),
    tokenEndpoint: textOf(said['token_endpoint']),
    scopes: textsOf(said['scopes_supported']),
    algorithms: textsOf(said['id_token_signing_alg_values_supported']),
    namesItself: said['authorization_response_iss_parameter_supported'] === true,
  }
}

/** The scope that asks for a refresh token. */
export const offlineScope = 'offline_access'

/**
 * What a sign-in asks for: the `chosen` scopes, or else those that usually bring a name, groups and a refresh token, if
 * they are offered.
 */
export function scopesFor(chosen: readonly string[], metadata: ProviderMetadata | undefined): readonly string[] {
  const offered = metadata?.scopes ?? ['email', 'profile']
  return chosen.length > 0
    ? chosen
    : ['email', 'profile', 'groups', offlineScope].filter((scope) => offered.includes(scope))
}
