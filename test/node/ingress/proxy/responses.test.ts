// Responses of HTTP/1.1 as bytes: the same whichever way they are cut, and malformed wherever their end is in doubt.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { ResponseReader } from '../../../../node/ingress/proxy/responses.ts'
import { responseByNode } from '../../../support/ingress/node-parsers.ts'

/** Reads the text in parts that end at these places, from one buffer that is overwritten as a connection's is. */
function read(text: string, cuts: readonly number[] = [], method = 'GET') {
  const told = { status: 0, headers: '', body: '' }
  const reader = new ResponseReader(
    {
      head: ({ status, headers, whole = '' }) =>
        void Object.assign(told, { status, headers: headers.join('|'), body: whole }),
      body: (part) => void (told.body += part.toString('latin1')),
    },
    method,
  )
  const shared = Buffer.alloc(text.length)
  let [result, from] = ['incomplete', 0]
  for (const end of [...cuts.map((cut) => cut % text.length).sort((a, b) => a - b), text.length]) {
    if (end > from) result = reader.read(shared.subarray(0, shared.fill(0).write(text.slice(from, end), 'latin1')))
    from = end
  }
  return { result, ...told, trailers: reader.trailers.join('|'), keptMs: reader.keptMs }
}

const ok = 'HTTP/1.1 200 OK\r\n'
const chunked = `${ok}Transfer-Encoding: chunked\r\n\r\n`

const textOf = (...parts: readonly string[]) => fc.string({ unit: fc.constantFrom(...parts), maxLength: 8 })
const fields = fc
  .array(fc.tuple(fc.constantFrom('A', 'b-c', 'Set-Cookie'), textOf('x', ':', ' ', '\t', '\xff')), { maxLength: 3 })
  .map((all) => all.map(([name, value]) => `${name}:${value}\r\n`).join(''))

/** Well-formed responses whose bodies look like framing. */
const responses = fc
  .record({
    method: fc.constantFrom('GET', 'GET', 'HEAD'),
    hints: fc.subarray(['HTTP/1.1 100 Continue\r\n\r\n', 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n']),
    status: fc.constantFrom(200, 200, 204, 304, 404),
    framing: fc.constantFrom('length', 'chunks', 'close'),
    parts: fc.array(
      textOf('a', '\xe9', '\r', '\n', '0\r\n\r\n', ok).filter((part) => part !== ''),
      { maxLength: 4 },
    ),
    extension: fc.constantFrom('', ';a=b'),
    headers: fields,
    trailers: fields,
  })
  .map(({ method, hints, status, framing, parts, extension, headers, trailers }) => {
    const plain = parts.join('')
    const inChunks = `${parts.map((part) => `${part.length.toString(16)}${extension}\r\n${part}\r\n`).join('')}0\r\n${trailers}\r\n`
    const framed = {
      length: `Content-Length: ${plain.length}\r\n`,
      chunks: 'Transfer-Encoding: chunked\r\n',
      close: '',
    }[framing]
    const hasBody = method !== 'HEAD' && status !== 204 && status !== 304
    const body = framing === 'chunks' ? inChunks : plain
    const text = `${hints.join('')}HTTP/1.1 ${status} Any\r\n${headers}${framed}\r\n${hasBody ? body : ''}`
    return { method, text, endsWithConnection: hasBody && framing === 'close' }
  })

describe('ingress / proxy / responses', () => {
  it('reads the same whichever way the bytes are cut', async () => {
    const whole = { result: 'whole', status: 200, trailers: '', keptMs: Number.POSITIVE_INFINITY }
    const cases = [
      [
        `HTTP/1.1 100 Continue\r\n\r\n${ok}A:\t b \xa0 \r\nEmpty:\r\nContent-Length: 5\r\n\r\n\r\n\r\n\xff`,
        { ...whole, headers: 'A|b \xa0|Empty||Content-Length|5', body: '\r\n\r\n\xff' },
      ],
      [
        `${chunked}A;x=y\r\n0\r\n\r\n56789\r\n1\r\n!\r\n0\r\n\r\n`,
        { ...whole, headers: 'Transfer-Encoding|chunked', body: '0\r\n\r\n56789!' },
      ],
      [
        `${chunked}0\r\nSum: 1\r\n\r\n`,
        { ...whole, headers: 'Transfer-Encoding|chunked', body: '', trailers: 'Sum|1' },
      ],
      [
        'HTTP/1.0 200\r\n\r\nto the end',
        { ...whole, result: 'incomplete', headers: '', body: 'to the end', keptMs: 0 },
      ],
    ] as const
    await fc.assert(
      fc.property(fc.array(fc.nat(), { maxLength: 30 }), (cuts) => {
        for (const [text, expected] of cases) deepEqual(read(text, cuts), expected)
      }),
      { seed: 42, numRuns: 300 },
    )
  })

  it('reads what node:http reads, ends at the same byte, and keeps no connection with a byte more', async () => {
    await fc.assert(
      fc.property(responses, fc.array(fc.nat()), async ({ method, text, endsWithConnection }, cuts) => {
        const expected = await responseByNode(text, method)
        for (const places of [[], cuts, Array.from(text, (_, at) => at)]) {
          const { result, status, headers, body, trailers } = read(text, places, method)
          deepEqual({ status, headers, body, trailers }, expected)
          equal(result, endsWithConnection ? 'incomplete' : 'whole')
        }
        equal(read(text.slice(0, -1), cuts, method).result, 'incomplete')
        equal(read(`${text}H`, cuts, method).keptMs, 0)
      }),
      { seed: 42, numRuns: 300 },
    )
  }).timeout(20_000)

  it('keeps no connection whose answer announces a body that it may not have', () => {
    const keptMs = (status: number, line: string): number => read(`HTTP/1.1 ${status} Any\r\n${line}\r\n\r\n`).keptMs
    deepEqual(
      [keptMs(204, 'Content-Length: 9'), keptMs(304, 'Transfer-Encoding: chunked'), keptMs(204, 'Content-Length: 0')],
      [0, 0, Number.POSITIVE_INFINITY],
    )
  })

  it('refuses whatever leaves its end in doubt, without waiting for more', () => {
    const heads = [
      'Content-Length: 1\r\nContent-Length: 1',
      'Content-Length: 1, 1',
      'Content-Length: +1',
      'Content-Length: 1\r\nTransfer-Encoding: chunked',
      'Content-Length : 1',
      'A: b\r\n folded',
      'Content-Length: 2\nContent-Length: 1',
      'A: b\rc',
      'A: \0',
      `A: ${'x'.repeat(40_000)}`,
    ]
    const bodies = ['x\r\n', '-1\r\n', '1\r\nab\r\n', '1\na', `${'f'.repeat(17)}\r\n`, '0\r\nno field\r\n\r\n']
    const others = ['SSH-2.0', 'HTTP/1.1 200 OK\r\r\n\n', 'HTTP/1.1 20 OK\r\n\r\n', 'HTTP/1.1 101 Switching\r\n\r\n']
    for (const text of [
      ...heads.map((head) => `${ok}${head}\r\n\r\nx`),
      ...bodies.map((body) => chunked + body),
      ...others,
    ])
      equal(read(text).result, 'malformed', text.slice(0, 99))
  })

  it('lets LF alone end a header line, however the bytes are cut, and keeps no such connection', async () => {
    const lineEnds = fc.array(fc.constantFrom('\n', '\r\n'), { minLength: 5, maxLength: 5 })
    const body = 'a\n\nb\r\n\r\n'
    await fc.assert(
      fc.property(lineEnds, fc.array(fc.nat()), (ends, cuts) => {
        const lines = ['HTTP/1.1 103 Early Hints', '', 'HTTP/1.1 200 OK', 'Content-Length: 8', '']
        const keptMs = ends.includes('\n') ? 0 : Number.POSITIVE_INFINITY
        const text = lines.map((line, at) => `${line}${ends[at]}`).join('') + body
        deepEqual(read(text, cuts), {
          result: 'whole',
          status: 200,
          headers: 'Content-Length|8',
          body,
          trailers: '',
          keptMs,
        })
      }),
      { seed: 1 },
    )
  })

  it('knows for how long the connection takes another request', () => {
    const keptMs = (head: string, more = '', method = 'GET'): number =>
      read(`${head}Content-Length: 0\r\n\r\n${more}`, [], method).keptMs
    deepEqual(
      [keptMs(`${ok}Keep-Alive: timeout=3, max=9\r\n`), keptMs('HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\n')],
      [3_000, Number.POSITIVE_INFINITY],
    )
    deepEqual(
      [
        keptMs(`${ok}Connection: Close\r\n`),
        keptMs('HTTP/1.0 200 OK\r\n'),
        keptMs(ok, 'HTTP/1.1 200 unasked'),
        keptMs(ok, '', 'HEAD'),
      ],
      [0, 0, 0, 0],
    )
  })
})
