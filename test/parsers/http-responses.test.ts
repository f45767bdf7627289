// Properties of the ingress proxy's reader of responses, for bytes that are not well formed.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { ResponseReader } from '../../node/ingress/proxy/responses.ts'
import { responseByNode } from '../support/ingress/node-parsers.ts'
import { bytesOf, choice, cutAt, forMutations, prototypeKey, sequence, several } from './inputs.ts'
import { itHolds } from './properties.ts'

function read(chunks: readonly Buffer[]) {
  const response = { status: 0, headers: '', body: '' }
  const reader = new ResponseReader(
    {
      head: ({ status, headers, whole = '' }) =>
        Object.assign(response, { status, headers: headers.join('|'), body: whole }),
      body: (part) => (response.body += part.toString('latin1')),
    },
    'GET',
  )
  const results = chunks.map((chunk) => reader.read(chunk))
  if (results.at(-1) !== 'whole') return undefined
  return { response: { ...response, trailers: reader.trailers.join('|') }, keptMs: reader.keptMs }
}

/** A response that node:http refuses is not read in a second way. */
function ifParseError(error: unknown): undefined {
  if (!(error instanceof Error && error.message.startsWith('Parse Error'))) throw error
}

const content = several(choice('a', '\r\n', '0\r\n\r\n', 'HTTP/1.1 200 OK'))
const chunk = content.map((text) => `${text.length.toString(16)};a=b\r\n${text}\r\n`)
const field = choice(
  'A: b\r\n',
  'Connection: keep-alive\r\n',
  'Keep-Alive: timeout=5\r\n',
  sequence(prototypeKey, ':\r\n'),
)
const grammar = {
  valid: sequence(
    choice('', 'HTTP/1.1 103 Early Hints\r\n\r\n'),
    fc.constantFrom('HTTP/1.1 200 OK\r\n', 'HTTP/1.0 404\r\n', 'HTTP/1.1 304 Not Modified\r\n'),
    several(field),
    choice(
      content.map((text) => `Content-Length: ${text.length}\r\n\r\n${text}`),
      sequence('Transfer-Encoding: chunked\r\n\r\n', several(chunk), '0\r\n', choice('', field), '\r\n'),
    ),
  ),
  tokens: ['\r\n', '\n', ' ', '\t', ',', ';', '0', 'f', '\r\nContent-Length: 1', '\r\nTransfer-Encoding: chunked'],
}

describe('parsers / HTTP responses', () => {
  itHolds({
    'reads any bytes alike in chunks': forMutations(grammar, (text) => {
      const whole = bytesOf(text)
      const chunks = cutAt(
        whole,
        Array.from({ length: 30 }, (_, index) => index * 7_919),
      )
      deepEqual(read(chunks), read([whole]))
    }),
    'keeps no connection after a response that node:http frames differently': forMutations(grammar, async (text) => {
      const ours = read([bytesOf(text)])
      if (ours === undefined || ours.keptMs === 0) return
      const theirs = await responseByNode(text, 'GET').catch(ifParseError)
      if (theirs !== undefined) deepEqual([ours.response.status, ours.response.body], [theirs.status, theirs.body])
    }),
  })
})
