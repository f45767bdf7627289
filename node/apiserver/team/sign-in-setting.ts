// Reads the ConfigMap that says how people sign in. It brings the expression language with it, so it is loaded only by
// a cluster that has one.
import { X509Certificate } from 'node:crypto'
import { Providers, type ProvidersDeps } from '../../identity/oidc/providers.ts'
import { tokenIssuer } from '../../identity/tokens.ts'
import { stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type Authentication, readAuthentication } from '../../identity/model/authentication.ts'
import { authenticationSetting, type Read } from '../../objects/team/settings.ts'
import { fileIn } from './setting-data.ts'

/** The setting, ready for requests. */
export interface SignIn {
  readonly providers: Providers
  readonly anonymousPaths: Authentication['anonymousPaths']
  /** What a sign-in asks the provider for; empty for the usual ones. */
  readonly scopes: readonly string[]
}

function isCertificates(pem: string): boolean {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0
  } catch {
    // That is the answer.
    return false
  }
}

/** The configuration in the ConfigMap's data, or all that is wrong with it. */
export async function readSignInData(data: JsonObject): Promise<Read<Authentication>> {
  const file = await fileIn(data, authenticationSetting.file, [authenticationSetting.scopes])
  return 'problems' in file ? file : readAuthentication(file.value, { ownIssuer: tokenIssuer, isCertificates })
}

/** Lets in nobody who would not get in without any setting, and nobody without credentials. */
const closed: Authentication = { jwt: [], anonymousPaths: [] }

/** Puts the data into effect. What cannot be read has not come through admission: an older release has stored it. */
export async function signInOf(deps: ProvidersDeps, data: JsonObject, before: SignIn | undefined): Promise<SignIn> {
  const read = await readSignInData(data)
  if ('problems' in read)
    deps.logger.error('the authentication configuration is wrong, so no OpenID provider is believed', {
      problems: read.problems,
    })
  const { jwt, anonymousPaths } = 'problems' in read ? closed : read.value
  const scopes = stringIn(data, authenticationSetting.scopes)
    .split(/[\s,]+/)
    .filter((scope) => scope !== '')
  return { providers: new Providers(deps, jwt, before?.providers), anonymousPaths, scopes }
}
