// Properties of the lines of logs, as container runtimes write them and as the API sends them.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { parseLogLine } from '../../node/kubelet/logs/format.ts'
import { logLines, logTime, parseLogTime, textLines } from '../../node/objects/logs/lines.ts'
import {
  allOf,
  awkwardText,
  bytesOf,
  choice,
  cutAt,
  cuts,
  forMutations,
  sequence,
  several,
  streamOf,
} from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const times = fc.integer({ min: 0, max: Date.UTC(9999, 11, 31) }).map(logTime)
const texts = awkwardText.map((text) => text.replaceAll('\n', ''))
const lines = fc.array(fc.record({ time: times, text: texts }, { noNullPrototype: true }))
const zonedTime = sequence(
  times.map((time) => time.slice(0, -1)),
  choice('Z', '+02:00', '-23:59'),
)
const grammar = {
  valid: several(sequence(zonedTime, choice(' stdout ', ' stderr '), choice('F ', 'P ', 'P:x '), texts), '\n'),
  tokens: [' ', '\n', '-', ':', '0', '9', '.', '\xf0\x9f'],
}

describe('parsers / log lines', () => {
  itHolds({
    'reads back lines, however they are cut': forAll(fc.tuple(lines, cuts), async ([written, places]) => {
      const body = Buffer.from(written.map(({ time, text }) => `${time} ${text}\n`).join(''))
      deepEqual(await allOf(logLines(streamOf(cutAt(body, places)))), written)
      for (const { time, text } of written)
        deepEqual(parseLogLine(`${time} stderr P ${text}`), { time, stream: 'stderr', partial: true, text })
    }),
    'keeps every line, with a time that sorts as text': forMutations(grammar, async (input) => {
      ok(input.endsWith(parseLogLine(input)?.text ?? ''))
      const body = bytesOf(input)
      const written = new TextDecoder().decode(body).split('\n')
      if (written.at(-1) === '') written.pop()
      const read = await allOf(logLines(streamOf([body])))
      equal(read.length, written.length)
      for (const [index, { time, text }] of read.entries()) {
        match(time, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z$/)
        ok(written[index]?.endsWith(text))
      }
    }),
  })

  it('marks a last character that is cut off', async () => {
    deepEqual(await allOf(textLines(streamOf([bytesOf('a\xf0\x9f')]))), [['a\ufffd']])
  })

  it('refuses times that would not sort as text', () => {
    for (const text of ['9999-12-31T23:59:59-01:00', '-000001-01T00:00:00Z']) equal(parseLogTime(text), undefined)
  })
})
