// The end mark of a wrapped command is found wherever the stream is split, and nothing else is removed.
import { deepEqual } from 'node:assert/strict'
import { withoutMark } from '../../../../node/cli/streams/wrapper.ts'

describe('cli / streams / wrapper', () => {
  it('removes the mark and its digits, but not what only begins like it', () => {
    const stream = Buffer.from('a#en#e##end042late')
    for (let size = 1; size <= stream.length; size++) {
      const marks: string[] = []
      const filter = withoutMark('#end', 3, (digits) => marks.push(digits))
      let output = ''
      for (let at = 0; at < stream.length; at += size) output += filter(stream.subarray(at, at + size)).toString()
      deepEqual([output, marks], ['a#en#e#late', ['042']])
    }
  })
})
