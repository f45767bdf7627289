// Logs as lines: split anywhere, written in any time zone, and merged by time.
import { deepEqual } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { logLines, mergedByTime } from '../../../../node/objects/logs/lines.ts'

const byteByByte = (text: string): Readable => Readable.from([...Buffer.from(text)].map((byte) => Buffer.of(byte)))

describe('objects / logs / lines', () => {
  it('merges logs across time zones and precisions, with empty and unfinished lines', async () => {
    const logs = [
      '2026-01-01T10:00:00Z größe\n2026-01-01T10:00:00.25Z \n',
      '',
      '2026-01-01T12:00:00.2+02:00   indented',
    ]
    deepEqual(await Readable.from(mergedByTime(logs.map((log) => logLines(byteByByte(log))))).toArray(), [
      { time: '2026-01-01T10:00:00.000000000Z', text: 'größe' },
      { time: '2026-01-01T10:00:00.200000000Z', text: '  indented' },
      { time: '2026-01-01T10:00:00.250000000Z', text: '' },
    ])
  })
})
