// The stored history: its format, its bounds, and that all peers merge it to the same.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { historyFile } from '../../../node/notify/history-file.ts'
import { emptyHistory, type History, type Incident, merged } from '../../../node/notify/model/history.ts'
import { historyMs } from '../../../node/notify/model/limits.ts'
import { newIncident } from '../../../node/notify/model/tracking.ts'
import { answerFrameBytes } from '../../../node/peer/limits.ts'
import { crashOf } from '../../support/notify/fixtures.ts'

const version1 =
  '{"version":1,"incidents":[{"problem":{"key":"Node//b/","kind":"Node","namespace":"","name":"b","cause":"Off",' +
  '"remedy":"On","affects":["Service a/b"],"isEffect":false},"fromMs":1,"toMs":9,"relapses":2,"pausedMs":3,' +
  '"holdMs":4,"changedMs":9,"told":["x"],"toldResolved":["y"]}],"deliveries":[{"receiver":"x","atMs":5,"failure":"no"}]}'

const ended = (name: string, fromMs: number, toMs: number): Incident => ({
  ...newIncident(crashOf(name), fromMs),
  toMs,
})
const historyOf = (incidents: readonly Incident[]): History => merged(emptyHistory, { incidents }, 1e7)

describe('notify / history', () => {
  it('reads and writes version 1, and takes a damaged file for none', async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-problems-'))
    const path = join(folder.path, 'problems.json')
    const file = historyFile(path)
    equal(await file.load(), undefined)
    writeFileSync(path, version1)
    const { history = emptyHistory } = (await file.load()) ?? {}
    await file.save(history, 60_000)
    await file.save(history, 120_000)
    equal(readFileSync(path, 'utf8'), version1)
    equal((await file.load())?.aliveMs, 120_000)
    writeFileSync(path, version1.slice(0, 50))
    equal(await file.load(), undefined)
  })

  it('two peers that exchange their copies end with the same', async () => {
    const incident = fc
      .tuple(fc.constantFrom('a', 'b'), fc.nat(20), fc.nat(5), fc.subarray(['x', 'y']))
      .map(([name, fromMs, length, told]) => ({
        ...newIncident(crashOf(name), fromMs),
        toMs: length === 0 ? undefined : fromMs + length,
        changedMs: fromMs + length,
        told,
      }))
    const history = fc.array(incident, { maxLength: 4 }).map(historyOf)
    const property = fc.property(history, history, (one, other) => {
      const both = merged(one, other, 1e7)
      deepEqual(merged(other, one, 1e7), both)
      deepEqual(merged(other, both, 1e7), both)
    })
    await fc.assert(property, { seed: 59, numRuns: 300 })
  })

  it('forgets short problems first, old ones after 30 days, and open ones never', () => {
    const kept = [newIncident(crashOf('open'), 0), ended('long', 1, 600_000)]
    const short = Array.from({ length: 4_000 }, (_, index) => ended(`short-${index}`, 700_000, 740_000))
    const history = historyOf([...short, ...kept])
    deepEqual(history.incidents.slice(0, 2), kept)
    ok(JSON.stringify(history).length < answerFrameBytes)
    deepEqual(merged(history, {}, historyMs + 740_000).incidents, kept.slice(0, 1))
  })
})
