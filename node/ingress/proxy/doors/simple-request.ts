// Recognizes the requests that most of a site's traffic consists of: one complete GET or HEAD of HTTP/1.1 without a
// body. It rejects nothing: all other bytes are left to node:http. Source: RFC 9112, sections 3 and 5.
import type { RequestHead } from '../exchange.ts'
import { fieldLines, fieldsIn } from '../responses.ts'

/** A request that node:http would read in the same way. */
export interface SimpleRequest extends RequestHead {
  /** The client wants its connection closed after the response. */
  readonly isLast: boolean
}

/** Larger requests are left to node:http, which enforces the limits. */
const maxBytes = 8_192
const maxHeaders = 100

const simpleHead = new RegExp(String.raw`^(GET|HEAD) (/[!-~]*) HTTP/1\.1\r\n${fieldLines}\r\n$`)
const specialHeader =
  /\n(?:(?:content-length|transfer-encoding|upgrade|expect|proxy-connection):|connection:(?! (?:keep-alive|close)\r))/i

/** Reads the bytes if they are exactly one such request. */
export function readSimpleRequest(bytes: Buffer): SimpleRequest | undefined {
  if (bytes.length > maxBytes) return undefined
  const text = bytes.toString('latin1')
  const found = simpleHead.exec(text)
  if (found === null || specialHeader.test(text) || !/\nhost:/i.test(text)) return undefined
  const rawHeaders = fieldsIn(text.slice(0, -'\r\n'.length))
  if (rawHeaders.length > 2 * maxHeaders) return undefined
  return { method: found[1], url: found[2], rawHeaders, isLast: /\nconnection: close/i.test(text) }
}
