// The colours that programs write for terminals become styles of the page, and no control sequence is left in the text.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { runsIn } from '../../../node/dashboard/colours.ts'

/** `^` stands for the escape character. */
const runs = (text: string): readonly string[] =>
  runsIn(text.replaceAll('^', '\u001b')).map(({ text: said, style }) => `${style}|${said}`)

describe('dashboard / colours', () => {
  it('colours and manners begin and end', () => {
    deepEqual(runs('^[31mERROR^[0m no database'), ['red|ERROR', '| no database'])
    deepEqual(runs('^[1;94ma^[22mb^[39mc^[4md^[me^[90mf'), [
      'blue bold|a',
      'blue|b',
      '|c',
      'underlined|d',
      '|e',
      'faint|f',
    ])
  })

  it('numbered and direct colours become the nearest one; backgrounds are left out, and their numbers mean nothing else', () => {
    deepEqual(runs('^[38;5;196ma^[38;2;10;200;20mb^[38:2::250:240:0mc^[38;5;244md^[48;5;1;41me'), [
      'red|a',
      'green|b',
      'yellow|c',
      '|d',
      '|e',
    ])
  })

  it('other sequences vanish, and the text of a link stays', () =>
    deepEqual(runs('^[2K^[?25l^(Ba^]8;;https://example.test\u0007b^]8;;^\\^'), ['|a', '|b']))

  it('no escape is left of any text, and text without one is whole', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: fc.constantFrom('\u001b', '[', ']', '3', '8', ';', 'm', 'a', '\u0007') }),
        (text) => {
          const left = runsIn(text)
            .map((run) => run.text)
            .join('')
          ok(!left.includes('\u001b'))
          if (!text.includes('\u001b')) equal(left, text)
        },
      ),
      { seed: 1, numRuns: 300 },
    )
  })
})
