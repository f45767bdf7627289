// Node ends a request that has not come whole after five minutes. For servers that leave that time as it is, it is
// 200 ms between these two calls.
import http from 'node:http'
import https from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'

const short = { headersTimeout: 200, requestTimeout: 200, connectionsCheckingInterval: 20 }
/** Longer than a request may take then. */
export const tooLongMs = 600

export function shortenRequests(): void {
  const { createServer } = http
  const { createServer: createSecure } = https
  mock.method(http, 'createServer', (listener: http.RequestListener) => createServer(short, listener))
  mock.method(https, 'createServer', (options: https.ServerOptions) => createSecure({ ...short, ...options }))
  syncBuiltinESMExports()
}

export function restoreRequests(): void {
  mock.restoreAll()
  syncBuiltinESMExports()
}

/** Text that comes in so many pieces that it takes longer. */
export async function* slowly(text: string): AsyncGenerator<string> {
  for (const letter of text) {
    yield letter
    await new Promise((resolve) => setTimeout(resolve, tooLongMs / text.length))
  }
}
