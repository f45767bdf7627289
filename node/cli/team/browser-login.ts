// Signs a person in through the browser, which comes back to a port of this machine's loopback.
// Source: RFC 8252, section 7.3.
import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { messageOf } from '../../base/errors.ts'
import { failureCode } from '../../platform/failures.ts'
import {
  beginSignIn,
  type ProviderClient,
  type ProviderTokens,
  type TokenSource,
} from '../../platform/openid/code-flow.ts'
import { signInRefused } from '../../platform/openid/errors.ts'
import { openInBrowser } from '../browser.ts'
import type { CliContext } from '../verb.ts'

/** How long a person has in the browser. */
export const loginMostMs = 5 * 60_000

/** Listens on the first of the ports that is free. */
async function listen(server: Server, ports: readonly number[]): Promise<number> {
  for (const port of ports) {
    try {
      await once(server.listen(port, '127.0.0.1'), 'listening')
      return port
    } catch (error) {
      if (failureCode(error) !== 'EADDRINUSE') throw signInRefused.make({ why: messageOf(error) }, error)
    }
  }
  throw signInRefused.make({
    why: `another program listens on port ${ports.join(' and ')}, which the browser's redirect needs`,
  })
}

interface Return {
  readonly query: URLSearchParams
  readonly response: ServerResponse
}

/** The request that has the attempt's state. Any page can make a browser ask here, so others change nothing. */
function browserReturn(server: Server, state: string): Promise<Return> {
  return new Promise((resolve, reject) => {
    server.on('request', (request, response) => {
      const query = URL.parse(request.url ?? '/', 'http://localhost')?.searchParams
      if (query?.get('state') === state) resolve({ query, response })
      else response.writeHead(404).end()
    })
    setTimeout(
      () =>
        reject(
          signInRefused.make({ why: `it was not completed in the browser within ${loginMostMs / 60_000} minutes` }),
        ),
      loginMostMs,
    ).unref()
  })
}

function tell(response: ServerResponse, code: number, text: string): Promise<void> {
  response.writeHead(code, {
    'content-type': 'text/plain; charset=utf-8',
    'x-content-type-options': 'nosniff',
    connection: 'close',
  })
  return new Promise((resolve) =>
    response.destroyed ? resolve() : void response.once('close', resolve).end(`${text}\n`),
  )
}

/** The tokens of whoever signs in. Throws SHOAL_OIDC_SIGN_IN_REFUSED and SHOAL_OIDC_PROVIDER_FAILED. */
export async function browserLogin(
  context: CliContext,
  client: ProviderClient,
  scopes: readonly string[],
  ports: readonly number[],
  source: TokenSource,
): Promise<ProviderTokens> {
  const server = createServer()
  const redirectUri = `http://localhost:${await listen(server, ports)}`
  try {
    const { url, attempt } = await beginSignIn(client, redirectUri, scopes)
    const returned = browserReturn(server, attempt.state)
    context.err(`Sign in with your browser. If none opens, go to:\n  ${url}`)
    openInBrowser(context, url)
    const { query, response } = await returned
    try {
      const tokens = await source.finish(redirectUri, attempt, query)
      await tell(response, 200, 'You are signed in. You can close this page.')
      return tokens
    } catch (error) {
      await tell(response, 403, messageOf(error))
      throw error
    }
  } finally {
    server.close().closeAllConnections()
  }
}
