// What a round makes sure of before it records a copy, and before it removes one.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { persistentVolumes } from '../../../../node/client/resource-types.ts'
import { copyDamaged, holderFailed, holderFull, resticFailed } from '../../../../node/copies/errors.ts'
import {
  cutBackFromTries,
  cutBackSnapshots,
  keptLast,
  pruneAtSnapshots,
  slowReadMs,
  unreadableChecks,
} from '../../../../node/copies/limits.ts'
import type { ReadOutcome } from '../../../../node/copies/reading/plan.ts'
import { copyHealthOf } from '../../../../node/why/volumes/copy-health.ts'
import { InstantGroup } from '../../../../node/kubelet/volumes/instant/group.ts'
import type { Learnt } from '../../../../node/copies/rounds/types.ts'
import { ownCopiesOf } from '../../../../node/copies/model/copies.ts'
import { type CopyRequest, requesting } from '../../../../node/copies/model/requests.ts'
import { MemoryHolder } from '../memory-holder.ts'
import { CopiesBench } from '../../../support/copies/bench.ts'
import { dayMs, minuteMs, testKey } from '../../../support/copies/fixtures.ts'
import { type Circumstances, scriptedRound } from './scripted-round.ts'

const damaged = copyDamaged.make({ reason: 'a pack is missing' })
const unreachable = holderFailed.make({ reason: 'no answer' })
const full = holderFull.make({ reason: 'no room' })
const move: CopyRequest = { by: 'move', id: '1', to: 'b' }

describe('copies / rounds / guards', () => {
  let bench: CopiesBench
  let holders: { readonly b: MemoryHolder; readonly c: MemoryHolder }
  let learnt: Map<string, Learnt>
  let abort: AbortController
  /** What the last round did, in order. */
  let calls: string[]

  function round(circumstances: Circumstances = {}): Promise<void> {
    calls = []
    return scriptedRound({ bench, holders, learnt, abort, calls }, circumstances)
  }

  async function rounds(count: number, circumstances: Circumstances = {}): Promise<void> {
    for (let done = 0; done < count; done++) await round(circumstances)
  }

  const recorded = (): string[] =>
    ownCopiesOf(bench.volume)
      .map(({ id }) => id)
      .sort()
  const stored = async (): Promise<string[]> =>
    (await holders.b.list(bench.newest.repository, 'snapshots')).map(({ name }) => name)
  const failures = (): string[] => bench.record.failures.map(({ holder, kind }) => `${holder} ${kind}`)
  const damages = (): (string | undefined)[] => bench.record.repositories.map(({ damage }) => damage)
  const reasons = (): (string | undefined)[] => bench.events.map((event) => event.split(':')[0])
  const ask = (request: CopyRequest): Promise<unknown> =>
    bench.deps.client
      .resource(persistentVolumes)
      .patch('v', undefined, { metadata: { annotations: requesting(request) } })

  beforeEach(() => {
    bench = new CopiesBench()
    holders = { b: new MemoryHolder(), c: new MemoryHolder() }
    learnt = new Map()
    abort = new AbortController()
  })
  afterEach(() => bench.remove())

  describe('trial reads', () => {
    const read: ReadOutcome = { kind: 'read', by: 'b' }
    const unreached: ReadOutcome = { kind: 'unreached', by: 'b', reason: 'gone' }
    const health = (): ReturnType<typeof copyHealthOf> => copyHealthOf(bench.volume, bench.api.clock.wallMs())

    it('counts a copy as good only while another machine can read it', async () => {
      await round({ read: unreached })
      equal(health()?.newest, undefined)
      await round({ read })
      deepEqual(bench.record.repositories[0]?.lastRead, { by: 'b', at: bench.newest.at, snapshot: bench.newest.id })
      await round({ read: unreached })
      deepEqual([health()?.newest, health()?.problems], [bench.newest, []])
      await round({ read: { kind: 'failed', by: 'b', reason: 'no restic' }, laterMs: dayMs })
      deepEqual(health()?.problems, ['the copy that b holds does not count: b cannot read it: no restic'])
      equal(health()?.isOverdue, true)
    })

    it('records a copy during a slow read, so that it can be recovered, but not yet as a good one', async () => {
      const seen: (readonly [number, boolean])[] = []
      const readIn = (durationMs: number) => async (): Promise<ReadOutcome> => {
        await nextTurn()
        bench.api.clock.advance(durationMs)
        for (let turn = 0; turn < 20; turn++) await nextTurn()
        seen.push([recorded().length, health()?.newest !== undefined])
        return read
      }
      for (const durationMs of [slowReadMs, 0, slowReadMs]) await round({ read: readIn(durationMs) })
      deepEqual(seen, [
        [1, false],
        [1, true],
        [3, true],
      ])
    })

    it('reads over the network once a day, and neither for a move nor without a new copy', async () => {
      async function isRead(circumstances: Circumstances): Promise<boolean> {
        await round({ read: { kind: 'read', by: 'c' }, ...circumstances })
        return calls.includes('trial read')
      }
      equal(await isRead({ requests: [move] }), false)
      equal(await isRead({ on: { 'b backup': unreachable } }), false)
      equal(await isRead({}), true)
      equal(await isRead({}), false)
      equal(await isRead({ laterMs: dayMs }), true)
      equal(await isRead({ holders: ['place:p'], requests: [{ by: 'backup', id: '1', to: 'place:p' }] }), true)
    })
  })

  describe('trial restores', () => {
    const health = (): ReturnType<typeof copyHealthOf> => copyHealthOf(bench.volume, bench.api.clock.wallMs())
    async function tried(laterMs: number, circumstances: Circumstances = {}): Promise<string> {
      await round({ trial: 'all', laterMs, ...circumstances })
      return calls.filter((call) => call.endsWith(' trial')).join()
    }

    it('tries one holder in a round, soon after its first copy and then weekly', async () => {
      const seen: string[] = []
      for (const laterMs of [0, 10 * minuteMs, minuteMs, 6 * dayMs, dayMs])
        seen.push(await tried(laterMs, { holders: ['b', 'c'], trial: 'part' }))
      deepEqual(seen, ['', 'b trial', 'c trial', '', 'b trial'])
      deepEqual(health()?.trial, { ageMs: 0, isSample: true })
    })

    it('holds up no move, and tries no holder that got no copy', async () => {
      await round()
      equal(await tried(dayMs, { requests: [move] }), '')
      equal(await tried(dayMs, { on: { 'b backup': unreachable } }), '')
    })

    it('does not report a single failure, and passes no trial that got no data', async () => {
      await round()
      equal(await tried(10 * minuteMs, { on: { 'b trial': unreachable } }), 'b trial')
      deepEqual(health()?.problems, [])
      await tried(10 * minuteMs, { trial: 'nothing' })
      match(health()?.problems.join() ?? '', /no file arrived within 120 seconds/)
      equal(health()?.trial, undefined)
    })

    it('reports a failure until a trial passes, and backs off', async () => {
      await round()
      await rounds(2, { laterMs: 10 * minuteMs, trial: 'all', on: { 'b trial': unreachable } })
      equal(await tried(10 * minuteMs), '')
      deepEqual(health()?.problems, ['the copy that b holds failed its trial restore: no answer'])
      await tried(10 * minuteMs)
      deepEqual([health()?.problems, damages()], [[], [undefined]])
    })
  })

  describe('formats', () => {
    const formats = (): (number | undefined)[] => bench.record.repositories.map(({ format }) => format)

    it('replaces format 2 only if a machine needs that, and keeps its history for four weeks', async () => {
      holders.b.files.set(`${testKey}-1-0/config/`, 2)
      await round()
      deepEqual(formats(), [undefined])
      await round({ needsPortable: true })
      await round({ needsPortable: true, laterMs: 27 * dayMs })
      deepEqual([formats(), recorded().length, calls.includes('b format')], [[2, 1], 3, false])
      await round({ needsPortable: true, laterMs: 2 * dayMs })
      deepEqual(formats(), [1])
    })

    it('keeps a replaced repository for 90 days if it has the copy from before the volume shrank', async () => {
      holders.b.files.set(`${testKey}-1-0/config/`, 2)
      await round()
      await round({ bytes: 10 })
      const shrunk = { needsPortable: true, bytes: 10 } as const
      await round(shrunk)
      await round({ ...shrunk, laterMs: 89 * dayMs })
      deepEqual(formats(), [2, 1])
      await round({ ...shrunk, laterMs: 2 * dayMs })
      deepEqual(formats(), [1])
    })
  })

  describe('verifying', () => {
    it('records no copy whose snapshot has not arrived', async () => {
      await round({ on: { 'b backup': () => holders.b.lose('/snapshots/') } })
      deepEqual([recorded(), failures(), reasons()], [[], ['b holder'], ['CopyFailed']])
      await round()
      deepEqual([calls, failures()], [['b check', 'instant', 'b backup'], []])
    })

    it('records no copy if data was lost while it was taken, and marks the repository', async () => {
      await round()
      const before = recorded()
      await round({ on: { 'b backup': () => holders.b.lose('/data/'), 'b check': damaged } })
      deepEqual([recorded(), damages()], [before, [damaged.message]])
    })

    it('checks a repository after a restart and after a failure of restic, and not otherwise', async () => {
      await round()
      await round({ on: { 'b backup': unreachable } })
      await round({ on: { 'b backup': resticFailed.make({ status: 1, reason: 'odd' }) } })
      deepEqual([calls, failures()], [['instant', 'b backup'], ['b volume']])
      await round()
      equal(calls[0], 'b check')
      learnt.clear()
      await round()
      equal(calls[0], 'b check')
    })

    it('keeps what is left of a damaged repository, and begins a new one', async () => {
      await rounds(2)
      const [lost = '', left] = recorded()
      holders.b.lose(`/snapshots/${lost}`)
      await round()
      deepEqual(recorded(), [left, bench.newest.id])
      deepEqual(damages(), [`the snapshot ${lost} is gone`, undefined])
      equal((await holders.b.repositories()).length, 2)
    })

    it('does not remove a repository because it cannot be reached', async () => {
      await round()
      learnt.clear()
      await round({ on: { 'b check': unreachable } })
      deepEqual([calls, damages(), failures()], [['b check'], [undefined], ['b holder']])
      deepEqual(await stored(), recorded())
    })

    it('empties a broken repository that never had a copy', async () => {
      await round({ on: { 'b backup': unreachable } })
      holders.b.lose('/config/')
      await round()
      deepEqual([await stored(), reasons()], [recorded(), ['CopyFailed']])
    })

    it('takes a missing folder for an empty volume only if no copy has data', async () => {
      rmSync(bench.folder, { recursive: true })
      await round({ bytes: 0 })
      await round()
      deepEqual(failures(), [])
      await round()
      deepEqual([calls, failures()], [[], ['b volume']])
    })
  })

  describe('the copies of a move', () => {
    beforeEach(() => round({ holders: ['b', 'c'] }))

    it('waits for the Pods to stop before the last copy, and before no other', async () => {
      await round({ requests: [move, { by: 'other', id: '1', to: 'c', isLast: true, isStill: true }] })
      deepEqual(calls, ['instant', 'b backup'])
      await round({ requests: [{ ...move, isLast: true }] })
      deepEqual(calls, ['wait for Pods', 'instant', 'b backup'])
    })

    it('waits for them also if another holder gets a copy in that round', async () => {
      await round({ requests: [{ ...move, isLast: true }], holders: ['b', 'c'] })
      equal(calls[0], 'wait for Pods')
    })

    it('records no copy for two requests if one was withdrawn', async () => {
      const before = recorded()
      const standing = { ...move, isStill: true }
      await ask(standing)
      await round({ requests: [standing, { ...standing, by: 'other' }] })
      deepEqual(recorded(), before)
    })

    it('reads the folder itself while no Pod may have it, but only for who has asked', async () => {
      const requests = [{ ...move, isStill: true }]
      await ask({ ...move, isStill: true })
      await round({ requests })
      deepEqual([calls, bench.newest.tags], [['b backup'], ['move/1']])
      await round({ requests, holders: ['b', 'c'] })
      deepEqual(calls, ['instant', 'b backup', 'c backup'])
    })

    it('records no such copy if the request was withdrawn: Pods may have written', async () => {
      const before = recorded()
      await ask({ ...move, id: '2' })
      await round({ requests: [{ ...move, isStill: true }] })
      deepEqual(recorded(), before)
      match(bench.events.join(), /the request for this copy was withdrawn/)
    })
  })

  describe('an unchanged volume', () => {
    const fingerprint = 'same'
    beforeEach(() => round({ fingerprint }))

    it('is not copied again, and costs one write', async () => {
      const { at } = bench.newest
      const writes = bench.api.writes.length
      await round({ fingerprint })
      deepEqual([calls, recorded().length, bench.api.writes.length - writes], [[], 1, 1])
      ok(bench.newest.at > at)
    })

    it('is copied on request', async () => {
      await round({ fingerprint, requests: [move] })
      deepEqual(calls, ['instant', 'b backup'])
    })

    it('is copied if it has a hook, which may write', async () => {
      await round({ fingerprint, hook: { command: ['sync'], container: undefined } })
      deepEqual(calls, ['hook and instant', 'b backup'])
    })

    it('is copied if its last copy did not reach the record', async () => {
      bench.api.breakAfter(0)
      await rejects(round({ fingerprint: 'other' }))
      bench.api.repair()
      await round({ fingerprint: 'other' })
      deepEqual(calls, ['instant', 'b backup'])
    })
  })

  describe('reading in place', () => {
    it('builds on the last copy only if the volume still equals it once changes are tracked', async () => {
      await round({ fingerprint: 'same' })
      await round({ fingerprint: 'same', tracked: 'same', requests: [move] })
      deepEqual(calls, ['b reuse', 'instant', 'b backup'])
      await round({ fingerprint: 'same', tracked: 'other', requests: [move] })
      deepEqual(calls, ['b read', 'instant', 'b backup'])
    })

    it('builds on the copy of one holder while that of another is older', async () => {
      await round({ holders: ['b', 'c'] })
      await round({ fingerprint: 'same' })
      await round({ fingerprint: 'same', tracked: 'same', holders: ['b', 'c'], requests: [move] })
      deepEqual(calls.slice(0, 2), ['b reuse', 'c read'])
    })

    it('goes on without a holder that fails, and freezes no Pod if none is left', async () => {
      await round({ holders: ['b', 'c'] })
      await round({ holders: ['b', 'c'], tracked: '', on: { 'b read': unreachable } })
      deepEqual([calls, failures()], [['b read', 'c read', 'instant', 'c backup'], ['b holder']])
      await round({ tracked: '', on: { 'b read': damaged } })
      deepEqual([calls, failures(), damages().includes(damaged.message)], [['b read'], ['b holder'], true])
    })

    it('never takes a copy with exclusions for that of the unchanged volume', async () => {
      await round({ fingerprint: 'same', requests: [{ ...move, exclude: ['*.tmp'] }] })
      await round({ fingerprint: 'same' })
      deepEqual(calls, ['instant', 'b backup'])
    })

    it('trusts no fingerprint for a host folder', async () => {
      await rounds(2, { fingerprint: 'same', hostPath: import.meta.dirname })
      deepEqual(calls, ['instant', 'b backup'])
    })

    for (const hasChanged of [true, false]) {
      it(`takes ${hasChanged ? 'an' : 'no'} instant of an unchanged volume if its project does`, async () => {
        await round({ fingerprint: 'same' })
        const group = new InstantGroup(['v', 'other'])
        await Promise.all([group.isNeeded('other', hasChanged, abort.signal), round({ fingerprint: 'same', group })])
        equal(calls.includes('instant'), hasChanged)
      })
    }

    it('tells its project that it has changed, and holds up nobody afterwards', async () => {
      const group = new InstantGroup(['v', 'other'])
      const [isNeeded] = await Promise.all([group.isNeeded('other', false, abort.signal), round({ group })])
      ok(isNeeded)
      await group.reach('read', 'other', AbortSignal.timeout(100))
    })
  })

  describe('failures', () => {
    it('records the copies of other holders before a first copy begins', async () => {
      await round()
      let countMeanwhile = 0
      await round({ holders: ['c', 'b'], on: { 'c backup': () => (countMeanwhile = recorded().length) } })
      equal(countMeanwhile, 2)
    })

    it('blames only the holders that got no copy, and reports each reason once', async () => {
      await rounds(2, { holders: ['b', 'c'], on: { 'b backup': unreachable } })
      deepEqual([failures(), reasons(), bench.newest.holder], [['b holder'], ['CopyFailed'], 'c'])
      await round({ holders: ['b', 'c'], on: { release: new Error('busy') } })
      deepEqual(failures(), [])
      await round({ on: { instant: new Error('busy') } })
      deepEqual(failures(), ['b volume'])
    })

    for (const call of ['b backup', 'b read data']) {
      it(`blames nobody if it is aborted at "${call}"`, async () => {
        await round()
        function stop(): void {
          abort.abort()
          throw unreachable
        }
        await rejects(round({ laterMs: dayMs, on: { [call]: stop } }), { name: 'AbortError' })
        deepEqual(reasons(), [])
      })
    }

    it('says once that a volume has lost most of its data', async () => {
      await rounds(2)
      deepEqual(reasons(), [])
      await rounds(2, { bytes: 1 })
      deepEqual(reasons(), ['VolumeShrank'])
    })
  })

  describe('upkeep', () => {
    it('reads a part of the data for each day, and records that', async () => {
      await round()
      await round({ laterMs: dayMs, everyMs: 2 * dayMs })
      deepEqual(calls, ['instant', 'b backup', 'b read data', 'b read data'])
      equal(bench.record.repositories[0]?.checks, 2)
    })

    it('marks a repository whose data is wrong', async () => {
      await round()
      await round({ laterMs: dayMs, on: { 'b read data': damaged } })
      deepEqual(damages(), [damaged.message])
    })

    it('marks one that stays unreadable, unless the cause is on this machine', async () => {
      await round()
      await rounds(unreadableChecks, { laterMs: dayMs, on: { 'b read data': new Error('out of memory') } })
      await rounds(unreadableChecks - 1, { on: { 'b read data': unreachable } })
      deepEqual(damages(), [undefined])
      await round({ on: { 'b read data': unreachable } })
      deepEqual(damages(), ['it cannot be read: no answer'])
    })

    it('removes snapshots in batches, and only those that the stored record no longer names', async () => {
      await rounds(keptLast + pruneAtSnapshots - 1)
      equal((await stored()).length, keptLast + pruneAtSnapshots - 1)
      let recordedMeanwhile: string[] = []
      await round({ on: { 'b forget': () => (recordedMeanwhile = recorded()) } })
      deepEqual([await stored(), calls.at(-1)], [recordedMeanwhile, 'b prune'])
    })

    it('removes nothing while a copy is being restored, or after a failed copy', async () => {
      await rounds(keptLast + 1)
      await round({ laterMs: dayMs, pinned: [bench.newest.id] })
      equal(calls.at(-1), 'b read data')
      await round({ laterMs: dayMs, on: { 'b backup': unreachable } })
      equal(calls.at(-1), 'b backup')
    })

    it('prunes in place only if the holder has no room to do it otherwise', async () => {
      await rounds(keptLast + 1)
      await round({ laterMs: dayMs, on: { 'b prune': full } })
      equal(calls.at(-1), 'b prune in place')
      await round({ laterMs: dayMs, on: { 'b prune': unreachable } })
      deepEqual([calls.at(-1), reasons()], ['b prune', ['CopyNotMaintained']])
    })

    it('gives up old copies only at a holder that stays full', async () => {
      const count = keptLast + cutBackSnapshots
      await rounds(count, { laterMs: 60 * minuteMs })
      await rounds(cutBackFromTries - 1, { laterMs: dayMs, on: { 'b backup': full, 'b prune in place': full } })
      deepEqual([recorded().length, calls.slice(-3)], [count, ['b backup', 'b forget', 'b prune in place']])
      await round({ on: { 'b backup': full } })
      equal((await stored()).length, keptLast)
    })

    it('prunes a full holder that has no snapshot to forget', async () => {
      await round()
      await round({ on: { instant: full } })
      deepEqual(calls, ['instant', 'b prune in place'])
    })

    it('gives up no copy at a holder that stays unreachable', async () => {
      await rounds(keptLast + 1, { laterMs: 60 * minuteMs })
      await rounds(cutBackFromTries, { on: { 'b backup': unreachable } })
      equal(recorded().length, keptLast + 1)
    })

    it('removes the caches of repositories that the volume no longer has', async () => {
      await round()
      const caches = join(bench.directory, 'cache/v')
      for (const name of ['old', bench.newest.repository]) mkdirSync(join(caches, name), { recursive: true })
      await round()
      deepEqual(readdirSync(caches), [bench.newest.repository])
    })
  })
})
