// Which folders of deleted volumes are kept, and that none is removed which has come back.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../../node/base/logger.ts'
import { imageRemovalFromShare } from '../../../../../node/kubelet/limits.ts'
import { KeptFolders } from '../../../../../node/kubelet/volumes/kept/kept-folders.ts'
import { keptLeastMs, replacedKeptMs } from '../../../../../node/kubelet/volumes/kept/limits.ts'
import { beginRemoval, takeBack } from '../../../../../node/kubelet/volumes/kept/notes.ts'
import { isShort, unwanted } from '../../../../../node/kubelet/volumes/kept/plan.ts'
import { expireReplaced, keepReplaced, listReplaced } from '../../../../../node/kubelet/volumes/kept/replaced.ts'
import type { PersistentVolume } from '../../../../../node/objects/generated/core-v1.ts'
import {
  notKeptAnnotation,
  purgeAnnotation,
  purgeKeyOf,
  undeletedAnnotation,
} from '../../../../../node/objects/volumes/deleted.ts'
import { copiedVolume } from '../../../../support/copies/fixtures.ts'
import { makeVolume, reportingNode } from '../../../../support/volumes/volume-fixtures.ts'

describe('kubelet / volumes / kept / kept folders', () => {
  const volume = copiedVolume()
  let home: string
  let kept: KeptFolders
  let present: PersistentVolume | undefined
  let isUsed: boolean
  let nowMs = 0
  const state = (): string => `${existsSync(join(home, 'v')) ? 'there' : 'gone'}, ${kept.list().length} listed`

  function restart(): Promise<void> {
    kept = new KeptFolders(
      {
        clock: { wallMs: () => ++nowMs },
        logger: silentLogger,
        volume: () => present,
        isUsed: (name) => isUsed && name === 'v',
        sizeOf: () => 500,
      },
      home,
    )
    return kept.load()
  }

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), 'shoal-kept-'))
    present = undefined
    isUsed = false
    for (const name of ['v', 'w']) mkdirSync(join(home, name))
    await restart()
    ok(await kept.keep(volume))
  })
  afterEach(() => rmSync(home, { recursive: true }))

  it('keeps a folder once, also over a restart', async () => {
    const before = kept.list()
    await restart()
    ok(await kept.keep(volume))
    await kept.tidy()
    deepEqual([kept.list(), state()], [before, 'there, 1 listed'])
  })

  it('keeps nothing of a volume without a claim or a folder, or that was discarded', async () => {
    for (const other of [
      makeVolume('w'),
      copiedVolume({ name: 'x' }),
      copiedVolume({ name: 'w', annotations: { [notKeptAnnotation]: 'true' } }),
    ])
      equal(await kept.keep(other), false)
  })

  it('removes a kept folder, and no other', async () => {
    present = { metadata: { deletionTimestamp: 'now' } }
    for (const name of ['v', 'w']) await kept.remove(name, 'test')
    deepEqual([state(), existsSync(join(home, 'w')), await takeBack(home, volume)], ['gone, 0 listed', true, undefined])
    match(
      (await takeBack(home, copiedVolume({ annotations: { [undeletedAnnotation]: 'true' } }))) ?? '',
      /its data was removed/,
    )
  })

  it('removes no folder that a Pod has', async () => {
    isUsed = true
    deepEqual([await kept.makeRoom(home), state()], [false, 'there, 1 listed'])
    isUsed = false
    deepEqual([await kept.makeRoom(home), state()], [true, 'gone, 0 listed'])
  })

  it('removes no folder that a Pod is about to get', async () => {
    equal(await takeBack(home, copiedVolume({ annotations: { [undeletedAnnotation]: 'true' } })), undefined)
    await kept.remove('v', 'test')
    equal(state(), 'there, 0 listed')
  })

  it('forgets a folder whose volume is back', async () => {
    present = volume
    await kept.remove('v', 'test')
    await kept.tidy()
    await restart()
    equal(state(), 'there, 0 listed')
  })

  it('neither hands out nor keeps a folder that is half removed', async () => {
    await beginRemoval(home, 'v')
    await restart()
    match((await takeBack(home, volume)) ?? '', /its data was removed/)
    equal(await kept.keep(volume), false)
    await kept.tidy()
    equal(state(), 'gone, 0 listed')
  })

  it('leaves a folder alone whose note is damaged', async () => {
    for (const text of ['{', JSON.stringify({ volume: 'w', claim: 'a/b', deletedMs: 1 })]) {
      writeFileSync(join(home, '.deleted/v.json'), text)
      await restart()
      equal(state(), 'there, 0 listed')
    }
  })

  const replace = (name: string, replacedMs: number): Promise<void> =>
    keepReplaced(home, { volume: name, replacedMs, folder: mkdtempSync(join(home, '.old-')) })
  const replaced = (): string[] => readdirSync(join(home, '.replaced'))

  it('keeps replaced data in order for three days, while its volume exists or can come back', async () => {
    for (const time of [9, 1]) await replace('v', time)
    for (const name of ['living', 'purged']) await replace(name, 10)
    deepEqual(
      (await listReplaced(home)).map(({ replacedMs }) => replacedMs),
      [9, 10, 10, 10],
    )
    await expireReplaced(home, ['living'], 9 + replacedKeptMs)
    deepEqual(replaced(), ['living@10', 'v@10'])
    mkdirSync(join(home, '.replaced/.removing'))
    equal((await listReplaced(home)).length, 2)
    await expireReplaced(home, ['living'], 10)
    deepEqual(replaced(), ['living@10', 'v@10'])
  })

  // folder-keeper.test.ts fills a real disk, for which it must be allowed to mount one.
  describe('making room', () => {
    function haveFree(bavail: number, otherDisk = {}): void {
      const disk = { type: 1, bsize: 1, blocks: 1000, bavail, files: 0, ffree: 0 }
      mock.restoreAll()
      mock.method(files, 'statfs', async (path: string) => (path === home ? disk : { ...disk, ...otherDisk }))
      syncBuiltinESMExports()
    }
    const left = (): string[] => kept.list().map((folder) => folder.volume)
    beforeEach(() => kept.keep(copiedVolume({ name: 'w' })))
    afterEach(() => {
      mock.restoreAll()
      syncBuiltinESMExports()
    })

    for (const otherDisk of [{ type: 2 }, { blocks: 7 }]) {
      it(`removes nothing for a disk with ${JSON.stringify(otherDisk)}`, async () => {
        haveFree(900, otherDisk)
        equal(await kept.makeRoom('elsewhere'), false)
      })
    }

    it('removes nothing from a roomy disk, and one folder if a write has failed there', async () => {
      haveFree(900)
      deepEqual([await kept.makeRoom(undefined), await kept.makeRoom(home), left()], [false, true, ['w']])
    })

    it('removes replaced data from a short disk after an hour, and sooner only if a write has failed', async () => {
      equal(await kept.makeRoomFromReplaced(home), false)
      await replace('v', nowMs)
      await replace('w', nowMs + 1)
      haveFree(0, { type: 2 })
      equal(await kept.makeRoomFromReplaced('elsewhere'), false)
      deepEqual([await kept.makeRoomFromReplaced(home), replaced().map(([name]) => name)], [true, ['w']])
      nowMs += keptLeastMs
      haveFree(900)
      equal(await kept.makeRoomFromReplaced(undefined), false)
      haveFree(0)
      nowMs = ((await listReplaced(home))[0]?.replacedMs ?? 0) + keptLeastMs - 1
      deepEqual([await kept.makeRoomFromReplaced(undefined), replaced()], [true, []])
    })

    it('does not count a folder that is in use as freed', async () => {
      haveFree(0)
      isUsed = true
      deepEqual([await kept.makeRoom(undefined), left()], [true, ['v']])
    })

    it('removes no more than needed, also if the disk frees its blocks late', async () => {
      haveFree(0)
      deepEqual([await kept.makeRoom(undefined), left()], [true, ['w']])
    })
  })

  it('drops the note of a folder that was removed by hand', async () => {
    rmSync(join(home, 'v'), { recursive: true })
    await restart()
    deepEqual(readdirSync(join(home, '.deleted')), [])
  })
})

describe('kubelet / volumes / kept / plan', () => {
  it('keeps a folder as long as a journal may reach it, unless it is purged', () => {
    const folder = { volume: 'v', claim: 'a/b', deletedMs: 10 }
    const nowMs = 2 * keptLeastMs
    const goes = (journalSinceMs: number, annotations = {}): boolean =>
      unwanted({
        kept: [folder],
        own: { metadata: { annotations } },
        nodes: [reportingNode('b', { journalSinceMs })],
        nowMs,
      }).length > 0
    deepEqual([goes(10), goes(11), goes(nowMs), goes(nowMs + 1)], [false, true, true, false])
    ok(goes(10, { [purgeAnnotation]: purgeKeyOf(folder) }))
  })

  it('makes room only if bytes or inodes run short', () => {
    const least = 1000 - 1000 * imageRemovalFromShare
    const roomy = { bytes: 1000, availableBytes: least + 1, inodes: 0, freeInodes: 0 }
    deepEqual([roomy, { ...roomy, availableBytes: least }, { ...roomy, inodes: 10 }].map(isShort), [false, true, true])
  })
})
