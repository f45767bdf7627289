// How the proxy and a site check recognise each other. Both derive two values for a host from a key that visitors do
// not have, so a visitor cannot hide from the access log, and another server cannot pass for this cluster.
import { hash } from 'node:crypto'
import type { Exchange, Fields } from '../exchange.ts'
import { valuesOf, withHeader } from '../forwarding.ts'
import { CountedExchange } from './counted-exchange.ts'

/** In the request of a check, and in its response. */
export const checkHeader = 'x-shoal-check'

/** The value of that header. */
export const checkToken = (key: string, host: string, side: 'request' | 'response'): string =>
  hash('sha256', `${side} ${host} ${key}`, 'base64url')

class CheckExchange extends CountedExchange {
  readonly #token: string

  constructor(inner: Exchange, token: string) {
    super(inner, () => undefined)
    this.#token = token
  }

  override begin(status: number, message: string, headers: Fields, hasBody: boolean): boolean {
    return super.begin(status, message, withHeader(headers, checkHeader, this.#token), hasBody)
  }

  override answerWhole(status: number, message: string, headers: Fields, body: string): boolean {
    return super.answerWhole(status, message, withHeader(headers, checkHeader, this.#token), body)
  }
}

/** The exchange to use for a site check, which is neither counted nor logged. Undefined for any other request. */
export function asSiteCheck(exchange: Exchange, host: string, key: string | undefined): Exchange | undefined {
  const [token] = valuesOf(exchange.headers, checkHeader)
  if (token === undefined || key === undefined || exchange.method !== 'GET') return undefined
  if (token !== checkToken(key, host, 'request')) return undefined
  return new CheckExchange(exchange, checkToken(key, host, 'response'))
}
