// Decides which responses are compressed, and compresses them with gzip. Source: RFC 9110, sections 8.4 and 12.5.
import { constants, createGzip, type Gzip, gzipSync } from 'node:zlib'
import type { Fields } from '../exchange.ts'
import { valuesOf, without } from '../forwarding.ts'

/** A shorter body fits into one packet anyway. */
const minBodyBytes = 1_024
/** Each stream holds about 300 KiB. Further responses are sent uncompressed. */
export const maxGzipStreams = 64
/** Higher levels cost much more time for a few percent. */
const level = 4

const compressibleTypes = [
  /^text\/(?!event-stream)/,
  /^application\/(?:json|x-ndjson|(?:x-)?javascript|xml|wasm)$/,
  /^(?!application\/grpc).*\+(?:json|xml)$/,
  /^font\/[ot]tf$/,
]

/** These describe the uncompressed bytes. */
const outdatedHeaders = new Set([
  'content-length',
  'accept-ranges',
  'etag',
  'content-md5',
  'digest',
  'content-digest',
  'repr-digest',
])

function listIn(headers: Fields, name: string): readonly string[] {
  const items = valuesOf(headers, name).join().toLowerCase().split(',')
  return items.map((item) => item.trim())
}

/** Whether the response would be compressed for a client that accepts it. */
export function isCompressible(status: number, headers: Fields): boolean {
  if (status < 200 || [204, 205, 206, 304].includes(status)) return false
  if (valuesOf(headers, 'content-encoding').length > 0) return false
  if (Number(valuesOf(headers, 'content-length')[0]) < minBodyBytes) return false
  if (listIn(headers, 'cache-control').includes('no-transform')) return false
  const type = listIn(headers, 'content-type')[0]?.split(';')[0]?.trim() ?? ''
  return compressibleTypes.some((pattern) => pattern.test(type))
}

/** Whether a request names gzip with a weight above zero. */
export function acceptsGzip(headers: Fields): boolean {
  const offer = listIn(headers, 'accept-encoding').find((item) => /^gzip\s*(?:;|$)/.test(item))
  return offer !== undefined && Number(offer.split('q=')[1] ?? 1) > 0
}

/** Tells caches that clients get different bytes. */
export function withVary(headers: Fields): Fields {
  const isSaid = listIn(headers, 'vary').some((name) => name === 'accept-encoding' || name === '*')
  return isSaid ? headers : [...headers, 'Vary', 'Accept-Encoding']
}

/** The headers of the compressed response, without its length. */
export function gzipHeaders(headers: Fields): Fields {
  const weakTags = valuesOf(headers, 'etag').flatMap((tag) => ['ETag', tag.startsWith('W/') ? tag : `W/${tag}`])
  return [...without(headers, (name) => outdatedHeaders.has(name)), ...weakTags, 'Content-Encoding', 'gzip']
}

/** Compresses a small body. A character stands for a byte. */
export const gzipWhole = (body: string): string => gzipSync(Buffer.from(body, 'latin1'), { level }).toString('latin1')

let openStreams = 0

/** A compressor that holds nothing back, so that streamed responses stay live; undefined if too many are open. */
export function openGzipStream(): Gzip | undefined {
  if (openStreams >= maxGzipStreams) return undefined
  openStreams++
  return createGzip({ level, flush: constants.Z_SYNC_FLUSH }).once('close', () => openStreams--)
}
