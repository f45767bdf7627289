// Gets a person's tokens through the cluster, which adds the client secret that the provider requires.
import { ApiError } from '../../client/errors.ts'
import { httpTransport } from '../../client/http-transport.ts'
import { numberIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { ProviderTokens, TokenSource } from '../../platform/openid/code-flow.ts'
import { signInRefused } from '../../platform/openid/errors.ts'
import { askJson } from './settings.ts'

async function requestTokens(cluster: JsonObject, body: JsonObject): Promise<ProviderTokens> {
  const serverName = stringIn(cluster, 'tls-server-name')
  const transport = httpTransport({
    servers: [stringIn(cluster, 'server')],
    ca: Buffer.from(stringIn(cluster, 'certificate-authority-data'), 'base64').toString(),
    ...(serverName === '' ? {} : { serverName }),
  })
  try {
    const tokens = await askJson(transport, { method: 'POST', path: '/dashboard/token', body })
    return {
      idToken: stringIn(tokens, 'idToken'),
      expiresMs: numberIn(tokens, 'expiresMs') ?? 0,
      refreshToken: stringIn(tokens, 'refreshToken') || undefined,
    }
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 401) throw error
    throw signInRefused.make({ why: error.message }, error)
  } finally {
    await transport.close()
  }
}

/** The tokens of `issuer`, from the cluster that kubectl describes in an ExecCredential's `spec.cluster`. */
export const clusterTokenSource = (cluster: JsonObject, issuer: string): TokenSource => ({
  finish: (redirectUri, attempt, query) =>
    requestTokens(cluster, { issuer, redirectUri, ...attempt, query: query.toString() }),
  refresh: (refreshToken) => requestTokens(cluster, { issuer, refreshToken }),
})
