// How everything below /dashboard/ is answered: with the headers that keep other pages and foreign scripts away.
import type { Exchange, Headers } from '../exchange.ts'

/** Nothing inline, nothing from other hosts, no frame around it. */
const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

const guarded: Headers = {
  'content-security-policy': policy,
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
}

/** Why there is no session, though whoever wants one may have it. */
export const unsigned = 'No node can sign a session now; the cluster may be without a quorum.'

/** Answers the request; returns the status. */
export function send(exchange: Exchange, code: number, headers: Headers, bytes: Uint8Array = new Uint8Array()): number {
  exchange.respond(code, { ...guarded, ...headers }, [bytes])
  return code
}

/** The same with JSON that nobody may keep. */
export const sendJson = (exchange: Exchange, code: number, value: object, headers: Headers = {}): number =>
  send(
    exchange,
    code,
    { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers },
    Buffer.from(JSON.stringify(value)),
  )

/** The same with words that the page shows. */
export const say = (exchange: Exchange, code: number, message: string, headers: Headers = {}): number =>
  sendJson(exchange, code, { message }, headers)
