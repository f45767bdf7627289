// Times in the past, as people type them: how long ago, or when.
import { equal, throws } from 'node:assert/strict'
import { badArgument } from '../../../node/cli/errors.ts'
import { pastTime } from '../../../node/cli/past-time.ts'

describe('cli / past time', () => {
  const now = new Date(2026, 0, 31, 12, 30).getTime()
  it('is how long ago, or when', () => {
    for (const [text, expected] of [
      ['90m', now - 90 * 60_000],
      ['1h30m', now - 90 * 60_000],
      ['2d', now - 2 * 86_400_000],
      ['11:05', new Date(2026, 0, 31, 11, 5).getTime()],
      ['23:00', new Date(2026, 0, 30, 23).getTime()],
      ['2026-01-30', new Date(2026, 0, 30).getTime()],
      ['2026-01-30T10:00:00Z', Date.UTC(2026, 0, 30, 10)],
    ] as const)
      equal(pastTime(text, now), expected, text)
  })
  it('refuses everything else', () => {
    for (const text of ['', 'yesterday', '1', '1h3', '2027-01-01', '5y', '-1h'])
      throws(() => pastTime(text, now), badArgument.is, text)
  })
})
