// A volume whose disk goes back in time, alone or with the whole cluster, must not push out its newer copies.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { cpSync, existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { timestamp } from '../../../../node/base/clock.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { persistentVolumes } from '../../../../node/client/resource-types.ts'
import { Sweeper } from '../../../../node/copies/controller/sweeper.ts'
import { copyDamaged, holderFailed, holderFull, resticFailed } from '../../../../node/copies/errors.ts'
import { cutBackFromTries, keptLast, pruneAtSnapshots } from '../../../../node/copies/limits.ts'
import { assignmentAnnotation } from '../../../../node/copies/model/assignment.ts'
import { ownCopiesOf } from '../../../../node/copies/model/copies.ts'
import { keySecretName } from '../../../../node/copies/model/names.ts'
import { recordAnnotation } from '../../../../node/copies/model/record.ts'
import { choiceWords, instantsOf } from '../../../../node/copies/model/replacing/choices.ts'
import {
  copiesBeforeRollbacks,
  copyBeforeRollback,
  isRollbackOpen,
  isUnknownTime,
  keptAfterRollbackMs,
  rememberedTimes,
  rollbackAccepted,
  withTime,
} from '../../../../node/copies/model/rollback.ts'
import { straysOf } from '../../../../node/copies/model/strays.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { Copier } from '../../../../node/copies/rounds/copier.ts'
import { readMark, removeStaleMarks, writeMark } from '../../../../node/copies/rounds/marks.ts'
import { isSetBack } from '../../../../node/copies/rounds/rollback.ts'
import type { Learnt } from '../../../../node/copies/rounds/types.ts'
import { copyFindings, volumeStatusOf } from '../../../../node/why/volumes/overview.ts'
import { rollbackCauses } from '../../../../node/why/volumes/rollback.ts'
import { CopiesBench } from '../../../support/copies/bench.ts'
import { dayMs, makeAssignment, testKey } from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'
import { MemoryHolder } from '../memory-holder.ts'
import { type Circumstances, scriptedRound } from './scripted-round.ts'

/** After so many rounds, earlier copies of the same hour are thinned out and pruned. */
const many = keptLast + pruneAtSnapshots + 2

describe('copies / rounds / rollback', () => {
  let bench: CopiesBench
  let holders: { readonly b: MemoryHolder; readonly c: MemoryHolder }
  let learnt: Map<string, Learnt>
  let calls: string[]

  async function rounds(count: number, circumstances: Circumstances = {}): Promise<void> {
    calls = []
    const abort = new AbortController()
    for (let done = 0; done < count; done++)
      await scriptedRound({ bench, holders, learnt, abort, calls }, circumstances)
  }

  const nowMs = (): number => bench.api.clock.wallMs()
  const marks = (): string => join(bench.directory, 'volumes', '.copied')
  const spared = (): string[] => ownCopiesOf(bench.volume).flatMap(({ id, setBackAt }) => (setBackAt ? id : []))
  const isStored = (id: string): boolean => holders.b.files.keys().some((path) => path.endsWith(`snapshots/${id}`))
  const reasons = (): (string | undefined)[] => bench.events.map((event) => event.split(':')[0])
  const annotate = (annotations: { readonly [name: string]: string | null }): Promise<unknown> =>
    bench.deps.client.resource(persistentVolumes).patch('v', undefined, { metadata: { annotations } })

  /** Takes a snapshot, and answers the ways to go back to it. */
  function snapshot() {
    const saved = join(bench.directory, 'snapshot')
    const record = bench.volume.metadata.annotations?.[recordAnnotation] ?? null
    mkdirSync(marks(), { recursive: true })
    cpSync(marks(), saved, { recursive: true })
    function disk(): void {
      rmSync(marks(), { recursive: true })
      cpSync(saved, marks(), { recursive: true })
      learnt = new Map()
    }
    async function cluster(): Promise<void> {
      disk()
      await annotate({ [recordAnnotation]: record })
    }
    return { disk, cluster }
  }

  /** Answers the newest of the copies that are taken between the snapshot and the rollback. */
  async function setBack(what: 'disk' | 'cluster', between = 2): Promise<string> {
    const back = snapshot()
    await rounds(between)
    const { id } = bench.newest
    await back[what]()
    return id
  }

  beforeEach(() => {
    bench = new CopiesBench()
    holders = { b: new MemoryHolder(), c: new MemoryHolder() }
    learnt = new Map()
  })
  afterEach(() => bench.remove())

  for (const what of ['disk', 'cluster'] as const) {
    for (const before of [0, 1]) {
      it(`keeps the newer copies for 30 days if the ${what} goes back to a time with ${before} copies`, async () => {
        await rounds(before)
        const newer = await setBack(what)
        await rounds(many)
        deepEqual([spared().length, isStored(newer), reasons()], [2, true, ['VolumeSetBack']])
        const { id, bytes, isPartial } = copyBeforeRollback(bench.volume, nowMs()) ?? {}
        deepEqual([id, bytes, isPartial], [newer, 1000, undefined])
        equal(bench.newest.setBackAt, undefined)
        await rounds(1, { laterMs: keptAfterRollbackMs - dayMs })
        ok(isStored(newer))
        await rounds(1, { laterMs: dayMs })
        learnt = new Map()
        await rounds(1)
        deepEqual([spared(), isStored(newer), reasons()], [[], false, ['VolumeSetBack']])
      })
    }
  }

  for (const alone of [3, rememberedTimes + 3]) {
    it(`keeps the newer copies if their side of a fork is kept after ${alone} rounds of the other`, async () => {
      await rounds(1)
      const back = snapshot()
      await rounds(2)
      const newer = bench.newest.id
      const record = bench.volume.metadata.annotations?.[recordAnnotation] ?? null
      await back.cluster()
      await rounds(alone)
      await annotate({ [recordAnnotation]: record })
      learnt = new Map()
      await rounds(many)
      deepEqual([copyBeforeRollback(bench.volume, nowMs())?.id, isStored(newer)], [newer, true])
    })
  }

  describe('with a repository that the record has forgotten', () => {
    const away = holderFailed.make({ reason: 'b is gone' })

    async function sweep(assigned: readonly string[]): Promise<void> {
      await annotate({ [assignmentAnnotation]: storedText(makeAssignment({ holders: assigned })) })
      const keys = [{ metadata: { name: keySecretName(testKey) } }]
      const sweeper = new Sweeper({
        client: bench.deps.client,
        clock: bench.api.clock,
        logger: silentLogger,
        holders: async () => ({ filesOf: async (name) => (name === 'b' ? holders.b : holders.c) }),
        view: () => ({ cluster: 'ours', keys, volumes: [bench.volume], nodes: [], nowMs: nowMs() }),
      })
      await sweeper.sweep(['b', 'c'], new AbortController().signal)
    }

    for (const holder of ['b', 'c']) {
      for (const alone of [2, rememberedTimes + 3]) {
        it(`gets its copies back after ${alone} rounds to ${holder}`, async () => {
          const newer = await setBack('cluster')
          const now = { holders: [holder] }
          // The first round does not reach its holder, so the next begins a repository under another name.
          await annotate({ [recordAnnotation]: storedText({ round: 1, droppedSince: 1 }) })
          await rounds(alone, now)
          const { repository } = bench.newest
          await sweep([holder])
          await rounds(1, { ...now, on: { 'b snapshots': away } })
          await sweep([holder])
          await rounds(many, now)
          await sweep([holder])
          deepEqual([copyBeforeRollback(bench.volume, nowMs())?.id, isStored(newer)], [newer, true])
          deepEqual([bench.newest.repository, straysOf(bench.volume)], [repository, []])
        })
      }
    }

    it('tells it from one of the same name at another holder', async () => {
      const newer = await setBack('cluster')
      await rounds(1, { holders: ['c'] })
      await sweep(['c'])
      await rounds(1, { holders: ['c'] })
      equal(copyBeforeRollback(bench.volume, nowMs())?.id, newer)
    })

    it('removes it only after it was found to have nothing new', async () => {
      await rounds(1)
      await annotate({ [recordAnnotation]: storedText({ round: 1, droppedSince: 1 }) })
      await rounds(1)
      await sweep(['b'])
      equal((await holders.b.repositories()).length, 2)
      await rounds(1)
      await sweep(['b'])
      deepEqual([await holders.b.repositories(), reasons()], [[bench.newest.repository], []])
    })
  })

  it('finds the newer copies at a holder that was replaced meanwhile', async () => {
    await rounds(1)
    const newer = await setBack('cluster')
    await rounds(1, { holders: ['c'] })
    equal(copyBeforeRollback(bench.volume, nowMs())?.id, newer)
  })

  it('names the loss of each of two rollbacks', async () => {
    await rounds(1)
    const back = snapshot()
    const lost: string[] = []
    for (let time = 0; time < 2; time++) {
      await rounds(2)
      lost.push(bench.newest.id)
      back.disk()
    }
    await rounds(many)
    await rounds(cutBackFromTries + 3, { on: { 'b backup': holderFull.make({ reason: 'no room' }) } })
    const [cause] = rollbackCauses(bench.volume, nowMs())
    match(cause?.cause ?? '', /set back 2 times/)
    match(cause?.remedy ?? '', new RegExp(`--from ${lost[0]}.*--from ${lost[1]}`))
    const instant = instantsOf(bench.volume).find(({ id }) => id === lost[1])
    ok(instant !== undefined)
    match(choiceWords({ kind: 'copy', instant }, bench.volume, nowMs()).join(), new RegExp(`lacks data .* ${lost[0]}`))
    await annotate({ [rollbackAccepted]: /accepted=([^`]+)/.exec(cause?.remedy ?? '')?.[1] ?? '' })
    deepEqual(rollbackCauses(bench.volume, nowMs()), [])
  })

  it('tells by the rounds what a disk has lost, if the record has no time of its mark', async () => {
    await rounds(1)
    const newer = await setBack('disk')
    const { markedAt: _time, ...record } = JSON.parse(bench.volume.metadata.annotations?.[recordAnnotation] ?? '')
    await annotate({ [recordAnnotation]: JSON.stringify(record) })
    await rounds(1)
    deepEqual([spared().length, copyBeforeRollback(bench.volume, nowMs())?.id], [2, newer])
  })

  it('does not take a second rollback of the cluster for the first', async () => {
    await rounds(1)
    await setBack('cluster')
    await rounds(1)
    await setBack('cluster')
    await rounds(1)
    equal(copiesBeforeRollbacks(bench.volume, nowMs()).length, 2)
  })

  it('counts a rollback once that two holders show at different times', async () => {
    const both = { holders: ['b', 'c'] }
    await rounds(1, both)
    const back = snapshot()
    await rounds(2, both)
    await back.cluster()
    await rounds(1, { ...both, on: { 'c snapshots': holderFailed.make({ reason: 'c is gone' }) } })
    await rounds(1, both)
    deepEqual([spared().length, copiesBeforeRollbacks(bench.volume, nowMs()).length], [4, 1])
  })

  it('takes no copies that the other history has pruned for damage, and drops none that are left', async () => {
    await rounds(1)
    const newer = await setBack('cluster', many)
    const left = (await holders.b.list(`${testKey}-1-0`, 'snapshots')).length
    await rounds(1)
    deepEqual([reasons(), spared().length, spared()[0]], [['VolumeSetBack'], left, newer])
    ok(ownCopiesOf(bench.volume).every(({ id }) => isStored(id)))
  })

  it('adds to the record only what it lacks, and prefers a copy that is not damaged', async () => {
    const both = { holders: ['b', 'c'] }
    await rounds(1, both)
    const first = bench.newest.id
    await writeMark(bench.deps.volumesDirectory, 'v', { key: testKey, round: 1, times: [] })
    await annotate({ [recordAnnotation]: storedText({ ...bench.record, markedAt: undefined }) })
    const back = snapshot()
    await rounds(1, both)
    await back.cluster()
    await rounds(1, { ...both, on: { 'c check': copyDamaged.make({ reason: 'a pack is missing' }) } })
    const [atB] = bench.record.repositories
    deepEqual([atB?.snapshots.length, atB?.snapshots[0]?.id, spared().length], [3, first, 2])
    equal(copyBeforeRollback(bench.volume, nowMs())?.holder, 'b')
  })

  it('takes the copies of a backup with exclusions for partial, and prefers a whole one', async () => {
    await rounds(1, { holders: ['b', 'c'] })
    const back = snapshot()
    await rounds(1, { holders: ['b', 'c'] })
    await back.cluster()
    const requests = [
      { by: 'backup', id: '1', to: 'c', exclude: ['cache'] },
      { by: 'move', id: '1', to: 'b' },
    ]
    await rounds(1, { holders: ['b', 'c'], requests })
    const adopted = bench.record.repositories.map(({ snapshots }) => snapshots.find(({ setBackAt }) => setBackAt))
    deepEqual(
      adopted.map((one) => one?.isPartial),
      [undefined, true],
    )
    equal(copyBeforeRollback(bench.volume, nowMs())?.holder, 'b')
  })

  it('tells the owner how to get the copy back, until they accept this rollback', async () => {
    await rounds(1)
    const newer = await setBack('disk')
    await rounds(1)
    const [cause] = rollbackCauses(bench.volume, nowMs())
    match(cause?.remedy ?? '', new RegExp(`shoal volume recover \\S+ --from ${newer}`))
    equal(copyFindings({ used: [volumeStatusOf(bench.volume, [], nowMs())] })[0]?.code, 'volume-set-back')
    const warnings = instantsOf(bench.volume).map((instant) =>
      choiceWords({ kind: 'copy', instant }, bench.volume, nowMs()).join().includes('was set back'),
    )
    deepEqual(warnings, [true, false, false, true])
    await annotate({ [rollbackAccepted]: timestamp(nowMs() - 1000) })
    equal(rollbackCauses(bench.volume, nowMs()).length, 1)
    await annotate({ [rollbackAccepted]: /accepted=([^`]+)/.exec(cause?.remedy ?? '')?.[1] ?? '' })
    deepEqual(rollbackCauses(bench.volume, nowMs()), [])
    await rounds(many)
    equal(isStored(newer), false)
  })

  it('notices it without waiting for the next copy', async () => {
    await rounds(1)
    equal(await isSetBack(bench.deps.volumesDirectory, { volume: bench.volume, assignment: makeAssignment() }), false)
    const newer = await setBack('disk', 1)
    const copier = new Copier({ ...bench.deps, self: 'a', volumes: { get: () => bench.volume, list: () => [] } })
    copier.consider(bench.volume)
    await eventually('the record', () => spared().length > 0).finally(() => copier.stop())
    deepEqual([spared(), bench.newest.id], [[newer], newer])
  })

  it('keeps the last one at a full holder, and in a repository that is replaced', async () => {
    await rounds(1)
    const newer = await setBack('disk', 1)
    await rounds(keptLast + 1)
    await rounds(cutBackFromTries + 1, { on: { 'b backup': holderFull.make({ reason: 'no room' }) } })
    await rounds(1, { holders: ['c'] })
    await rounds(1, { holders: ['c'], laterMs: 7 * dayMs })
    deepEqual([spared(), isStored(newer)], [[newer], true])
  })

  it('a round that is set back with its memory overwrites no newer record', async () => {
    await rounds(1)
    const newer = storedText({ ...bench.record, round: bench.record.round + 2 })
    const on = { 'b backup': () => void annotate({ [recordAnnotation]: newer }) }
    await rejects(rounds(1, { on }), /newer than this round/)
    equal(bench.volume.metadata.annotations?.[recordAnnotation], newer)
  })

  it('nor does it prune what has appeared at the holder, which the next round finds', async () => {
    await rounds(keptLast + 1)
    const id = 'f'.repeat(12)
    function appear(): void {
      holders.b.files.set(`${bench.newest.repository}/snapshots/${id}`, 1)
      holders.b.times.set(id, timestamp(nowMs() - 1000))
    }
    await rounds(1, { laterMs: dayMs, on: { 'b backup': appear } })
    ok(calls.includes('b prune'))
    await rounds(1)
    deepEqual(spared(), [id])
  })

  it('replaces a repository whose snapshots cannot be listed only if it is damaged', async () => {
    await rounds(1)
    await setBack('cluster')
    const failing = { 'b snapshots': resticFailed.make({ status: 1, reason: 'out of memory' }) }
    await rounds(1, { on: failing })
    deepEqual([reasons(), calls.includes('b backup')], [['CopyFailed'], false])
    await rounds(1, { on: { 'b snapshots': holderFailed.make({ reason: 'out of memory' }) } })
    equal(calls.includes('b check'), false)
    await rounds(1, { on: { ...failing, 'b check': copyDamaged.make({ reason: 'a pack is missing' }) } })
    equal(reasons()[1], 'CopyDamaged')
  })

  it('makes a new copy at a holder that was set back', async () => {
    await rounds(1)
    const files = new Map(holders.b.files)
    await rounds(1)
    holders.b.files.clear()
    for (const [path, size] of files) holders.b.files.set(path, size)
    await rounds(1)
    deepEqual([reasons(), spared()], [['CopyDamaged'], []])
    ok(ownCopiesOf(bench.volume).every(({ id }) => isStored(id)))
  })

  describe('sees no rollback', () => {
    async function checkQuiet(): Promise<void> {
      await rounds(keptLast + 2)
      learnt = new Map()
      await rounds(2)
      deepEqual([spared(), reasons().includes('VolumeSetBack')], [[], false])
    }

    it('in a snapshot that was saved and never recorded', async () => {
      await rounds(1)
      await rounds(1, { on: { 'b backup': resticFailed.make({ status: 137, reason: 'killed' }) } })
      await checkQuiet()
    })

    it('in the copies of an earlier release, even with times in the future', async () => {
      await rounds(1, { laterMs: dayMs })
      await rounds(keptLast + 1)
      const repositories = bench.record.repositories.map((one) => ({ ...one, knownUntil: undefined }))
      await annotate({ [recordAnnotation]: storedText({ ...bench.record, marked: undefined, repositories }) })
      rmSync(marks(), { recursive: true })
      bench.api.clock.jump(-dayMs)
      learnt = new Map()
      await checkQuiet()
    })

    it('on a disk that has no room for the mark', async () => {
      await rounds(1)
      for (let round = 0; round < 2; round++) {
        symlinkSync('/dev/full', join(marks(), 'v.new'))
        await rounds(1)
        rmSync(join(marks(), 'v.new'), { force: true })
      }
      deepEqual([bench.record.marked, bench.newest.round], [1, 3])
      await checkQuiet()
    })

    describe('if the daemon is killed after a snapshot that no mark names', () => {
      async function killedRound(): Promise<void> {
        const abort = new AbortController()
        function kill(): void {
          abort.abort()
          abort.signal.throwIfAborted()
        }
        const round = scriptedRound({ bench, holders, learnt, abort, calls: [] }, { on: { 'b backup': kill } })
        await rejects(round, { name: 'AbortError' })
        learnt = new Map()
      }

      it('because the volume had no folder yet', async () => {
        rmSync(bench.folder, { recursive: true })
        await killedRound()
        mkdirSync(bench.folder)
        await checkQuiet()
      })

      it('because the disk had no room', async () => {
        await rounds(1)
        symlinkSync('/dev/full', join(marks(), 'v.new'))
        await killedRound()
        rmSync(join(marks(), 'v.new'), { force: true })
        await checkQuiet()
      })
    })

    it('on a disk that is not mounted, to which it writes nothing', async () => {
      await rounds(1, { bytes: 0 })
      rmSync(join(bench.directory, 'volumes'), { recursive: true })
      await checkQuiet()
      equal(existsSync(marks()), false)
    })

    it('in a host folder, which has no mark', async () => {
      const hostPath = import.meta.dirname
      const back = snapshot()
      let recordedRound: number | undefined
      await rounds(1, { hostPath, on: { 'b backup': () => void (recordedRound = bench.record.round) } })
      deepEqual([existsSync(join(marks(), 'v')), recordedRound], [false, 0])
      await back.cluster()
      await rounds(1, { hostPath })
      deepEqual([spared(), reasons()], [[], []])
    })

    it('and runs no restic to find that out', async () => {
      await rounds(many, { on: { 'b snapshots': () => undefined } })
      equal(calls.includes('b snapshots'), false)
    })
  })

  it('ignores the mark of an earlier key, which counted other rounds', async () => {
    const { volumesDirectory } = bench.deps
    await writeMark(volumesDirectory, 'v', { key: 'earlier', round: 9, times: [] })
    equal((await readMark(volumesDirectory, 'v', testKey))?.round, 0)
  })

  it('removes a mark only with its folder', async () => {
    await rounds(1)
    await removeStaleMarks(bench.deps.volumesDirectory)
    ok(existsSync(join(marks(), 'v')))
    rmSync(bench.folder, { recursive: true })
    await removeStaleMarks(bench.deps.volumesDirectory)
    equal(existsSync(join(marks(), 'v')), false)
  })

  it('counts a rollback for 30 days', () => {
    const isOpen = (afterMs: number): boolean => isRollbackOpen(timestamp(dayMs), undefined, dayMs + afterMs)
    deepEqual([isOpen(30 * dayMs - 1), isOpen(30 * dayMs)], [true, false])
  })

  it('takes no time for unknown that may have been forgotten', () => {
    const at = (second: number): string => timestamp(second * 1000)
    const times = Array.from({ length: rememberedTimes + 1 }, (_, n) => at(2 * n + 2)).reduce(withTime, [])
    const unknown = [2, 3, 4, 5, 6, 99].map((second) => isUnknownTime(times, at(second)))
    deepEqual(unknown, [false, false, false, true, false, true])
    ok(isUnknownTime(times.slice(1), at(2)))
  })
})
