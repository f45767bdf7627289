// Measuring in turns, and the figures that follow from it: ratios, and the bounds of `bench api` and `bench idle`.
import { deepEqual, equal } from 'node:assert/strict'
import { required } from '../../protocol/base/assert.ts'
import { type Figure, missed } from './figures.ts'
import { type IdleCost, idleFigures } from './idle.ts'
import { figuresOfRow } from './parts/api-bounds.ts'
import { referenced } from './parts/reference.ts'
import { compared, inTurns, medianRatio, medians, pick } from './turns.ts'

const brief = (figures: readonly Figure[]): readonly unknown[] =>
  figures.map(({ name, value, kind }) => [name, value, kind])

describe('bench / turns', () => {
  it('lets the sides alternate, the baseline first, and never both at once', async () => {
    const happened: string[] = []
    const side =
      (name: string) =>
      async (round: number): Promise<string> => {
        happened.push(`${name} begins`)
        await new Promise((resolve) => setImmediate(resolve))
        happened.push(`${name} ends`)
        return `${name} ${round}`
      }
    const turns = await inTurns(2, { ours: side('ours'), baseline: side('baseline') })
    const oneRound = ['baseline begins', 'baseline ends', 'ours begins', 'ours ends']
    deepEqual(happened, [...oneRound, ...oneRound])
    deepEqual(turns, [
      { ours: 'ours 0', baseline: 'baseline 0' },
      { ours: 'ours 1', baseline: 'baseline 1' },
    ])
    deepEqual(pick(turns, ({ length }) => length)[0], { ours: 6, baseline: 10 })
  })

  it('takes the ratio within each round, so a machine that slows down does not change it', () => {
    const turns = [
      { ours: 2, baseline: 1 },
      { ours: 6, baseline: 1 },
      { ours: 6, baseline: 3 },
    ]
    deepEqual(medians(turns), { ours: 6, baseline: 1 })
    equal(medianRatio(turns), 2)
  })

  it('has no ratio if a round was not measured', () => {
    const good = { ours: 2, baseline: 1 }
    equal(medianRatio([good, good, { ours: Number.NaN, baseline: 1 }]), Number.NaN)
    equal(medianRatio([good, good, { ours: 1, baseline: 0 }]), Number.NaN)
    equal(medianRatio([]), Number.NaN)
  })

  it('shows both sides, and judges their ratio alone', () => {
    const figures = compared({ name: 'save', unit: 's', baseline: 'raw', limit: { atMost: 3 } }, [
      { ours: 8, baseline: 2 },
    ])
    deepEqual(brief(figures), [
      ['save', 8, 'none'],
      ['save: raw', 2, 'none'],
      ['save: ratio to raw', 4, 'ratio'],
    ])
    deepEqual(figures.map(missed), [false, false, true])
  })

  it('divides a processor time by that of the reference', () => {
    deepEqual(brief(referenced('x', { result: 10, referenceMs: 4 }, 3)), [
      ['x', 10, 'none'],
      ['x: ratio to the reference', 2.5, 'ratio'],
    ])
  })
})

describe('bench / api / bounds', () => {
  it('judges a ratio by the baseline that it is to', () => {
    const row = { key: 'get', name: 'GET', unit: '/s', turns: [{ ours: 1, baseline: 1 }] } as const
    equal(figuresOfRow(row, 'kubernetes', 'Kubernetes').some(missed), true)
    equal(figuresOfRow(row, 'plain', 'a plain server').some(missed), false)
  })

  it('gives a ratio its goal, which fails no run', () => {
    const row = { key: 'watch1000', name: 'watch', unit: 'ms', turns: [{ ours: 3, baseline: 2 }] } as const
    const figures = figuresOfRow(row, 'kubernetes', 'K')
    deepEqual(figures.at(-1)?.goal, { atMost: 1, isMet: false })
    equal(figures.some(missed), false)
    equal(figuresOfRow(row, 'plain', 'P').at(-1)?.goal, undefined)
  })

  it("counts Shoal's memory, and only shows that of the baseline", () => {
    const row = { key: 'memory', name: 'resident', unit: 'MiB', turns: [{ ours: 300, baseline: 900 }] } as const
    deepEqual(brief(figuresOfRow(row, 'kubernetes', 'K')), [
      ['resident', 300, 'count'],
      ['resident: K', 900, 'none'],
    ])
    deepEqual(brief(figuresOfRow({ ...row, key: undefined }, 'kubernetes', 'K')), [
      ['resident', 300, 'none'],
      ['resident: K', 900, 'none'],
    ])
  })
})

describe('bench / idle / figures', () => {
  const peers = (...percents: readonly number[]): readonly IdleCost[] =>
    percents.map((cpuPercent, at) => ({
      name: `peer-${at}`,
      residentMiB: 150,
      cpuPercent,
      sentKilobytesPerSecond: 0.4,
    }))
  const ratios = (figures: readonly Figure[]): readonly number[] =>
    figures.filter(({ kind }) => kind === 'ratio').map(({ value }) => value)

  it('judges the processor time of each of three peers, and the mean of more', () => {
    deepEqual(ratios(idleFigures(peers(0.5, 0.5, 1), 5)), [1, 1, 2])
    deepEqual(ratios(idleFigures(peers(0.5, 0.5, 0.5, 2.5), 5)), [2])
  })

  it('lets only the leader of many peers miss the goal for traffic', () => {
    const sending = (count: number, leader: string): readonly Figure[] => {
      const [first, ...others] = peers(...Array.from({ length: count }, () => 0.5))
      return idleFigures([{ ...required(first, 'a peer'), sentKilobytesPerSecond: 18 }, ...others], 5, leader)
    }
    deepEqual(
      [sending(24, 'peer-0'), sending(24, 'peer-1'), sending(3, 'peer-0')].map((figures) => figures.some(missed)),
      [false, true, true],
    )
    deepEqual(
      sending(24, 'peer-0').flatMap(({ goal }) => goal ?? []),
      [{ atMost: 1.5, isMet: false }],
    )
  })
})
